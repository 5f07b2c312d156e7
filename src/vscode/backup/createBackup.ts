import { parse } from 'jsonc-parser';
import { BACKUP_FOLDER_FIELDS } from '../../core/config/backupFolderField';
import { canChooseServer } from '../../core/backups/backupQuestions';
import { isCancellation, toErrorInfo } from '../../core/errors';
import { clusterNameProblem, type ContentsItem } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { systemById } from '../../systems/registry';
import { runCommand, showCommandError, withCurrentEntry } from '../commands/runCommand';
import { addCluster } from '../../core/config/edit';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { ensureBackupFolderSurvivesRebuild } from '../store/containerBackupFolder';
import { dismiss, wasDismissed } from '../ui/dismissal';
import { askBackup, type BackupRequest } from './askBackup';
import { chooseCluster, chooseItem, type ClusterArgument, type KindsOf } from '../commands/choose';
import { offerEncryption } from './offerEncryption';
import { approveBackup, type BackupRun, runBackup } from './runBackup';

/** *Back Up Now*, or without `quick`, *Back Up with Options…*. */
export async function createBackup(
  services: Services,
  argument: ClusterArgument | undefined,
  options: { quick: boolean },
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to back up');
  const { modes } = entry.definition.capabilities;
  // A backup in the other storage would not replace an overdue one.
  const { storage, policy } = entry.judged;
  const mode = options.quick && storage && policy?.schedules?.length ? policy.mode : undefined;
  const on = argument?.group;
  const subject = on === undefined ? entry.config.name : `${on} of ${entry.config.name}`;
  const choices = defined({ mode, on });
  await askAndRunBackup(services, { entry, subject, modes, choices }, options);
}

/** *Back Up…* of one object of a cluster: a stack, a service, a volume. */
export async function backUpSingleObject(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const kindsOf: KindsOf = ({ contents }) => contents?.scopes ?? [];
  const chosen = await chooseItem(services, argument, kindsOf, 'Select an object to back up');
  const { entry, item } = chosen;
  const of = `${item.kindTitle ?? item.kind} ${item.name} of ${entry.config.name}`;
  const { modes } = entry.definition.capabilities;
  await askAndRunBackup(services, {
    entry,
    subject: of,
    modes,
    choices: { scope: { only: [selectorOf(item)] } },
  });
}

/** *Back Up Here*: backs up from the selected server, if the system allows choosing one. */
export async function backUpFromSelectedServer(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const kindsOf: KindsOf = ({ takenOn }) => (takenOn === undefined ? [] : [takenOn.kind]);
  const chosen = await chooseItem(
    services,
    argument,
    kindsOf,
    'Select a manager or environment to back up from',
  );
  const { entry, item } = chosen;
  const { name } = entry.config;
  const { capabilities } = entry.definition;
  const modes = capabilities.modes.filter(({ id }) => canChooseServer(capabilities, id));
  const on = selectorOf(item).name;
  const of = capabilities.takenOn?.equal === true ? name : `${on} of ${name}`;
  await askAndRunBackup(services, { entry, subject: of, modes, choices: { on } });
}

/**
 * Returns the scope selector of an object. It uses the name in the ID, which distinguishes volumes on different nodes.
 */
export function selectorOf({ id, kind }: Pick<ContentsItem, 'id' | 'kind'>) {
  return { kind, name: id.slice(id.indexOf('/') + 1) };
}

async function askAndRunBackup(
  services: Services,
  request: BackupRequest,
  { quick = false } = {},
): Promise<void> {
  const isStored = request.modes.some(({ hosted }) => hosted !== true);
  const entry = isStored
    ? await ensureBackupFolderSurvivesRebuild(services, request.entry)
    : request.entry;
  const start = { ...request, entry };
  const companion = companionOf(entry);
  const asked = await askBackup(services, start, companion?.title, { quick });
  const confirmed = await offerEncryption(services, asked);
  if (companion === undefined) return runBackupWithRetry(services, confirmed);
  const askCompanion = () =>
    askCompanionBackup(services, start, companion, confirmed.choices.label);
  const first = confirmed.withCompanion ? await askCompanion() : undefined;
  // The companion is restored first, so it is backed up first.
  if (first !== undefined) await runBackupAndShowError(services, first);
  const backUpCompanion = () =>
    runCommand(services, commands.createBackup, async () => {
      const other = await askCompanion();
      await runBackup(services, other);
    });
  await runBackupWithRetry(services, {
    ...confirmed,
    companion: { title: companion.title, start: backUpCompanion },
  });
}

