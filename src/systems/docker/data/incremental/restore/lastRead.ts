const MAX_BYTES = 8 << 20;
const MAX_AGE_MS = 60_000;

let last: { key: string; chunks: Buffer[]; timer: NodeJS.Timeout } | undefined;

/**
 * Keeps the last complete read in memory for a while, if it is small. A file is needed for its plan, for the check of
 * that plan, and for the restore.
 *
 * @param key must name bytes that never change
 */
export async function* reusingLastRead(
  key: string,
  read: () => AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  if (last?.key === key) {
    last.timer.refresh();
    yield* last.chunks;
    return;
  }
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of read()) {
    bytes += chunk.length;
    if (bytes <= MAX_BYTES) chunks.push(chunk);
    yield chunk;
  }
  if (bytes > MAX_BYTES) return;
  clearTimeout(last?.timer);
  last = { key, chunks, timer: setTimeout(() => (last = undefined), MAX_AGE_MS).unref() };
}
