import { createCipheriv, hash } from 'node:crypto';
import { type SendToThread, sharedThread } from '../core/util/sharedThread';
import script from './cipherThread.script.js';

/** A message that fits into one batch needs no thread. */
const BATCH_BYTES = 1 << 20;
/** With a second batch in its queue, the thread does not wait for this one. */
const BATCHES_IN_FLIGHT = 2;

interface Request {
  key: Uint8Array;
  isLast: boolean;
}

const openStream = sharedThread<Request, Uint8Array>(script);

/** Encrypts bytes and then their SHA-1 with AES-256 in CFB mode, on another core. */
export async function* encryptWithSha1(
  sessionKey: Uint8Array,
  content: AsyncIterable<Uint8Array[]>,
): AsyncGenerator<Uint8Array, void, undefined> {
  // A message would carry all of a pooled buffer.
  const key = Uint8Array.from(sessionKey);
  const inFlight: Promise<Uint8Array>[] = [];
  let send: SendToThread<Request, Uint8Array> | undefined;
  let bytes = Buffer.allocUnsafeSlow(BATCH_BYTES);
  let filled = 0;
  try {
    for await (const chunks of content) {
      for (const chunk of chunks) {
        for (let at = 0; at < chunk.length;) {
          const part = chunk.subarray(at, at + BATCH_BYTES - filled);
          bytes.set(part, filled);
          at += part.length;
          if ((filled += part.length) < BATCH_BYTES) continue;
          inFlight.push((send ??= openStream())({ key, bytes, isLast: false }));
          [bytes, filled] = [Buffer.allocUnsafeSlow(BATCH_BYTES), 0];
          yield* await Promise.all(inFlight.splice(0, inFlight.length - BATCHES_IN_FLIGHT));
        }
      }
    }
  } finally {
    // Also after a failure, because the thread keeps the key until then.
    if (send) inFlight.push(send({ key, bytes: bytes.subarray(0, filled), isLast: true }));
  }
  if (send) return yield* await Promise.all(inFlight);
  const plain = bytes.subarray(0, filled);
  const cipher = createCipheriv('aes-256-cfb', key, Buffer.alloc(16));
  yield* [cipher.update(plain), cipher.update(hash('sha1', plain, 'buffer'))];
}
