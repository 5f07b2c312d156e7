/** The size of one read from a file or an engine. */
export const BLOCK = 1 << 18;
/** As many as the backup of a volume uses at once. */
const MOST = 12;

/** Buffers that are free for reuse. */
const spare: Buffer[] = [];
/** Buffers in use, with the number of bytes that are not released yet. */
const lent = new WeakMap<ArrayBufferLike, number>();

/**
 * Gets a buffer from the pool. Allocating a new one each time takes half as long as verifying its bytes.
 *
 * @param bytes how many bytes have to be released before the buffer is reused
 */
export function takeBlock(bytes = BLOCK): Buffer {
  const block = spare.pop() ?? Buffer.allocUnsafeSlow(BLOCK);
  lent.set(block.buffer, bytes);
  return block;
}

/**
 * Returns bytes to the pool. Call it once for each byte, when nothing refers to it any more. The buffer is reused when
 * all its bytes are back. Bytes of other buffers are ignored.
 */
export function giveBack({ buffer, length }: Uint8Array): void {
  const bytes = lent.get(buffer);
  if (bytes === undefined) return;
  lent.set(buffer, bytes - length);
  if (bytes > length) return;
  lent.delete(buffer);
  if (spare.length < MOST) spare.push(Buffer.from(buffer as ArrayBuffer));
}