/** Try Again repeats the backup with the same choices. Its plan is made again, and so are the plan's questions. */
async function runBackupWithRetry(services: Services, run: BackupRun): Promise<void> {
  const { entry, subject, modes } = run;
  const request = { entry, subject, modes, choices: { ...run.choices, answers: undefined } };
  const retry = () =>
    askAndRunBackup(services, withCurrentEntry(services, request) as BackupRequest, {
      quick: true,
    });
  await runCommand(services, commands.createBackup, () => runBackup(services, run), { retry });
}

/** Asks about a full backup of the companion in its default mode. */
async function askCompanionBackup(
  services: Services,
  { entry: mainCluster }: BackupRequest,
  companion: Companion,
  label: string | undefined,
): Promise<BackupRun> {
  const found = await findOrAddCompanion(services, mainCluster, companion);
  const entry = await ensureBackupFolderSurvivesRebuild(services, found);
  const { modes } = entry.definition.capabilities;
  const start = { entry, subject: entry.config.name, modes, choices: { label } };
  return askBackup(services, start, undefined, { quick: true });
}

/** Runs the first of two backups. A failure is shown but does not stop the second backup; a cancellation does. */
async function runBackupAndShowError(services: Services, run: BackupRun): Promise<void> {
  try {
    if (await wasDismissed(approveBackup(services, run))) return;
    await runBackup(services, run);
  } catch (error) {
    if (isCancellation(error)) throw error;
    void showCommandError(services, commands.createBackup, toErrorInfo(error));
  }
}

/** A second cluster that covers what this cluster's backup leaves out, such as the swarm under UCP. */
interface Companion {
  definition: SystemDefinition;
  /** "Back Up the Swarm Too". */
  title: string;
  fields: Record<string, unknown>;
}

function companionOf({ definition, config }: ClusterEntry): Companion | undefined {
  const found = definition.companion?.(config.connection);
  const system = found === undefined ? undefined : systemById(found.system);
  return found && system && { definition: system, title: found.title, fields: found.fields };
}

/**
 * Returns the configured cluster with the companion's system and address. If there is none, asks for a name and adds it
 * to the same file as `entry`.
 */
async function findOrAddCompanion(
  services: Services,
  entry: ClusterEntry,
  companion: Companion,
): Promise<ClusterEntry> {
  const { store, ui } = services;
  const existing = findCompanion(store.entriesOn(entry), entry, companion);
  if (existing !== undefined) return existing;
  const { file, name: mainName } = entry.config;
  const taken = store.entriesOn(entry).map(({ config }) => config.name);
  const name = await ui.input({
    title: companion.title,
    prompt: `The ${companion.definition.title} cluster of ${mainName} is not configured yet. Enter a name to add it to ${file}.`,
    value: `${mainName}-${companion.definition.id}`,
    validateInput: (value) => clusterNameProblem(value, taken),
  });
  await changeConfigText(services, configFileOf(entry), (text) =>
    addCluster(text, name, buildCompanionEntry(text, mainName, companion)),
  );

  const added = store
    .entriesOn(entry)
    .find(({ config }) => config.file === file && config.name === name);
  return added ?? dismiss();
}

/** Prefers a cluster from the same file, because two files may name the same engine. */
function findCompanion(
  entries: readonly ClusterEntry[],
  { config: { file } }: Pick<ClusterEntry, 'config'>,
  { definition, fields }: Companion,
): ClusterEntry | undefined {
  const address = definition.secretBinding(definition.schema.parse(fields));
  const found = entries.filter(
    ({ config }) =>
      config.system === definition.id && definition.secretBinding(config.connection) === address,
  );
  return found.find(({ config }) => config.file === file) ?? found[0];
}

/**
 * Builds the companion's entry from the unresolved text of the main cluster, so that relative paths and secret
 * references are kept.
 */
function buildCompanionEntry(
  text: string,
  mainName: string,
  { definition, fields }: Companion,
): Record<string, unknown> {
  const document = parse(text) as {
    clusters?: Record<string, Record<string, unknown>>;
  };
  const mainEntry = document.clusters?.[mainName] ?? {};
  const inherit = (field: string, value: unknown): [string, unknown] => [
    field,
    mainEntry[field] ?? value,
  ];
  const common = [...BACKUP_FOLDER_FIELDS, 'encryption'].filter((field) => field in mainEntry);
  return {
    system: definition.id,
    ...Object.fromEntries(Object.entries(fields).map(([field, value]) => inherit(field, value))),
    ...Object.fromEntries(common.map((field) => inherit(field, undefined))),
  };
}
