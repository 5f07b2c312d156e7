/**
 * Runs work with its own signal, which follows an outer signal until the work ends. `AbortSignal.any` leaks a little
 * memory in each source signal, so a long-running process such as the agent must not pass on its long-lived signal.
 */
export async function withOwnSignal<T>(
  outer: AbortSignal,
  work: (signal: AbortSignal, controller: AbortController) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  const follow = () => own.abort(outer.reason);
  if (outer.aborted) follow();
  else outer.addEventListener('abort', follow, { once: true });
  try {
    return await work(own.signal, own);
  } finally {
    outer.removeEventListener('abort', follow);
  }
}
