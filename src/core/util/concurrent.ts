/** As `Promise.all`, but it throws only when all work has ended, so that none goes on during the clean-up. */
export function awaitAll<T extends readonly unknown[] | []>(
  work: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  return Promise.all(work).finally(() => Promise.allSettled(work));
}

/** As `awaitAll`, for up to `limit` items at once. No further item begins after a failure. */
export async function mapConcurrently<T, R>(
  items: Iterable<T>,
  limit: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const waiting = [...items];
  const results: R[] = [];
  let next = 0;
  const takeTurns = async () => {
    try {
      for (let at = next++; at < waiting.length; at = next++)
        results[at] = await work(waiting[at] as T);
    } finally {
      next = waiting.length;
    }
  };
  await awaitAll(waiting.slice(0, limit).map(takeTurns));
  return results;
}

/** As `awaitAll`, but a failure cancels the other work, which could take minutes. */
export function runBothOrCancel<Context extends { signal: AbortSignal }, A, B>(
  context: Context,
  first: (context: Context) => Promise<A>,
  second: (context: Context) => Promise<B>,
): Promise<[A, B]> {
  const stop = new AbortController();
  const inner = { ...context, signal: AbortSignal.any([context.signal, stop.signal]) };
  const both = [first(inner), second(inner)] as const;
  Promise.all(both).catch(() => stop.abort());
  return awaitAll(both);
}
