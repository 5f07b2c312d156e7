// The records of restores that have stopped halfway, until the user finishes, goes back or keeps the state.
import { unlessCancelled } from '../../errors';
import { needsWayOut } from '../../model/needsWayOut';
import {
  backupsNeededBy,
  isUnfinished,
  type ListedRestore,
  type RecordedRestore,
} from '../../model/recordedRestore';
import type { UnfinishedRestore, WayOut } from '../../model/restoreRecord';
import type { ClusterDependencies, PlatformRestore, RunContext } from '../../ports';
import { defined } from '../../util/defined';
import { warnIfUnsaved } from '../optionalWrite';
import { keepNeededBackups } from '../replace/neededBackups';
import { backupsOf } from '../replace/records';

/** Without the adapter or the definition, the cluster is not asked. */
type Asked = { [Part in 'adapter' | 'definition']?: ClusterDependencies[Part] | undefined };

export type RecordedCluster = Pick<ClusterDependencies, 'backupFolder' | 'name'> & Asked;

/** Oldest first. A backup folder that can't be read has none, because it must not block a restore. */
export function readRecords({ backupFolder, name }: RecordedCluster) {
  return backupFolder.records.restores.read(name).catch(() => []);
}

/** Whether a later restore may still finish it. */
export function isOpen(record: ListedRestore): boolean {
  return isUnfinished(record) || record.state === 'inCluster';
}

/**
 * Returns the unfinished restores as callers show them. Changes nothing.
 *
 * @param marked those that the cluster itself reports. Their marks have the ways out
 */
export async function unfinishedInFolder(
  cluster: Asked,
  records: readonly ListedRestore[],
  marked: readonly UnfinishedRestore[],
  context: RunContext,
): Promise<UnfinishedRestore[]> {
  const unfinished = records.filter(isUnfinished);
  const shown: { record: ListedRestore; mayBeRunning: boolean }[] = [];
  for (const record of unfinished) {
    // An interrupted way back leaves the ways out of its restore as they were.
    const isWayBack = records.some(
      (other) => isOpen(other) && other.safetyBackup === record.backup,
    );
    const hasMarks = record.hasMarkedData
      ? needsWayOut(marked)
      : marked.some(({ finish }) => finish.some(({ backup }) => backup === record.backup));
    if (isWayBack || hasMarks) continue;
    const onPlatform = await askPlatform(cluster, record, context);
    if (onPlatform !== 'done') shown.push({ record, mayBeRunning: onPlatform === 'running' });
  }
  // Each whole restore overwrites the others, so only the last try is finished, and only the first is reverted.
  return shown.map(({ record, mayBeRunning }) => {
    const tries = shown
      .map((other) => other.record)
      .filter((other) => isWholeOfSameTarget(record, other));
    const isFinishedLater = tries.some(({ id }) => id > record.id);
    const isRevertedEarlier = tries.some(({ id, canGoBack }) => id < record.id && canGoBack);
    return {
      ...toUnfinished(record, mayBeRunning),
      ...(isFinishedLater && { finish: [] }),
      ...(isRevertedEarlier && { back: [] }),
    };
  });
}

function isWholeOfSameTarget(record: RecordedRestore, other: RecordedRestore): boolean {
  return other.objects === undefined && other.platform?.target === record.platform?.target;
}

function toUnfinished(record: RecordedRestore, mayBeRunning: boolean): UnfinishedRestore {
  const { id, started, backup, path, platform, objects, safetyBackup } = record;
  const way = (from: string, group: string | undefined): WayOut => ({
    backup: from,
    choices: {},
    recordId: id,
    ...(platform && { platform: defined({ group }) }),
  });
  const canGoBack = record.canGoBack && safetyBackup !== undefined;
  return {
    since: started,
    record: { id, backup, ...defined({ objects }) },
    halfRestored: [],
    stopped: [],
    mayBeRunning,
    finish: record.canFinish ? [{ ...way(backup, platform?.group), ...defined({ path }) }] : [],
    back: canGoBack ? [way(safetyBackup, platform?.target)] : [],
  };
}

