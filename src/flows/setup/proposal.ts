// All that a set-up would write. Nothing is written before the user accepts the summary.
import { configErrors } from '../../core/config/configErrors';
import { withWeeklyRehearsal } from '../../core/config/databases';
import {
  addCluster,
  addCopyLocation,
  addRecipient,
  editConfig,
  editList,
} from '../../core/config/edit';
import { readPolicy } from '../../core/config/editPolicy';
import type { ClusterConfig } from '../../core/config/parse';
import { type RemovedCluster, withoutConnection } from '../../core/config/removedCluster';
import { passphraseSecretName } from '../../core/config/secrets';
import { nodeAt, parseJsonc } from '../../core/config/textFile';
import type { ListEdit, SystemDefinition } from '../../core/ports';
import type { Retention } from '../../core/retention/keepExisting';
import { zoneForNewSchedule } from '../../core/schedule/newScheduleZone';
import { defined } from '../../core/util/defined';
import { mayBecomeNightly, withNightlySchedule } from '../../runtime/setup/nightlySchedule';
import type { NewRecipient } from './askAlerts';
import type { SetupCaller, TypedSecrets } from './caller';
import { connectionFields, type Draft } from './draft';

export type EncryptionAnswer =
  { kind: 'none' } | { kind: 'key'; file: string } | { kind: 'passphrase'; typed?: string };

/** The entry of a cluster that is not in the configuration yet. */
export interface NewEntry {
  connection: Draft;
  /** Without it, the file's encryption applies, or else `encryptsByDefault`. */
  encryption?: EncryptionAnswer;
  /** False if the user has declined, and undefined if the set-up does not offer encryption. */
  encryptsByDefault: boolean | undefined;
  relay?: boolean | undefined;
  pause?: boolean;
  /** It has no effect without a passphrase, which restic needs. */
  incremental?: boolean | undefined;
  rehearsesWeekly?: boolean | undefined;
  folderEdits?: readonly ListEdit[];
}

export interface ProposedLocation {
  address: string;
  /** False for the location of another cluster, until the summary is accepted. */
  isTested: boolean;
  warning?: string | undefined;
}

export interface Proposal {
  name: string;
  file: string;
  system: SystemDefinition;
  entry?: NewEntry;
  /** A nightly schedule, unless the cluster has a schedule. `at` applies to either. */
  schedule?: { timeZone: string; at?: string } | undefined;
  location?: ProposedLocation | undefined;
  recipients?: readonly NewRecipient[];
  /** Further changes of the configuration's text, in the order in which the user has made them. */
  edits?: readonly ((text: string, cluster: string) => string)[];
  /** The fields of the policy that keep the cluster's backups. `key` says what they were worked out for. */
  existing?: { key: string; fields: Retention } | undefined;
  /** A new entry starts with the settings of the one that has its name. */
  removed?: readonly RemovedCluster[];
}

export type NewProposal = Proposal & { entry: NewEntry };

/** Returns the removed cluster whose place a new one takes. */
export function previousOf({ name, file, removed }: Proposal): RemovedCluster | undefined {
  return removed?.find(
    (cluster) => cluster.name === name && (!cluster.entry || cluster.file === file),
  );
}

/** Returns the text of a configuration with a proposal. */
export function withProposal(before: string, proposal: Proposal): string {
  const { name, entry, location, recipients = [] } = proposal;
  let text = entry === undefined ? before : withEntry(before, { ...proposal, entry });
  for (const edit of proposal.edits ?? []) text = edit(text, name);
  text = withSchedule(text, proposal);
  for (const [field, value] of Object.entries(proposal.existing?.fields ?? {}))
    text = editConfig(text, ['clusters', name, 'policy', field], value);
  if (entry?.rehearsesWeekly) text = withWeeklyRehearsal(text, name);
  if (location !== undefined) text = addCopyLocation(text, name, location.address);
  for (const { hook } of recipients) text = addRecipient(text, name, hook);
  return text;
}

/**
 * Returns the cluster as it will be read from its file, with the settings that it inherits there.
 *
 * @throws `config.invalid`
 */
export async function readProposed(
  caller: SetupCaller,
  proposal: Proposal,
): Promise<ClusterConfig> {
  const { name, file } = proposal;
  const text = withProposal(await caller.readConfig(file), proposal);
  const { clusters, problems } = await caller.machine.call('parseConfiguration', { file, text });
  const config = clusters.find((cluster) => cluster.name === name);
  if (config !== undefined) return config;
  const own = problems.filter(({ cluster = name }) => cluster === name);
  throw configErrors.invalid({
    message: `These settings are not valid: ${own.map(({ message }) => message).join(' ')}`,
    next: 'Correct the settings. Nothing was written.',
  });
}

export function typedSecretsOf({ entry }: Proposal): TypedSecrets {
  const typed = entry?.encryption?.kind === 'passphrase' ? entry.encryption.typed : undefined;
  return { ...entry?.connection.secrets, ...defined({ 'encryption.passphrase': typed }) };
}

/** Returns the encryption that the entry sets, or undefined if it sets none. @param text the file without the entry */
export function ownEncryption(text: string, entry: NewEntry): EncryptionAnswer | undefined {
  if (entry.encryption !== undefined) return entry.encryption;
  const isInherited = sharedField(text, ['encryption'])?.type === 'object';
  if (isInherited || entry.encryptsByDefault === undefined) return undefined;
  return { kind: entry.encryptsByDefault ? 'passphrase' : 'none' };
}

function withEntry(before: string, proposal: NewProposal): string {
  const { name, system, entry } = proposal;
  const { connection, relay, pause, folderEdits = [] } = entry;
  const previous = withoutConnection(previousOf(proposal)?.entry ?? {}, system);
  const answer = 'encryption' in previous ? entry.encryption : ownEncryption(before, entry);
  const encryption = answer ? encryptionField(name, answer) : previous['encryption'];
  const hasPassphrase =
    encryption === undefined
      ? sharedField(before, ['encryption', 'passphrase']) !== undefined
      : Object.hasOwn(encryption ?? {}, 'passphrase');
  const incremental =
    entry.incremental === false ? undefined : previous['incremental'] || entry.incremental;
  const fields = {
    system: system.id,
    ...previous,
    ...connectionFields(name, connection),
    ...defined({ encryption, relay }),
    ...(pause !== undefined && { pause: pause ? undefined : false }),
    incremental: hasPassphrase ? incremental : undefined,
  };
  return folderEdits
    .map((edit) => ({ ...edit, path: ['clusters', name, ...edit.path] }))
    .reduce(editList, addCluster(before, name, fields));
}

function encryptionField(name: string, answer: EncryptionAnswer): unknown {
  if (answer.kind === 'none') return 'none';
  if (answer.kind === 'key') return { publicKeys: [answer.file] };
  return { passphrase: { secret: passphraseSecretName(name) } };
}

/** Returns a field that a file sets for all its clusters. */
function sharedField(text: string, path: string[]) {
  const { tree } = parseJsonc(text);
  return tree && nodeAt(tree, path);
}

function withSchedule(before: string, { name, system, schedule }: Proposal): string {
  if (schedule === undefined) return before;
  const { own, inherited } = readPolicy(before, name);
  const policy = { ...inherited, ...own };
  const text = mayBecomeNightly(policy, system)
    ? withNightlySchedule(before, name, zoneForNewSchedule(policy, schedule.timeZone))
    : before;
  if (schedule.at === undefined) return text;
  return editConfig(text, ['clusters', name, 'policy', 'at'], schedule.at);
}
