import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';

/** The time limit grows with the size of the response at this rate. */
const MIN_BYTES_PER_SECOND = 32 * 1024;
const BLOCK_BYTES = 64 * 1024;

interface ResponseLimits {
  /** The maximum size in bytes. */
  size: number;
  /** Milliseconds for a response of a few bytes. `Infinity` means no limit. */
  time: number;
  tooLarge: () => Error;
  tooSlow: () => Error;
}

/**
 * Reads a response into memory as text. Chunks are copied into blocks, because keeping single-byte chunks would take a
 * hundred times their size.
 *
 * @throws `tooLarge`, `tooSlow`, or the error of the stream
 */
export async function readResponseText(body: Readable, limits: ResponseLimits): Promise<string> {
  const blocks: Buffer[] = [];
  let block = Buffer.allocUnsafe(BLOCK_BYTES);
  const begun = performance.now();
  let filled = 0;
  let received = 0;
  const checkDeadline = (): void => {
    const allowed = limits.time + (received / MIN_BYTES_PER_SECOND) * 1000;
    if (performance.now() - begun > allowed) body.destroy(limits.tooSlow());
  };
  const timer = setInterval(checkDeadline, Math.min(500, limits.time / 4));
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      received += chunk.length;
      if (received > limits.size) throw limits.tooLarge();
      for (let at = 0; at < chunk.length;) {
        const copied = chunk.copy(block, filled, at);
        at += copied;
        filled += copied;
        if (filled < BLOCK_BYTES) continue;
        blocks.push(block);
        block = Buffer.allocUnsafe(BLOCK_BYTES);
        filled = 0;
      }
    }
    blocks.push(block.subarray(0, filled));
    return decodeBlocks(blocks);
  } finally {
    clearInterval(timer);
  }
}

/** Decodes the blocks, and releases each one as soon as it is decoded. */
function decodeBlocks(blocks: Buffer[]): string {
  const decoder = new StringDecoder('utf8');
  blocks.reverse();
  let text = '';
  for (let next = blocks.pop(); next !== undefined; next = blocks.pop())
    text += decoder.write(next);
  return text + decoder.end();
}
