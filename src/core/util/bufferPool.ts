/** The size of one read from a file or an engine. */
export const POOL_BUFFER_BYTES = 1 << 18;
/** As many as the backup of a volume uses at once. */
const MAX_SPARE = 12;

/** Buffers that are free for reuse. */
const spare: Buffer[] = [];
/** Buffers in use, with the number of bytes that are not released yet. */
const inUse = new WeakMap<ArrayBufferLike, number>();

/**
 * Gets a buffer from the pool. Allocating a new one each time takes half as long as verifying its bytes.
 *
 * @param bytes how many bytes have to be released before the buffer is reused
 */
export function acquireBuffer(bytes = POOL_BUFFER_BYTES): Buffer {
  const block = spare.pop() ?? Buffer.allocUnsafeSlow(POOL_BUFFER_BYTES);
  inUse.set(block.buffer, bytes);
  return block;
}

/**
 * Returns bytes to the pool. Call it once for each byte, when nothing refers to it any more. The buffer is reused when
 * all its bytes are back. Bytes of other buffers are ignored.
 */
export function releaseBuffer({ buffer, length }: Uint8Array): void {
  const bytes = inUse.get(buffer);
  if (bytes === undefined) return;
  inUse.set(buffer, bytes - length);
  if (bytes > length) return;
  inUse.delete(buffer);
  if (spare.length < MAX_SPARE) spare.push(Buffer.from(buffer as ArrayBuffer));
}
