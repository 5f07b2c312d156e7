import { type ClusterBackupError, isClusterBackupError } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { EngineStatusError, isForbidden } from '../engine/errors';

/**
 * The delays between attempts when an engine is busy or does not respond: 15 seconds in total. Tests use shorter ones.
 */
export const VOLUME_RETRY_DELAYS_MS: readonly number[] = [1000, 2000, 4000, 8000];

const VOLUME_ERROR_CODES = new Set(['swarm.changedMeanwhile', 'swarm.volumeLost']);

/** Whether an error affects only one volume or its engine, so that the rest of the backup can continue. */
export function isVolumeFailure(error: unknown): error is ClusterBackupError {
  return (
    isClusterBackupError(error) &&
    error.category !== 'cancelled' &&
    (VOLUME_ERROR_CODES.has(error.code) || /^(docker|snapshot)\./.test(error.code))
  );
}

/** Whether the same request would be refused again, because a permission is missing. */
export function isPermanentFailure(error: unknown): boolean {
  return error instanceof EngineStatusError && isForbidden(error.status);
}

/**
 * Runs an action for each item, and retries the failed ones for a while.
 *
 * @returns the items that still failed, with their errors
 */
export async function retryEach<T>(
  items: readonly T[],
  action: (item: T) => Promise<void>,
  retryDelaysMs: readonly number[],
  { signal, progress }: RunContext,
): Promise<Map<T, ClusterBackupError>> {
  const began = Date.now();
  const failed = new Map<T, ClusterBackupError>();
  const timeoutMs = retryDelaysMs.reduce((sum, delayMs) => sum + delayMs, 0);
  for (const delayMs of [0, ...retryDelaysMs]) {
    const remaining =
      delayMs === 0
        ? items
        : [...failed].flatMap(([item, error]) => (isPermanentFailure(error) ? [] : [item]));
    // An unresponsive engine has already used up the time.
    if (remaining.length === 0 || Date.now() - began > timeoutMs) break;
    if (delayMs > 0) {
      progress({ phase: `Waiting: ${[...failed.values()][0]?.message ?? ''}` });
      await sleepUnlessCancelled(delayMs, signal);
    }
    for (const item of remaining) {
      try {
        await action(item);
        failed.delete(item);
      } catch (error) {
        if (signal.aborted || !isVolumeFailure(error)) throw error;
        failed.set(item, error);
      }
    }
  }
  return failed;
}
