import { isClusterBackupError } from '../../core/errors';
import type { ClusterBackupError } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { EngineStatusError, isForbidden } from '../shared/docker/engine/errors';
import { pauseFor } from '../shared/retry';

/** Milliseconds between tries of what is busy or does not answer: a quarter of a minute together. Tests take less. */
export const PAUSES: readonly number[] = [1000, 2000, 4000, 8000];

const OF_VOLUMES = new Set(['swarm.changedMeanwhile', 'swarm.volumeLost']);

/** Whether a failure is that of a volume, or of its engine, and the rest of a backup can do without it. */
export function isVolumeFailure(error: unknown): error is ClusterBackupError {
  return (
    isClusterBackupError(error) &&
    error.category !== 'cancelled' &&
    (OF_VOLUMES.has(error.code) || /^(docker|snapshot)\./.test(error.code))
  );
}

/** Whether the same request would be refused again, because a permission is missing. */
export function isFinal(error: unknown): boolean {
  return error instanceof EngineStatusError && isForbidden(error.status);
}

/**
 * Does something for each of them, and for those in trouble again for a while.
 *
 * @returns what it could not be done for in the end, and why
 */
export async function tryEach<T>(
  items: readonly T[],
  action: (item: T) => Promise<void>,
  pauses: readonly number[],
  { signal, progress }: RunContext,
): Promise<Map<T, ClusterBackupError>> {
  const began = Date.now();
  const failed = new Map<T, ClusterBackupError>();
  const patience = pauses.reduce((sum, pause) => sum + pause, 0);
  for (const pause of [0, ...pauses]) {
    const left =
      pause === 0 ? items : [...failed].flatMap(([item, error]) => (isFinal(error) ? [] : [item]));
    // An engine that is silent has taken its time already.
    if (left.length === 0 || Date.now() - began > patience) break;
    if (pause > 0) {
      progress({ phase: `Waiting: ${[...failed.values()][0]?.message ?? ''}` });
      await pauseFor(pause, signal);
    }
    for (const item of left) {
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
