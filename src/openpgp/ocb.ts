import { createCipheriv, createDecipheriv, timingSafeEqual } from 'node:crypto';
import { cipherOf } from './ciphers';
import type { ChunkOpeners } from './ciphers';

/*
 * OCB decryption (RFC 7253). It is implemented here because desktop VS Code has no OCB, and openpgp.js sets up its
 * cipher for every 16 bytes. All blocks of a chunk go through the cipher at once, which makes it as fast as Node's own.
 */

const BLOCK = 16;
/** Words of 32 bits in a block. */
const WORDS = 4;

/** Doubles a block in the finite field of OCB and CMAC. */
export function double(block: Uint8Array): Buffer {
  const doubled = Buffer.alloc(BLOCK);
  block.forEach((byte, i) => {
    doubled[i] = ((byte << 1) & 0xff) | ((block[i + 1] ?? 0) >> 7);
  });
  if (((block[0] ?? 0) & 0x80) !== 0) doubled[BLOCK - 1] = (doubled[BLOCK - 1] ?? 0) ^ 0x87;
  return doubled;
}

export function xor(a: Uint8Array, b: Uint8Array): Buffer {
  return Buffer.from(a.map((byte, i) => byte ^ (b[i] ?? 0)));
}

/** Precomputes the values that depend only on the key, and returns a factory of chunk decryptors. */
export function ocb(algorithm: number, key: Uint8Array): ChunkOpeners {
  const { node } = cipherOf(algorithm, 'ecb');
  const encipher = createCipheriv(node, key, null).setAutoPadding(false);
  const decipher = createDecipheriv(node, key, null).setAutoPadding(false);
  const star = encipher.update(Buffer.alloc(BLOCK));
  const dollar = double(star);
  /** L_0, L_1, … as words. 48 of them are enough for any length. */
  const steps = new Int32Array(48 * WORDS);
  for (let i = 0, step = double(dollar); i < 48; i++, step = double(step)) {
    steps.set(wordsOf(step), i * WORDS);
  }
  const associated = (data: Buffer): Buffer => {
    let offset: Buffer = Buffer.alloc(BLOCK);
    let sum: Buffer = Buffer.alloc(BLOCK);
    let index = 1;
    for (; data.length >= BLOCK; data = data.subarray(BLOCK), index++) {
      offset = xor(offset, bytesOf(steps.slice(zeros(index) * WORDS, (zeros(index) + 1) * WORDS)));
      sum = xor(sum, encipher.update(xor(data.subarray(0, BLOCK), offset)));
    }
    if (data.length === 0) return sum;
    return xor(sum, encipher.update(xor(padded(data), xor(offset, star))));
  };

  return (nonce, data) => {
    const offset = wordsOf(firstOffset(nonce, (block) => encipher.update(block)));
    const sum = new Int32Array(WORDS);
    let index = 0;
    let rest: Buffer = Buffer.alloc(0);

    const whole = (input: Buffer): Buffer => {
      const words = wordsOf(input);
      const offsets = new Int32Array(words.length);
      let [a = 0, b = 0, c = 0, d = 0] = offset;
      for (let at = 0; at < words.length; at += WORDS) {
        const step = zeros(++index) * WORDS;
        words[at] = (words[at] ?? 0) ^ (offsets[at] = a ^= steps[step] ?? 0);
        words[at + 1] = (words[at + 1] ?? 0) ^ (offsets[at + 1] = b ^= steps[step + 1] ?? 0);
        words[at + 2] = (words[at + 2] ?? 0) ^ (offsets[at + 2] = c ^= steps[step + 2] ?? 0);
        words[at + 3] = (words[at + 3] ?? 0) ^ (offsets[at + 3] = d ^= steps[step + 3] ?? 0);
      }
      offset.set([a, b, c, d]);
      const plain = wordsOf(decipher.update(bytesOf(words)));
      [a = 0, b = 0, c = 0, d = 0] = sum;
      for (let at = 0; at < plain.length; at += WORDS) {
        a ^= plain[at] = (plain[at] ?? 0) ^ (offsets[at] ?? 0);
        b ^= plain[at + 1] = (plain[at + 1] ?? 0) ^ (offsets[at + 1] ?? 0);
        c ^= plain[at + 2] = (plain[at + 2] ?? 0) ^ (offsets[at + 2] ?? 0);
        d ^= plain[at + 3] = (plain[at + 3] ?? 0) ^ (offsets[at + 3] ?? 0);
      }
      sum.set([a, b, c, d]);
      return bytesOf(plain);
    };

    return {
      update: (input) => {
        const all = rest.length === 0 ? input : Buffer.concat([rest, input]);
        const end = all.length - (all.length % BLOCK);
        rest = all.subarray(end);
        return whole(all.subarray(0, end));
      },
      end: (tag) => {
        let last: Buffer = Buffer.alloc(0);
        let check = bytesOf(sum);
        let at = bytesOf(offset);
        if (rest.length > 0) {
          at = xor(at, star);
          last = xor(rest, encipher.update(at));
          check = xor(check, padded(last));
        }
        const own = encipher.update(xor(xor(check, at), dollar));
        return timingSafeEqual(tag, xor(own, associated(data))) ? last : undefined;
      },
    };
  };
}

/** RFC 7253 section 4.2, for a tag of 128 bits. */
function firstOffset(nonce: Buffer, encipher: (block: Buffer) => Buffer): Buffer {
  const block = Buffer.alloc(BLOCK);
  nonce.copy(block, BLOCK - nonce.length);
  block[BLOCK - nonce.length - 1] = (block[BLOCK - nonce.length - 1] ?? 0) | 1;
  const bottom = block.readUInt8(BLOCK - 1) & 63;
  block[BLOCK - 1] = block.readUInt8(BLOCK - 1) & 0xc0;
  const top = encipher(block);
  const stretched = Buffer.concat([top, xor(top.subarray(0, 8), top.subarray(1, 9))]);
  const [bytes, bits] = [bottom >> 3, bottom & 7];
  return Buffer.from(
    Array.from({ length: BLOCK }, (_, i) => stretched.readUInt16BE(bytes + i) >> (8 - bits)),
  );
}

function padded(data: Uint8Array): Buffer {
  const block = Buffer.alloc(BLOCK);
  block.set(data);
  block[data.length] = 0x80;
  return block;
}

/** Counts the trailing zero bits of a block's index. */
function zeros(index: number): number {
  // Past 2^32 blocks the lower half may be zero.
  const low = index | 0;
  return low === 0 ? 32 + zeros(index / 2 ** 32) : 31 - Math.clz32(low & -low);
}

/** Copies the bytes, because a typed array of words must be aligned. */
function wordsOf(bytes: Uint8Array): Int32Array {
  const words = new Int32Array(bytes.length / 4);
  bytesOf(words).set(bytes);
  return words;
}

function bytesOf({ buffer, byteOffset, byteLength }: Int32Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