/** A platform goes on with a restore when our process has ended. Returns undefined if it reports none. */
async function askPlatform(
  { adapter, definition }: Asked,
  { backup, platform }: RecordedRestore,
  context: RunContext,
): Promise<PlatformRestore['state'] | undefined> {
  const restore = definition?.capabilities.hosted?.restore;
  const { group, earlierRestores } = platform ?? {};
  if (!earlierRestores || restore === undefined || adapter === undefined) return undefined;
  const restores = await restore
    .list(adapter.connections, { id: backup, group }, context)
    .catch(unlessCancelled(() => []));
  return restores.findLast(({ id }) => !earlierRestores.includes(id))?.state;
}

/**
 * Stores which restores were killed, and keeps their backups from being pruned. The caller has the cluster's lock, so none
 * of them still runs.
 */
export async function noteKilledRestores(cluster: RecordedCluster, context: RunContext) {
  const records = await readRecords(cluster);
  const states = new Map<string, RecordedRestore['state']>();
  for (const record of records) {
    const state = await presentState(cluster, record, context);
    if (state !== record.state) states.set(record.id, state);
  }
  await changeStates(cluster, records, states, context);
}

async function presentState(
  cluster: RecordedCluster,
  record: ListedRestore,
  context: RunContext,
): Promise<RecordedRestore['state']> {
  const { state } = record;
  if (state !== 'writing' && state !== 'unfinished') return state;
  if ((await askPlatform(cluster, record, context)) === 'done') return 'ended';
  const needed = await neededByMarks(cluster, context);
  return needed.includes(record.backup) ? 'inCluster' : 'unfinished';
}

/** Ends records, and the interrupted tries to go back from them. The caller has the cluster's lock. */
export async function endRestores(
  cluster: RecordedCluster,
  isEnded: (record: ListedRestore) => boolean,
  context: RunContext,
): Promise<void> {
  const records = await readRecords(cluster);
  const open = records.filter(isOpen);
  const ended = open.filter(isEnded);
  const waysBack = open.filter(({ backup }) =>
    ended.some(({ safetyBackup }) => safetyBackup === backup),
  );
  const states = new Map([...ended, ...waysBack].map(({ id }) => [id, 'ended' as const]));
  await changeStates(cluster, records, states, context);
}

/** Returns a test for the restores that going back to this safety backup reverts: its own, and the later tries. */
export function revertedBy(safetyBackup: string | undefined, records: readonly ListedRestore[]) {
  const first = records.find((record) => isOpen(record) && record.safetyBackup === safetyBackup);
  return ({ id, backup }: ListedRestore) =>
    safetyBackup !== undefined && backup === first?.backup && id >= first.id;
}

async function changeStates(
  cluster: RecordedCluster,
  records: readonly ListedRestore[],
  states: ReadonlyMap<string, RecordedRestore['state']>,
  context: RunContext,
): Promise<void> {
  const { backupFolder, name } = cluster;
  if (states.size === 0) return;
  const changed = records.map((record) => {
    const state = states.get(record.id);
    return state === undefined ? record : { ...record, state, isRunning: false };
  });
  const consequence = 'The record of an earlier restore was not updated.';
  await warnIfUnsaved(backupFolder.records.restores.write(name, changed), consequence, context.log);
  await markNeededBackups(
    cluster,
    records.filter(({ id }) => states.has(id)),
    context,
  );
}

/** Updates in the manifests of these restores' backups whether they are needed. */
export async function markNeededBackups(
  cluster: RecordedCluster,
  records: readonly RecordedRestore[],
  context: RunContext,
): Promise<void> {
  const ids = backupsNeededBy(records.filter(({ platform }) => platform === undefined));
  if (ids.length === 0) return;
  // Without the adapter, the marks in the cluster are not known, so no backup is released.
  const needed = cluster.adapter ? await neededByMarks(cluster, context) : undefined;
  await keepNeededBackups(cluster, needed ?? [], context, { among: ids, onlyAdds: !needed });
}

async function neededByMarks(
  { adapter }: RecordedCluster,
  { signal }: RunContext,
): Promise<string[]> {
  return backupsOf((await adapter?.site?.records.list(signal).catch(() => undefined)) ?? []);
}
