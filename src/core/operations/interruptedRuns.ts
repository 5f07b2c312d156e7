import type { Adapter, RunContext, BackupFolderLock } from '../ports';
import type { ClusterDependencies } from './clusterDependencies';
import { lockIfPossible, runWithLock } from './optionalWrite';

/**
 * Finishes the work of an interrupted run, e.g. restarts services that it had stopped. The caller has the cluster's
 * lock, so no running process owns that work.
 *
 * @returns messages about what was done
 */
export async function finishInterrupted(
  { adapter, name }: Pick<ClusterDependencies, 'adapter' | 'name'>,
  context: RunContext,
): Promise<string[]> {
  const leftover = (await adapter.interrupted?.()) ?? [];
  if (leftover.length === 0 || adapter.resume === undefined) return [];
  context.progress({ phase: 'Completing an interrupted run' });
  context.log.warn(
    `Cluster "${name}": an earlier run was interrupted and left: ${leftover.join('; ')}.`,
  );
  const done = await adapter.resume(context);
  for (const line of done) context.log.info(line);
  return done;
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

/**
 * Like `finishInterrupted`, but takes the lock itself. It changes nothing while another process works on the cluster.
 */
export async function resumeInterrupted(
  deps: ClusterDependencies,
  context: RunContext,
): Promise<string[]> {
  if (((await deps.adapter.interrupted?.()) ?? []).length === 0) return [];
  const purpose = 'complete an interrupted run';
  const lock = await lockIfPossible(deps.backupFolder, deps.name, purpose, context.log);
  return runWithLock(lock, context, (c) => finishInterrupted(deps, c));
}

/** Runs work under the cluster's lock. If an adapter is given, an interrupted run is finished first. */
export async function withClusterLock<T>(
  {
    backupFolder,
    name,
    adapter,
  }: Pick<ClusterDependencies, 'backupFolder' | 'name'> & { adapter: Adapter | undefined },
  purpose: string,
  context: RunContext,
  run: (context: RunContext, lock: BackupFolderLock) => Promise<T>,
): Promise<T> {
  const lock = await lockIfPossible(backupFolder, name, purpose, context.log);
  return runWithLock(lock, context, async (c) => {
    if (adapter !== undefined) await finishInterrupted({ adapter, name }, c);
    return run(c, lock);
  });
}
