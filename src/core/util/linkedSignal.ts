/**
 * Runs work with its own signal, which follows an outer signal until the work ends. `AbortSignal.any` leaks a little
 * memory in each source signal, so a long-running process such as the agent must not pass on its long-lived signal.
 */
export async function withLinkedSignal<T>(
  outer: AbortSignal,
  work: (signal: AbortSignal, controller: AbortController) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const follow = () => controller.abort(outer.reason);
  if (outer.aborted) follow();
  else outer.addEventListener('abort', follow, { once: true });
  try {
    return await work(controller.signal, controller);
  } finally {
    outer.removeEventListener('abort', follow);
  }
}
