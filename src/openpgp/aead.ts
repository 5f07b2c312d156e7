import { createDecipheriv, hkdfSync } from 'node:crypto';
import { openpgpErrors } from './errors';
import { MAX_DECRYPT_CHUNK_BYTES, type ByteSource } from './byteSource';
import { cipherOf, keyFitsCipher } from './ciphers';
import { eaxDecryptors } from './eax';
import { ocbDecryptors } from './ocb';
import { Tag } from './packets';
import type { SessionKey } from './protectedData';
import type { ChunkDecryptorFactory } from './ciphers';

interface AeadMode {
  nonceBytes: number;
  decryptors: (cipher: number, key: Uint8Array) => ChunkDecryptorFactory;
}

const gcmMode: AeadMode = { nonceBytes: 12, decryptors: gcmDecryptors };
const modes: ReadonlyMap<number, AeadMode> = new Map([
  [1, { nonceBytes: 16, decryptors: eaxDecryptors }],
  [2, { nonceBytes: 15, decryptors: ocbDecryptors }],
  [3, gcmMode],
  // The number that openpgp.js 4 and 5 used.
  [100, gcmMode],
]);

const TAG_BYTES = 16;
const SALT_BYTES = 32;
const INDEX_BYTES = 8;

/**
 * Decrypts an AEAD packet as a stream. The data is authenticated only when the generator ends without an error.
 *
 * @param source the packet's body
 * @throws `openpgp.damaged`, `openpgp.unsupported`
 */
export async function* decryptAead(
  source: ByteSource,
  tag: number,
  sessionKeys: readonly SessionKey[],
): AsyncGenerator<Buffer, void, undefined> {
  const head = await source.readExactly(4);
  const [, cipher = 0, modeNumber = 0, sizeCode = 0] = head;
  const mode = modes.get(modeNumber);
  if (mode === undefined) {
    throw openpgpErrors.unsupported({
      message: `The backup is encrypted in an unknown mode (number ${modeNumber}).`,
    });
  }
  // These session keys are already authenticated, so the first one that fits is right.
  const sessionKey = sessionKeys.find(({ data }) => keyFitsCipher(cipher, data));
  if (sessionKey === undefined) throw damagedBodyError();
  const prefix = Buffer.concat([Uint8Array.of(0xc0 | tag), head]);
  const isRfc9580 = tag === Tag.protected;
  const { key, nonceOf } = isRfc9580
    ? deriveKeyAndNonces(
        sessionKey.data,
        await source.readExactly(SALT_BYTES),
        prefix,
        mode.nonceBytes,
      )
    : { key: sessionKey.data, nonceOf: xorNonces(await source.readExactly(mode.nonceBytes)) };
  const createDecryptor = mode.decryptors(cipher, key);

  let total = 0;
  let index = 0;
  for (; ; index++) {
    // After the last chunk, only the final tag is left.
    if ((await source.peek(TAG_BYTES + 1)).length <= TAG_BYTES) break;
    const associatedData = isRfc9580 ? prefix : Buffer.concat([prefix, encodeUint64(index)]);
    const decryptor = createDecryptor(nonceOf(index), associatedData);
    for (let left = 2 ** (sizeCode + 6); left > 0;) {
      const bytes = await source.readSomeBefore(
        2 * TAG_BYTES,
        Math.min(left, MAX_DECRYPT_CHUNK_BYTES),
      );
      if (bytes === undefined) break;
      left -= bytes.length;
      total += bytes.length;
      const plain = decryptor.update(bytes);
      if (plain.length > 0) yield plain;
    }
    const last = decryptor.end(await source.readExactly(TAG_BYTES));
    if (last === undefined) throw damagedBodyError();
    if (last.length > 0) yield last;
  }
  const associatedData = isRfc9580 ? prefix : Buffer.concat([prefix, encodeUint64(index)]);
  const end = createDecryptor(nonceOf(index), Buffer.concat([associatedData, encodeUint64(total)]));
  if (end.end(await source.readExactly(TAG_BYTES)) === undefined) throw damagedBodyError();
}

/**
 * RFC 9580: the key and the nonce are derived from the session key and the salt. The nonce ends with the chunk's index.
 */
function deriveKeyAndNonces(
  sessionKey: Uint8Array,
  salt: Buffer,
  info: Buffer,
  nonceBytes: number,
) {
  const keyBytes = sessionKey.length;
  const length = keyBytes + nonceBytes - INDEX_BYTES;
  const bytes = Buffer.from(hkdfSync('sha256', sessionKey, salt, info, length));
  const nonce = bytes.subarray(keyBytes);
  return {
    key: bytes.subarray(0, keyBytes),
    nonceOf: (index: number) => Buffer.concat([nonce, encodeUint64(index)]),
  };
}

/** In the draft, the chunk's index is XORed into the last bytes of the nonce. */
function xorNonces(nonce: Buffer) {
  return (index: number): Buffer => {
    const chunkNonce = Buffer.from(nonce);
    const at = chunkNonce.length - INDEX_BYTES;
    chunkNonce.writeBigUInt64BE(chunkNonce.readBigUInt64BE(at) ^ BigInt(index), at);
    return chunkNonce;
  };
}

function encodeUint64(value: number): Buffer {
  const bytes = Buffer.alloc(INDEX_BYTES);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

function gcmDecryptors(cipher: number, key: Uint8Array): ChunkDecryptorFactory {
  const { node } = cipherOf(cipher, 'gcm');
  return (nonce, associated) => {
    const decipher = createDecipheriv(node as 'aes-256-gcm', key, nonce).setAAD(associated);
    return {
      update: (bytes) => decipher.update(bytes),
      end: (tag) => {
        try {
          return decipher.setAuthTag(tag).final();
        } catch {
          return undefined;
        }
      },
    };
  };
}

function damagedBodyError() {
  return openpgpErrors.damaged({
    message: 'The encrypted file was truncated or changed after it was written.',
  });
}
