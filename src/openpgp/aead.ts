import { createDecipheriv, hkdfSync } from 'node:crypto';
import { openpgpErrors } from './errors';
import { PIECE, type ByteSource } from './byteSource';
import { cipherOf, fits } from './ciphers';
import { eax } from './eax';
import { ocb } from './ocb';
import { Tag } from './packets';
import type { SessionKey } from './protectedData';
import type { ChunkOpeners } from './ciphers';

interface Mode {
  nonceBytes: number;
  openers: (cipher: number, key: Uint8Array) => ChunkOpeners;
}

const gcmMode: Mode = { nonceBytes: 12, openers: gcm };
const modes: ReadonlyMap<number, Mode> = new Map([
  [1, { nonceBytes: 16, openers: eax }],
  [2, { nonceBytes: 15, openers: ocb }],
  [3, gcmMode],
  // The number that openpgp.js 4 and 5 used.
  [100, gcmMode],
]);

const TAG = 16;
const SALT = 32;
const NUMBER = 8;

/**
 * Decrypts an AEAD packet as a stream. The data is authenticated only when the generator ends without an error.
 *
 * @param source the packet's body
 * @throws `openpgp.damaged`, `openpgp.unsupported`
 */
export async function* openChunks(
  source: ByteSource,
  tag: number,
  sessionKeys: readonly SessionKey[],
): AsyncGenerator<Buffer, void, undefined> {
  const head = await source.exactly(4);
  const [, cipher = 0, modeNumber = 0, sizeCode = 0] = head;
  const mode = modes.get(modeNumber);
  if (mode === undefined) {
    throw openpgpErrors.unsupported({
      message: `The backup is encrypted in an unknown mode (number ${modeNumber}).`,
    });
  }
  // These session keys are already authenticated, so the first one that fits is right.
  const sessionKey = sessionKeys.find(({ data }) => fits(cipher, data));
  if (sessionKey === undefined) throw damagedBody();
  const prefix = Buffer.concat([Uint8Array.of(0xc0 | tag), head]);
  const isNew = tag === Tag.protected;
  const { key, nonceOf } = isNew
    ? derived(sessionKey.data, await source.exactly(SALT), prefix, mode.nonceBytes)
    : { key: sessionKey.data, nonceOf: xorOf(await source.exactly(mode.nonceBytes)) };
  const openers = mode.openers(cipher, key);

  let total = 0;
  let index = 0;
  for (; ; index++) {
    // After the last chunk, only the final tag is left.
    if ((await source.peek(TAG + 1)).length <= TAG) break;
    const numbered = isNew ? prefix : Buffer.concat([prefix, numberOf(index)]);
    const opener = openers(nonceOf(index), numbered);
    for (let left = 2 ** (sizeCode + 6); left > 0;) {
      const bytes = await source.someBefore(2 * TAG, Math.min(left, PIECE));
      if (bytes === undefined) break;
      left -= bytes.length;
      total += bytes.length;
      const plain = opener.update(bytes);
      if (plain.length > 0) yield plain;
    }
    const last = opener.end(await source.exactly(TAG));
    if (last === undefined) throw damagedBody();
    if (last.length > 0) yield last;
  }
  const numbered = isNew ? prefix : Buffer.concat([prefix, numberOf(index)]);
  const end = openers(nonceOf(index), Buffer.concat([numbered, numberOf(total)]));
  if (end.end(await source.exactly(TAG)) === undefined) throw damagedBody();
}

/**
 * RFC 9580: the key and the nonce are derived from the session key and the salt. The nonce ends with the chunk's index.
 */
function derived(sessionKey: Uint8Array, salt: Buffer, info: Buffer, nonceBytes: number) {
  const keyBytes = sessionKey.length;
  const length = keyBytes + nonceBytes - NUMBER;
  const bytes = Buffer.from(hkdfSync('sha256', sessionKey, salt, info, length));
  const nonce = bytes.subarray(keyBytes);
  return {
    key: bytes.subarray(0, keyBytes),
    nonceOf: (index: number) => Buffer.concat([nonce, numberOf(index)]),
  };
}

/** In the draft, the chunk's index is XORed into the last bytes of the nonce. */
function xorOf(nonce: Buffer) {
  return (index: number): Buffer => {
    const own = Buffer.from(nonce);
    const at = own.length - NUMBER;
    own.writeBigUInt64BE(own.readBigUInt64BE(at) ^ BigInt(index), at);
    return own;
  };
}

function numberOf(value: number): Buffer {
  const bytes = Buffer.alloc(NUMBER);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

function gcm(cipher: number, key: Uint8Array): ChunkOpeners {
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

function damagedBody() {
  return openpgpErrors.damaged({
    message: 'The encrypted file was truncated or changed after it was written.',
  });
}
