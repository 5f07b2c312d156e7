/** A signal that also aborts after a time. */
export function withTimeLimit(signal: AbortSignal, milliseconds: number): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(milliseconds)]);
}

/** A signal that aborts some time after another one. */
export function delayedAbortSignal(signal: AbortSignal, graceMs: number): AbortSignal {
  const controller = new AbortController();
  // Work that is still running keeps the process alive by itself.
  const start = () => setTimeout(() => controller.abort(), graceMs).unref();
  if (signal.aborted) start();
  else signal.addEventListener('abort', start, { once: true });
  return controller.signal;
}
