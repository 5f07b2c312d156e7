import type { CopyTarget } from '../../config/policy';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { Progress, ProgressUpdate, RunContext } from '../../ports';
import { updateLocation } from './updateLocation';
import type { CopyReport, CopyDependencies } from './updateLocation';
import { isUnwritable, runWithLock } from '../optionalWrite';

/**
 * Updates the copies of a cluster's backups. Missing backups are copied newest first, each with its manifest last.
 * Copies that the policy no longer keeps are deleted. All locations are updated in parallel, and backups are not
 * blocked.
 *
 * @returns reports in the order of `targets`, or undefined if other processes are copying to all locations
 */
export async function copyBackups(
  deps: CopyDependencies,
  context: RunContext,
): Promise<CopyReport[] | undefined> {
  const progress = sharedProgress(deps.targets.length, context.progress);
  const reports = await Promise.all(
    deps.targets.map(async (target) => {
      const report = await copyToLocation(deps, target, { ...context, progress: progress() });
      if (!context.signal.aborted) await deps.onReport?.(report);
      return report;
    }),
  );
  throwIfCancelled(context.signal);
  const areLocked = reports.every(({ error }) => error?.code === 'vault.locked');
  return areLocked && reports.length > 0 ? undefined : reports;
}

/** Never rejects, because nothing would wait for the other locations then. */
async function copyToLocation(
  deps: CopyDependencies,
  target: CopyTarget,
  context: RunContext,
): Promise<CopyReport> {
  const report: CopyReport = { to: target.to, copied: [], removed: [] };
  try {
    await withLocationLock(deps, target.to, context, (locked) =>
      updateLocation(deps, target, report, locked),
    );
  } catch (error) {
    report.error = toErrorInfo(error);
    if (!context.signal.aborted) {
      context.log.info(`${report.error.message} [${report.error.code}]`);
    }
  }
  return report;
}

/** Combines the progress of several locations by adding up their bytes. */
export function sharedProgress(count: number, progress: Progress): () => Progress {
  if (count === 1) return () => progress;
  const latest: ProgressUpdate[] = [];
  const sum = (of: 'done' | 'total') => latest.reduce((all, one) => all + (one[of] ?? 0), 0);
  return () => {
    const at = latest.push({ phase: '' }) - 1;
    return (update) => {
      latest[at] = update;
      const bytes = { done: sum('done'), total: sum('total'), unit: 'bytes' } as const;
      progress({ phase: `Copying to ${count} locations`, ...(bytes.total > 0 && bytes) });
    };
  };
}

/**
 * Runs work with the backup folder's lock for a copy location. Each location has its own lock, so that one that does
 * not respond blocks no other.
 *
 * @throws `vault.locked`, `vault.lockLost`
 */
async function withLocationLock(
  { backupFolder, cluster }: CopyDependencies,
  to: string,
  context: RunContext,
  work: (context: RunContext) => Promise<void>,
): Promise<void> {
  const lock = await backupFolder.lock(cluster, 'copy', 'copy', to).catch((error: unknown) => {
    // A backup folder that is read-only now can still be copied.
    if (!isUnwritable(error)) throw error;
  });
  if (lock === undefined) return work(context);
  await runWithLock(lock, context, (c) =>
    work(c).catch((error: unknown) => {
      throw lock.signal.aborted ? lock.signal.reason : error;
    }),
  );
}
