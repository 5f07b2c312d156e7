/** Test files of one process share servers. Mocha's own root hooks would belong to the first file that is loaded. */
const stops: (() => Promise<unknown>)[] = [];

/** Calls `stop` when this process has run its last test file. */
export function afterLastFile(stop: () => Promise<unknown>): void {
  stops.push(stop);
}

export async function stopSharedServers(): Promise<void> {
  for (const stop of stops.splice(0).reverse()) await stop();
}

/** Returns a function that starts a server at its first call. The server is stopped after the last test file. */
export function oneForAllTests<T extends { stop: () => Promise<void> }>(
  start: () => Promise<T>,
): () => Promise<T> {
  let server: Promise<T> | undefined;
  afterLastFile(async () => (await server?.catch(() => undefined))?.stop());
  return () => (server ??= start());
}
