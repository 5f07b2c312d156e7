import { type RetryPolicy, sleepUnlessCancelled } from './retry';

interface PollOptions<T> {
  seconds: number;
  /** Ends a pause. */
  signal?: AbortSignal;
  maxPauseMs?: number;
  /** By default, each result ends the wait except `undefined` and `false`. */
  until?: (result: T) => boolean;
}

/**
 * Reads until the awaited result appears or the time is over, and returns the last result. The last read begins after
 * the time is over, so a process that was stalled or suspended still sees what has happened meanwhile.
 *
 * @throws what `read` throws, `core.cancelled` or `core.timeout`
 */
export async function poll<T>(read: () => T | Promise<T>, options: PollOptions<T>): Promise<T> {
  const { seconds, signal, maxPauseMs = 500, until = isPresent } = options;
  const began = performance.now();
  for (let waitedMs = 0; ; waitedMs = performance.now() - began) {
    const result = await read();
    if (until(result) || waitedMs >= seconds * 1000) return result;
    await sleepUnlessCancelled(pollPauseMs(waitedMs, maxPauseMs), signal);
  }
}

const isPresent = (result: unknown) => result !== undefined && result !== false;

/** The pause before the next read: short at first, because most waits are short, and a tenth of the wait later. */
export function pollPauseMs(waitedMs: number, maxMs = 1000): number {
  return Math.min(maxMs, Math.max(maxMs, waitedMs) / 10);
}

/** A policy that waits for the end of a temporary state, until its pauses add up to `limitMs`. */
export function polling(isTemporary: (error: unknown) => boolean, limitMs: number): RetryPolicy {
  return (error, failures) => {
    let waitedMs = 0;
    for (let pauses = 1; pauses < failures; pauses++) waitedMs += pollPauseMs(waitedMs);
    return isTemporary(error) && waitedMs < limitMs ? pollPauseMs(waitedMs) : undefined;
  };
}
