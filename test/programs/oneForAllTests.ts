/** Returns a function that starts a cluster at its first call. The cluster is stopped after the last test. */
export function oneForAllTests<T extends { stop: () => Promise<void> }>(
  start: () => Promise<T>,
): () => Promise<T> {
  let cluster: Promise<T> | undefined;
  // The sandbox and the benchmark run without Mocha.
  if ('after' in globalThis) after(async () => (await cluster?.catch(() => undefined))?.stop());
  return () => (cluster ??= start());
}
