import { backupsNeededBy, isUnfinished } from '../model/recordedRestore';
import type { UnfinishedRestore } from '../model/restoreRecord';
import type { Adapter, RunContext, BackupFolderLock, ClusterDependencies } from '../ports';
import { lockAfterBackup } from './runningBackup';
import { lockIfPossible, runWithLock } from './optionalWrite';
import { keepNeededBackups, pinNeededBackups } from './replace/neededBackups';
import { listMarked, resumeRestores } from './replace/resumeRestores';
import {
  endRestores,
  isOpen,
  noteKilledRestores,
  readRecords,
  type RecordedCluster,
  unfinishedInFolder,
} from './restore/unfinishedRecords';

type Cluster = RecordedCluster & { adapter: Adapter };

/** Lists the restores that have stopped halfway, by the marks in the cluster and the records in the backup folder. Changes nothing. */
export async function listUnfinished(
  cluster: Cluster,
  context: RunContext,
): Promise<UnfinishedRestore[]> {
  const marked = await listMarked(cluster, context);
  const records = await readRecords(cluster);
  return [...(await unfinishedInFolder(cluster, records, marked, context)), ...marked];
}

/** Lists what the interrupted runs of this machine have left. */
export async function interruptedWork(adapter: Adapter): Promise<string[]> {
  const restores = (await adapter.site?.runs.interrupted()) ?? [];
  return [
    ...((await adapter.interrupted?.()) ?? []),
    ...(restores.length > 0 ? ['a restore did not finish, and may have stopped programs'] : []),
  ];
}

/**
 * Finishes the work of an interrupted run, e.g. restarts services that it had stopped. The caller has the cluster's
 * lock, so no running process owns that work.
 *
 * @param level for the programs that start again; `info` if the caller shows the messages
 * @returns messages about what was done
 */
export async function finishInterrupted(
  cluster: Cluster,
  context: RunContext,
  level: 'warn' | 'info' = 'warn',
): Promise<string[]> {
  const { adapter, name } = cluster;
  await noteKilledRestores(cluster, context);
  const leftover = await interruptedWork(adapter);
  if (leftover.length === 0) return [];
  context.progress({ phase: 'Completing an interrupted run' });
  context.log.warn(`Cleaning up in "${name}": ${leftover.join('; ')}.`);
  // This comes first, so that no helper still writes when a program starts.
  const done = (await adapter.resume?.(context)) ?? [];
  for (const line of done) context.log.info(line);
  if (!adapter.site || (await adapter.site.runs.interrupted()).length === 0) return done;
  const released = await resumeRestores(cluster, adapter.site, context);
  for (const line of released) context.log[level](line);
  return [...done, ...released];
}

/**
 * Removes what a killed backup left in the backup folder. The caller must have the cluster's lock, because that process
 * may have been killed only a moment ago.
 */
export async function cleanUpKilledBackup(
  { backupFolder, name }: Pick<ClusterDependencies, 'backupFolder' | 'name'>,
  { log }: Pick<RunContext, 'log'>,
): Promise<void> {
  for (const leftover of await backupFolder.cleanUp(name))
    log.info(`Cleaned up after a crash: ${leftover}.`);
}

/** The manifests count too: they outlast a restore that was ended from a machine with another backup folder. */
export async function hasRestoreRecords(
  deps: ClusterDependencies,
  context: RunContext,
): Promise<boolean> {
  if ((await readRecords(deps)).some(isOpen)) return true;
  if ((await listMarked(deps, context)).length > 0) return true;
  // An unreadable backup folder must not prevent the cleanup of the cluster.
  const backups = await deps.backupFolder.list().catch(() => []);
  return backups.some(({ manifest }) => manifest.neededBy?.includes(deps.name));
}

export interface UnfinishedEnd {
  /** Accepts the half-restored state as it is, and releases its programs. */
  keepsFiles?: boolean | undefined;
  /** The IDs of the records whose way out was taken. */
  endsRecords?: readonly string[] | undefined;
}

/**
 * Like `finishInterrupted`, but takes the lock itself. It changes nothing while another process works on the cluster.
 * It also releases what the ended restores of other machines hold without need.
 *
 * @param end what the user has decided about unfinished restores
 */
export async function resumeInterrupted(
  deps: ClusterDependencies,
  context: RunContext,
  { keepsFiles = false, endsRecords = [] }: UnfinishedEnd = {},
): Promise<string[]> {
  const { site } = deps.adapter;
  // The cleanup comes first, because it works also for a user who may not read the records.
  const needsCleanup = (await interruptedWork(deps.adapter)).length > 0;
  if (!needsCleanup && !(await hasRestoreRecords(deps, context))) return [];
  const purpose = 'complete an interrupted run';
  const lock = await lockIfPossible(deps.backupFolder, deps.name, purpose, context.log);
  return runWithLock(lock, context, async (c) => {
    const done = await finishInterrupted(deps, c, 'info');
    if (!(await hasRestoreRecords(deps, c))) return done;
    const kept = keepsFiles ? (await readRecords(deps)).filter(isUnfinished) : [];
    const pinned = await pinNeededBackups(deps, backupsNeededBy(kept), c);
    await endRestores(deps, ({ id }) => keepsFiles || endsRecords.includes(id), c);
    if (site === undefined) await keepNeededBackups(deps, [], c);
    const released = site ? await resumeRestores(deps, site, c, keepsFiles) : [];
    return [...new Set([...done, ...pinned, ...released])];
  });
}

/**
 * Runs work under the cluster's lock. A restore waits as `lockAfterBackup` does. If an adapter is given, an interrupted run
 * is finished first.
 */
export async function withClusterLock<T>(
  cluster: RecordedCluster,
  purpose: string,
  context: RunContext,
  run: (context: RunContext, lock: BackupFolderLock) => Promise<T>,
): Promise<T> {
  const { backupFolder, name, adapter } = cluster;
  const take = () => lockIfPossible(backupFolder, name, purpose, context.log);
  const lock = await (purpose === 'restore' ? lockAfterBackup(take, context) : take());
  return runWithLock(lock, context, async (c) => {
    if (adapter === undefined) await noteKilledRestores(cluster, c);
    else await finishInterrupted({ ...cluster, adapter }, c);
    return run(c, lock);
  });
}
