// A cluster that was removed gets its name, its settings and its backups back.
import { hasSameIdentity } from '../../core/backups/clusterIdentity';
import type { RemovedCluster } from '../../core/config/removedCluster';
import { hasSameSelection, isSameConnection } from '../../core/config/sameConnection';
import { secretNeeds } from '../../core/config/secretNeeds';
import { clusterNameProblem } from '../../core/model/model';
import { counted } from '../../text/figures';
import { timeText } from '../../text/localTime';
import type { AddingCaller, NewCluster } from './addingCaller';
import { connectionFields } from './draft';
import { nameRow, withPassphrase } from './entryRows';
import { statusOf, withEntry } from './lookAtData';
import { previousOf, readProposed } from './proposal';
import type { SummaryRow } from './summary';

/** Gives a cluster the name under which it was removed. Another cluster gets no name of a removed one, unless the user wants that. */
export async function withRemovedName(
  caller: AddingCaller,
  cluster: NewCluster,
): Promise<NewCluster> {
  const { machine, files, takenNames, given } = caller;
  const { backupFolder } = await readProposed(caller, cluster);
  const removed = await machine.call('findRemovedClusters', {
    files: [cluster.file, ...files.map(({ file }) => file)],
    system: cluster.system.id,
    backupFolder,
    takenNames,
  });
  const chosen =
    given?.name === undefined
      ? await chooseRemoved(caller, cluster, removed)
      : removed.find(({ name }) => name === given.name);
  if (chosen !== undefined) return takeOver(caller, { ...cluster, removed }, chosen);
  if (given?.name !== undefined) return { ...cluster, removed };
  // Backups without a record and without IDs may well be this cluster's.
  const others = removed.filter((other) => other.entry || isSameCluster(cluster, other) === false);
  const taken = [...takenNames, ...others.map(({ name }) => name)];
  const numbered = taken.map((_, at) => `${cluster.name}-${at + 2}`);
  const name = [cluster.name, ...numbered].find((text) => !clusterNameProblem(text, taken));
  return { ...cluster, removed, name: name ?? cluster.name };
}

async function takeOver(caller: AddingCaller, added: NewCluster, previous: RemovedCluster) {
  const { name, file, backupFolder, entry } = previous;
  const cluster = { ...added, name, file };
  const config = await readProposed(caller, cluster);
  // The file's backup folder may have changed since, and a flag overrides the previous encryption.
  const { encrypt } = caller.given ?? {};
  const isEncryptionChanged = encrypt === (config.encryption === 'none');
  const kept = { ...entry, ...(config.backupFolder !== backupFolder && { backupFolder }) };
  const encryption = { kind: encrypt ? 'passphrase' : 'none' } as const;
  const removed =
    added.removed?.map((other) =>
      other === previous && entry ? { ...other, entry: kept } : other,
    ) ?? [];
  return withEntry({ ...cluster, removed }, isEncryptionChanged ? { encryption } : {});
}

async function chooseRemoved(
  { dialog }: AddingCaller,
  cluster: NewCluster,
  removed: readonly RemovedCluster[],
): Promise<RemovedCluster | undefined> {
  const { system } = cluster;
  const fields = connectionFields(cluster.name, cluster.entry.connection);
  const atAddress = removed.filter(
    ({ connection }) => connection && isSameConnection(system, fields, connection),
  );
  const same =
    removed.find(
      (other) =>
        isSameCluster(cluster, other) &&
        hasSameSelection(system, fields, other.connection ?? fields),
    ) ?? atAddress.find((other) => isSameCluster(cluster, other) === undefined);
  const [replaced] = atAddress;
  if (same !== undefined || replaced === undefined) return same;
  const { name, backupCount } = replaced;
  const prompt = `This address had another cluster, "${name}". Select whether this one replaces it`;
  const replacement = {
    icon: 'history',
    label: `It replaces ${name}`,
    description:
      backupCount === 0
        ? 'use its name and its settings'
        : `use its name, its settings and its ${counted(backupCount, 'backup')}`,
  };
  const separate = {
    icon: 'add',
    label: 'It is a separate cluster',
    description: 'with another name',
  };
  const question = { id: 'replaces', prompt, inline: prompt, choices: [replacement, separate] };
  return (await dialog.pick(question)) === replacement ? replaced : undefined;
}

function isSameCluster(cluster: NewCluster, { origin }: RemovedCluster): boolean | undefined {
  return hasSameIdentity(origin, statusOf(cluster)?.origin);
}

/** Whether the name has the backups of another cluster. This one may be empty, and wait for their restore. */
export function replacesRemoved(cluster: NewCluster): boolean {
  const previous = previousOf(cluster);
  return previous !== undefined && isSameCluster(cluster, previous) === false;
}

export function previousRow(
  caller: AddingCaller,
  cluster: NewCluster,
): SummaryRow<NewCluster> | undefined {
  const previous = previousOf(cluster);
  if (previous === undefined) return undefined;
  const { name, backupCount, newest, entry } = previous;
  const backups =
    newest === undefined
      ? 'no backup in its backup folder'
      : `${counted(backupCount, 'backup')}, the newest from ${timeText(newest)}`;
  const isOther = replacesRemoved(cluster);
  return {
    ...nameRow(caller, cluster),
    label: 'Added before',
    icon: 'history',
    value: `${name} has ${backups}`,
    details: [
      isOther
        ? `${newest === undefined ? 'That was' : 'They are of'} another cluster. Unless this one replaces it, select this row to change the name.`
        : entry && 'Its previous settings are proposed.',
    ],
    isLacking: isOther,
  };
}

/** Asks for a new passphrase, unless the cluster had one. That is asked for only if it is no longer stored. */
export async function withPreviousPassphrase(caller: AddingCaller, cluster: NewCluster) {
  const previous = previousOf(cluster);
  const hadOne = previous?.hasPassphrase === true || previous?.entry?.['encryption'] !== undefined;
  if (!hadOne || cluster.entry.encryption !== undefined) return withPassphrase(caller, cluster);
  const needs = secretNeeds(await readProposed(caller, cluster), cluster.system);
  const need = needs.find(({ opens, reference }) => opens && 'secret' in reference);
  if (need !== undefined) await caller.secrets.storedOrPrompt(need);
  return cluster;
}
