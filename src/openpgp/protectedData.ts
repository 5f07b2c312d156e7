import { randomBytes, timingSafeEqual } from 'node:crypto';
import { BackgroundHash } from '../core/util/backgroundHash';
import { encryptWithSha1 } from './backgroundCipher';
import { openpgpErrors } from './errors';
import { endsEarlyError, MAX_DECRYPT_CHUNK_BYTES, type ByteSource } from './byteSource';
import { cfbDecipher, type CfbDecipher } from './ciphers';

/*
 * The body of an encrypted message: "Sym. Encrypted Integrity Protected Data", version 1 (RFC 4880 sections 5.13 and
 * 5.14), which gpg 2.2 reads. It uses CFB without resynchronization, a random first block whose last two bytes are
 * repeated, and a SHA-1 of everything (the MDC) as the last inner packet. It is implemented here because openpgp.js
 * hangs on some damaged messages when it streams. Public key operations are left to openpgp.js.
 */

export const PROTECTED_DATA_VERSION = 1;
const BLOCK_BYTES = 16;
export const PREFIX_BYTES = BLOCK_BYTES + 2;
const MDC_HEADER = Buffer.from([0xd3, 0x14]);
export const MDC_BYTES = MDC_HEADER.length + 20;
/** Chunks shorter than an MDC are collected up to this size. */
const MAX_COLLECTED_BYTES = 4096;

export interface SessionKey {
  /** The cipher's number. */
  cipher: number;
  data: Uint8Array;
}

/** Encrypts the packet's body, without its version byte. */
export function encryptProtectedData(
  key: Uint8Array,
  content: AsyncIterable<Uint8Array[]>,
): AsyncIterable<Uint8Array> {
  async function* hashedChunks() {
    const random = randomBytes(BLOCK_BYTES);
    yield [random, random.subarray(-2)];
    yield* content;
    yield [MDC_HEADER];
  }
  return encryptWithSha1(key, hashedChunks());
}

export interface MatchedKey {
  decipher: CfbDecipher;
  /** The first bytes, decrypted. */
  prefix: Buffer;
}

/**
 * Finds the key that fits, by the repeated bytes of the prefix. Returns undefined if none does.
 *
 * @throws `openpgp.unsupported`
 */
export async function findMatchingKey(
  source: ByteSource,
  keys: readonly SessionKey[],
): Promise<MatchedKey | undefined> {
  const encrypted = await source.peek(PREFIX_BYTES);
  for (const { cipher, data } of keys) {
    const { decipher, blockBytes } = cfbDecipher(cipher, data);
    const length = blockBytes + 2;
    const prefix = decipher.update(encrypted.subarray(0, length));
    if (prefix.length < length) throw endsEarlyError();
    if (prefix.readUInt16BE(length - 4) !== prefix.readUInt16BE(length - 2)) continue;
    await source.readExactly(length);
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
export async function* decryptProtectedData(
  source: ByteSource,
  { decipher, prefix }: MatchedKey,
): AsyncGenerator<Buffer, void, undefined> {
  const hash = new BackgroundHash('sha1');
  await hash.update(prefix);
  // The last bytes are the MDC, so some bytes are held back until the end.
  let pending: Buffer = Buffer.alloc(0);
  for await (const chunk of source.readRest(MAX_DECRYPT_CHUNK_BYTES)) {
    const plain = decipher.update(chunk);
    const joined = plain.length < MDC_BYTES ? Buffer.concat([pending, plain]) : plain;
    const releasable =
      joined === plain
        ? pending
        : joined.subarray(0, joined.length > MAX_COLLECTED_BYTES ? -MDC_BYTES : 0);
    pending = joined === plain ? plain : joined.subarray(releasable.length);
    if (releasable.length === 0) continue;
    await hash.update(releasable);
    yield releasable;
  }
  const end = pending.length - MDC_BYTES;
  if (end < 0) throw endsEarlyError();
  if (end > 0) {
    await hash.update(pending.subarray(0, end));
    yield pending.subarray(0, end);
  }
  const tail = pending.subarray(end);
  const header = tail.subarray(0, MDC_HEADER.length);
  await hash.update(header);
  const digest = Buffer.from(await hash.digest(), 'hex');
  if (header.equals(MDC_HEADER) && timingSafeEqual(digest, tail.subarray(MDC_HEADER.length)))
    return;
  throw openpgpErrors.damaged({
    message: 'The encrypted file was changed after it was written: its integrity check fails.',
  });
}
