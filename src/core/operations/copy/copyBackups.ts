import type { CopyTarget } from '../../config/policy';
import { isRemote, writableLocations } from '../../copies/copyAddress';
import { isPlain, undecidedEncryption } from '../../copies/encryptedCopies';
import { coreErrors, throwIfCancelled, toErrorInfo } from '../../errors';
import type { Progress, ProgressUpdate, RunContext } from '../../ports';
import { updateLocation } from './updateLocation';
import type { CopyReport, CopyDependencies } from './copyTypes';
import { withLockedLocation } from './lockedLocation';
import { addFailure } from './runSteps';

/**
 * Updates the copies of a cluster's backups. Missing backups are copied newest first, each with its manifest last.
 * Copies that the policy no longer keeps are deleted. All locations are updated in parallel, and backups are not
 * blocked.
 *
 * @returns reports in the order of the writable `targets`, or undefined if other processes are copying to all locations
 */
export async function copyBackups(
  deps: CopyDependencies,
  context: RunContext,
): Promise<CopyReport[] | undefined> {
  const targets = writableLocations(deps.targets);
  const progress = sharedProgress(targets.length, context.progress);
  const reports = await Promise.all(
    targets.map(async (target) => {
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
    await guardEncryption(deps, target.to);
    await withLockedLocation(deps, target.to, context, (location, locked) =>
      updateLocation(
        location,
        {
          policy: deps.policy,
          keep: target.keep,
          lock: target.lock,
          prunesOnly: deps.prunesOnly,
        },
        report,
        locked,
      ),
    );
  } catch (error) {
    const { message, code } = toErrorInfo(error);
    if (!context.signal.aborted) context.log.info(`${message} [${code}]`);
    addFailure(report, error);
  }
  return report;
}

/** @throws `core.encryptionUndecided` */
async function guardEncryption(
  { backupFolder, cluster, isEncryptionUndecided }: CopyDependencies,
  to: string,
): Promise<void> {
  if (isEncryptionUndecided && isRemote(to) && (await backupFolder.list(cluster)).some(isPlain))
    throw coreErrors.encryptionUndecided(undecidedEncryption(cluster, to));
}

/** Combines the progress of several locations by adding up their bytes. */
export function sharedProgress(
  count: number,
  progress: Progress,
  doing = 'Copying to',
): () => Progress {
  if (count === 1) return () => progress;
  const latest: ProgressUpdate[] = [];
  const sum = (of: 'done' | 'total') => latest.reduce((all, one) => all + (one[of] ?? 0), 0);
  return () => {
    const at = latest.push({ phase: '' }) - 1;
    return (update) => {
      latest[at] = update;
      const bytes = { done: sum('done'), total: sum('total'), unit: 'bytes' } as const;
      progress({ phase: `${doing} ${count} locations`, ...(bytes.total > 0 && bytes) });
    };
  };
}
