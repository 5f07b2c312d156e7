// The rows of a summary that a new cluster has: its encryption, name, connection and file.
import { isHostedByDefault } from '../../core/backups/hostedPolicy';
import type { ClusterConfig } from '../../core/config/parse';
import { PERMISSIONS } from '../../core/config/permissions';
import { applicableEntries } from '../../core/model/sheet';
import type { SystemDefinition } from '../../core/ports';
import { counted } from '../../text/figures';
import { askNewPassphrase } from '../encryption/askNewPassphrase';
import type { AddingCaller, NewCluster } from './addingCaller';
import { askEncryption } from './askEncryption';
import { askFile } from './caller';
import { askName } from './change/askPlace';
import { connectedRow, namedRow } from './change/identityRows';
import { connectCluster } from './connectCluster';
import { lookAtData, relayedNodesText, statusOf, withEntry } from './lookAtData';
import { ownEncryption, readProposed } from './proposal';
import { withSharedSettings } from './protectionRows';
import { ROW_STEP, type SummaryRow } from './summary';
import { Wizard } from './wizard';

type Row = SummaryRow<NewCluster>;

/** Only files in a backup folder are encrypted. An optional mode says by itself what it lacks without encryption. */
export function offersEncryption(system: SystemDefinition): boolean {
  if (system.format === undefined) return false;
  return system.capabilities.exports !== undefined || !isHostedByDefault(system);
}

/** Says what a restore will lack if a part is only backed up with encryption. */
export function leftOutWithoutEncryption({ capabilities }: SystemDefinition): string | undefined {
  const part = capabilities.parts?.find(({ encrypted }) => encrypted);
  return part && `Without encryption, backups leave out the ${part.title.toLowerCase()}.`;
}

export function encryptionRow(
  caller: AddingCaller,
  cluster: NewCluster,
  { encryption, connection }: ClusterConfig,
): Row {
  const isOff = encryption === 'none';
  const { exports } = cluster.system.capabilities;
  return {
    label: 'Encryption',
    icon: 'lock',
    value: encryptionText(encryption),
    details: [
      isOff && leftOutWithoutEncryption(cluster.system),
      !isOff &&
        exports !== undefined &&
        `Only ${exports.plural.toLowerCase()} are encrypted, not the backups on the platform.`,
      !isOff && connection['secretValues'] === true && PERMISSIONS.secretValues.effect,
    ],
    isLacking: isOff,
    async change() {
      const answer = await askEncryption(caller.dialog, cluster.system);
      if (answer.kind === 'key' && !(await acceptsPublicKey(caller, answer.file))) return cluster;
      return withEntry(cluster, { encryption: answer });
    },
  };
}

function encryptionText(encryption: ClusterConfig['encryption']): string {
  if (encryption === 'none')
    return 'none: anyone who gets a backup can read its secrets. This allows readable copies in buckets';
  if ('passphrase' in encryption) return 'with a passphrase';
  return `with the public keys in ${counted(encryption.publicKeys.length, 'file')}`;
}

async function acceptsPublicKey({ dialog, machine, secrets }: AddingCaller, file: string) {
  const encryption = { kind: 'openpgp' as const, publicKeys: [await secrets.keyFile(file)] };
  const warnings = await machine.call('encryptionWarnings', { encryption });
  if (warnings.length === 0) return true;
  const mustRead = warnings.map(({ message, next }) => `${message} ${next}`);
  const question = { id: 'keyWarnings', prompt: 'Use this key?', mustRead, accept: 'Use Key' };
  return dialog.confirm({ ...question, proposed: 'no' });
}

/** Asks for the passphrase of the cluster. With --encrypt, a variable or the first backup supplies it. */
export async function withPassphrase(caller: AddingCaller, cluster: NewCluster) {
  const { entry, name, file, system } = cluster;
  const encryption = ownEncryption(await caller.readConfig(file), entry);
  const isFlag = entry.encryption === undefined && caller.given?.encrypt === true;
  if (encryption?.kind !== 'passphrase' || isFlag) return cluster;
  const typed =
    encryption.typed ??
    (await askNewPassphrase(caller.dialog, name, system.passphraseRule, system.capabilities));
  const checked = await caller.checkPassphrase(await readProposed(caller, cluster), system, typed);
  return withEntry(cluster, { encryption: { kind: 'passphrase', typed: checked } });
}

export function nameRow({ dialog, takenNames }: AddingCaller, cluster: NewCluster): Row {
  return namedRow(cluster.name, async () => ({
    ...cluster,
    name: await askName(dialog, cluster.name, takenNames, ROW_STEP),
  }));
}

export function connectionRow(
  caller: AddingCaller,
  cluster: NewCluster,
  config: ClusterConfig,
): Row {
  const { system, tested } = cluster;
  const { reason, warnings = [] } = statusOf(cluster) ?? {};
  const problems = 'error' in tested ? [tested.error.message] : [reason, ...warnings];
  return {
    ...connectedRow(system, config, () => withNewConnection(caller, cluster)),
    details: problems,
    isLacking: applicableEntries(problems).length > 0,
  };
}

/** What was decided about the data applied to the cluster at the previous address. */
async function withNewConnection(caller: AddingCaller, cluster: NewCluster): Promise<NewCluster> {
  const { system, entry } = cluster;
  const chosen = { label: system.title, system, fields: entry.connection.fields };
  const choose = () => Promise.resolve(chosen);
  const result = await connectCluster(caller, new Wizard(caller.dialog), choose, { asksAll: true });
  if ('other' in result) return cluster;
  const { encryption, encryptsByDefault } = entry;
  const { connection, tested } = result;
  const fresh = { connection, encryptsByDefault, ...(encryption && { encryption }) };
  return proposeData(caller, { ...cluster, entry: fresh, tested, seen: {} });
}

/** Proposes to protect all the data of a cluster that has just been tested. */
export function proposeData(caller: AddingCaller, cluster: NewCluster): Promise<NewCluster> {
  const relay = relayedNodesText(cluster) === undefined ? undefined : true;
  // A script gets no summary, and is told about the relay.
  return lookAtData(caller, withEntry(cluster, { relay }), { usesRelay: !caller.dialog.canAsk });
}

export function fileRow(caller: AddingCaller, cluster: NewCluster): Row {
  const { dialog, files } = caller;
  const { label = cluster.file, description } =
    files.find(({ file }) => file === cluster.file) ?? {};
  return {
    label: 'Saved in',
    icon: 'settings-gear',
    value: applicableEntries([label, description]).join(', '),
    async change() {
      const file = await askFile(dialog, files, ROW_STEP);
      return file === cluster.file ? cluster : withSharedSettings(caller, { ...cluster, file });
    },
  };
}
