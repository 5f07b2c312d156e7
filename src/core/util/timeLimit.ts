/**
 * A signal that also aborts after a time. Node.js 20 garbage-collects an `AbortSignal.timeout` that only
 * `AbortSignal.any` refers to, and the limit then never applies.
 */
export function withTimeLimit(signal: AbortSignal, milliseconds: number): AbortSignal {
  const timeout = AbortSignal.timeout(milliseconds);
  // A listener keeps it alive until it aborts.
  timeout.addEventListener('abort', () => undefined, { once: true });
  return AbortSignal.any([signal, timeout]);
}
