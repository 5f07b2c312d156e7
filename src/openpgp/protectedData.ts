import {
  createCipheriv,
  createHash,
  randomBytes,
  timingSafeEqual,
  type Decipher,
} from 'node:crypto';
import { openpgpErrors } from './errors';
import { endsEarly, PIECE, type ByteSource } from './byteSource';
import { cfbDecipher } from './ciphers';

/*
 * The body of an encrypted message: "Sym. Encrypted Integrity Protected Data", version 1 (RFC 4880 sections 5.13 and
 * 5.14), which gpg 2.2 reads. It uses CFB without resynchronization, a random first block whose last two bytes are
 * repeated, and a SHA-1 of everything (the MDC) as the last inner packet. It is implemented here because openpgp.js
 * hangs on some damaged messages when it streams. Public key operations are left to openpgp.js.
 */

export const VERSION = 1;
const BLOCK = 16;
const PREFIX = BLOCK + 2;
const MDC_HEADER = Buffer.from([0xd3, 0x14]);
const MDC = MDC_HEADER.length + 20;
/** Chunks shorter than an MDC are collected up to this size. */
const SMALL = 4096;

export interface SessionKey {
  /** The cipher's number. */
  cipher: number;
  data: Uint8Array;
}

/** Encrypts the packet's body, without its version byte. */
export async function* protect(
  key: Uint8Array,
  content: AsyncIterable<Uint8Array[]>,
): AsyncGenerator<Buffer, void, undefined> {
  const cipher = createCipheriv('aes-256-cfb', key, Buffer.alloc(BLOCK));
  const hash = createHash('sha1');
  const random = randomBytes(BLOCK);
  const prefix = Buffer.concat([random, random.subarray(-2)]);
  hash.update(prefix);
  yield cipher.update(prefix);
  for await (const pieces of content) {
    for (const piece of pieces) {
      hash.update(piece);
      yield cipher.update(piece);
    }
  }
  const mdc = Buffer.concat([MDC_HEADER, hash.update(MDC_HEADER).digest()]);
  yield cipher.update(mdc);
  yield cipher.final();
}

export interface Unlocked {
  decipher: Decipher;
  /** The first bytes, decrypted. */
  prefix: Buffer;
}

/**
 * Finds the key that fits, by the repeated bytes of the prefix. Returns undefined if none does.
 *
 * @throws `openpgp.unsupported`
 */
export async function unlock(
  source: ByteSource,
  keys: readonly SessionKey[],
): Promise<Unlocked | undefined> {
  const encrypted = await source.peek(PREFIX);
  for (const { cipher, data } of keys) {
    const { decipher, blockBytes } = cfbDecipher(cipher, data);
    const length = blockBytes + 2;
    const prefix = decipher.update(encrypted.subarray(0, length));
    if (prefix.length < length) throw endsEarly();
    if (prefix.readUInt16BE(length - 4) !== prefix.readUInt16BE(length - 2)) continue;
    await source.exactly(length);
    return { decipher, prefix };
  }
  return undefined;
}

/**
 * Decrypts as a stream. The integrity check comes last, so the data is authenticated only when the generator ends
 * without an error.
 *
 * @throws `openpgp.damaged`
 */
export async function* unprotect(
  source: ByteSource,
  { decipher, prefix }: Unlocked,
): AsyncGenerator<Buffer, void, undefined> {
  const hash = createHash('sha1').update(prefix);
  // The last bytes are the MDC, so some bytes are held back until the end.
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of source.rest(PIECE)) {
    const plain = decipher.update(chunk);
    const joined = plain.length < MDC ? Buffer.concat([held, plain]) : plain;
    const sure = joined === plain ? held : joined.subarray(0, joined.length > SMALL ? -MDC : 0);
    held = joined === plain ? plain : joined.subarray(sure.length);
    if (sure.length === 0) continue;
    hash.update(sure);
    yield sure;
  }
  const end = held.length - MDC;
  if (end < 0) throw endsEarly();
  if (end > 0) {
    hash.update(held.subarray(0, end));
    yield held.subarray(0, end);
  }
  const tail = held.subarray(end);
  const digest = hash.update(tail.subarray(0, MDC_HEADER.length)).digest();
  const header = tail.subarray(0, MDC_HEADER.length);
  if (header.equals(MDC_HEADER) && timingSafeEqual(digest, tail.subarray(MDC_HEADER.length)))
    return;
  throw openpgpErrors.damaged({
    message: 'The encrypted file was changed after it was written: its integrity check fails.',
  });
}
