import { setTimeout as delay } from 'node:timers/promises';
import { throwIfCancelled } from '../errors';

/**
 * Returns the milliseconds to wait before the next attempt, or undefined to give up.
 *
 * @param failures how many attempts have failed, including this one
 */
export type RetryPolicy = (error: unknown, failures: number) => number | undefined;

/**
 * Runs `attempt` until it succeeds or the policy gives up. Use it only for work that is safe to repeat.
 *
 * @param signal ends a pause, and prevents the next attempt
 * @throws the last failure, `core.cancelled` or `core.timeout`
 */
export async function retry<T>(
  attempt: () => Promise<T>,
  policy: RetryPolicy,
  signal?: AbortSignal,
): Promise<T> {
  for (let failures = 1; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      const pauseMs = policy(error, failures);
      if (pauseMs === undefined) throw error;
      await sleepUnlessCancelled(pauseMs, signal);
    }
  }
}

/** A policy with the same pause after each failure that is temporary. `attempts` includes the first. */
export function fixedPauses(
  isTemporary: (error: unknown) => boolean,
  { attempts, pauseMs }: { attempts: number; pauseMs: number },
): RetryPolicy {
  return (error, failures) => (isTemporary(error) && failures < attempts ? pauseMs : undefined);
}

/** Doubles the pause with each failure, and takes 50% to 100% of it, so that many callers do not retry at once. */
export function backOffMs(firstMs: number, failures: number): number {
  return firstMs * 2 ** (failures - 1) * (0.5 + Math.random() / 2);
}

/** Sleeps, and throws like `throwIfCancelled` immediately when the signal is aborted. */
export async function sleepUnlessCancelled(
  milliseconds: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  await delay(milliseconds, undefined, { signal }).catch((error: unknown) => {
    throwIfCancelled(signal);
    throw error;
  });
}
