import { setTimeout as delay } from 'node:timers/promises';
import { throwIfCancelled } from '../../core/errors';

/** Includes the first attempt. */
const MAX_ATTEMPTS = 4;
const FIRST_PAUSE_MS = 250;
/** If a server asks for a longer pause, the error is reported instead. */
const MAX_PAUSE_MS = 30_000;

/** The decision to retry after a failure. */
interface RetryDecision {
  /** Milliseconds that the server asked to wait (`Retry-After`), if any. */
  after?: number | undefined;
}

/**
 * Retries with exponential back-off and jitter. Use it only for requests that are safe to repeat.
 *
 * @param shouldRetry returns undefined if the failure is permanent
 * @throws the last failure, or `core.cancelled`
 */
export async function withRetries<T>(
  attempt: () => Promise<T>,
  shouldRetry: (error: unknown) => RetryDecision | undefined,
  signal: AbortSignal,
): Promise<T> {
  for (let failures = 1; ; failures++) {
    throwIfCancelled(signal);
    try {
      return await attempt();
    } catch (error) {
      throwIfCancelled(signal);
      const retry = shouldRetry(error);
      const pause = retry?.after ?? backOffMs(failures);
      if (retry === undefined || failures === MAX_ATTEMPTS || pause > MAX_PAUSE_MS) throw error;
      await sleepUnlessCancelled(pause, signal);
    }
  }
}

/** Sleeps, and throws `core.cancelled` immediately when the signal is aborted. */
export async function sleepUnlessCancelled(
  milliseconds: number,
  signal: AbortSignal,
): Promise<void> {
  await delay(milliseconds, undefined, { signal }).catch((error: unknown) => {
    throwIfCancelled(signal);
    throw error;
  });
}

/**
 * `Retry-After` in milliseconds: a number of seconds or an HTTP date (RFC 9110, section 10.2.3).
 *
 * @param now milliseconds since 1970
 */
export function parseRetryAfter(header: string | undefined, now: number): number | undefined {
  if (header === undefined) return undefined;
  if (/^\d+$/.test(header.trim())) return Number(header) * 1000;
  const date = Date.parse(header);
  return Number.isNaN(date) ? undefined : Math.max(0, date - now);
}

function backOffMs(failures: number): number {
  // Jitter of 50% to 100%, so that many callers do not retry at the same moment.
  return FIRST_PAUSE_MS * 2 ** (failures - 1) * (0.5 + Math.random() / 2);
}
