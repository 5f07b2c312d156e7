import { abortError } from '../errors';

/**
 * Waits for work that can't be cancelled, and abandons it when the signal is aborted.
 *
 * @throws `core.cancelled`, `core.timeout`, or what the work throws
 */
export async function untilCancelled<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  let stop = (): void => undefined;
  const cancelled = new Promise<never>((_, reject) => {
    stop = () => reject(abortError(signal.reason));
  });
  if (signal.aborted) stop();
  signal.addEventListener('abort', stop, { once: true });
  try {
    return await Promise.race([work, cancelled]);
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
