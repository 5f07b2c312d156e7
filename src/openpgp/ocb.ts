import { createCipheriv, createDecipheriv, timingSafeEqual } from 'node:crypto';
import { cipherOf } from './ciphers';
import type { ChunkDecryptorFactory } from './ciphers';

/*
 * OCB decryption (RFC 7253). It is implemented here because desktop VS Code has no OCB, and openpgp.js sets up its
 * cipher for every 16 bytes. All blocks of a chunk go through the cipher at once, which makes it as fast as Node's own.
 */

const BLOCK_BYTES = 16;
/** Words of 32 bits in a block. */
const WORDS_PER_BLOCK = 4;

/** Doubles a block in the finite field of OCB and CMAC. */
export function doubleBlock(block: Uint8Array): Buffer {
  const doubled = Buffer.alloc(BLOCK_BYTES);
  block.forEach((byte, i) => {
    doubled[i] = ((byte << 1) & 0xff) | ((block[i + 1] ?? 0) >> 7);
  });
  if (((block[0] ?? 0) & 0x80) !== 0)
    doubled[BLOCK_BYTES - 1] = (doubled[BLOCK_BYTES - 1] ?? 0) ^ 0x87;
  return doubled;
}

export function xor(a: Uint8Array, b: Uint8Array): Buffer {
  return Buffer.from(a.map((byte, i) => byte ^ (b[i] ?? 0)));
}

/** Precomputes the values that depend only on the key, and returns a factory of chunk decryptors. */
export function ocbDecryptors(algorithm: number, key: Uint8Array): ChunkDecryptorFactory {
  const { node } = cipherOf(algorithm, 'ecb');
  const encipher = createCipheriv(node, key, null).setAutoPadding(false);
  const decipher = createDecipheriv(node, key, null).setAutoPadding(false);
  const star = encipher.update(Buffer.alloc(BLOCK_BYTES));
  const dollar = doubleBlock(star);
  /** L_0, L_1, … as words. 48 of them are enough for any length. */
  const steps = new Int32Array(48 * WORDS_PER_BLOCK);
  for (let i = 0, step = doubleBlock(dollar); i < 48; i++, step = doubleBlock(step)) {
    steps.set(toWords(step), i * WORDS_PER_BLOCK);
  }
  const hashAssociatedData = (data: Buffer): Buffer => {
    let offset: Buffer = Buffer.alloc(BLOCK_BYTES);
    let sum: Buffer = Buffer.alloc(BLOCK_BYTES);
    let index = 1;
    for (; data.length >= BLOCK_BYTES; data = data.subarray(BLOCK_BYTES), index++) {
      offset = xor(
        offset,
        toBytes(
          steps.slice(
            trailingZeros(index) * WORDS_PER_BLOCK,
            (trailingZeros(index) + 1) * WORDS_PER_BLOCK,
          ),
        ),
      );
      sum = xor(sum, encipher.update(xor(data.subarray(0, BLOCK_BYTES), offset)));
    }
    if (data.length === 0) return sum;
    return xor(sum, encipher.update(xor(padBlock(data), xor(offset, star))));
  };

  return (nonce, data) => {
    const offset = toWords(firstOffset(nonce, (block) => encipher.update(block)));
    const sum = new Int32Array(WORDS_PER_BLOCK);
    let index = 0;
    let rest: Buffer = Buffer.alloc(0);

    const decryptBlocks = (input: Buffer): Buffer => {
      const words = toWords(input);
      const offsets = new Int32Array(words.length);
      let [a = 0, b = 0, c = 0, d = 0] = offset;
      for (let at = 0; at < words.length; at += WORDS_PER_BLOCK) {
        const step = trailingZeros(++index) * WORDS_PER_BLOCK;
        words[at] = (words[at] ?? 0) ^ (offsets[at] = a ^= steps[step] ?? 0);
        words[at + 1] = (words[at + 1] ?? 0) ^ (offsets[at + 1] = b ^= steps[step + 1] ?? 0);
        words[at + 2] = (words[at + 2] ?? 0) ^ (offsets[at + 2] = c ^= steps[step + 2] ?? 0);
        words[at + 3] = (words[at + 3] ?? 0) ^ (offsets[at + 3] = d ^= steps[step + 3] ?? 0);
      }
      offset.set([a, b, c, d]);
      const plain = toWords(decipher.update(toBytes(words)));
      [a = 0, b = 0, c = 0, d = 0] = sum;
      for (let at = 0; at < plain.length; at += WORDS_PER_BLOCK) {
        a ^= plain[at] = (plain[at] ?? 0) ^ (offsets[at] ?? 0);
        b ^= plain[at + 1] = (plain[at + 1] ?? 0) ^ (offsets[at + 1] ?? 0);
        c ^= plain[at + 2] = (plain[at + 2] ?? 0) ^ (offsets[at + 2] ?? 0);
        d ^= plain[at + 3] = (plain[at + 3] ?? 0) ^ (offsets[at + 3] ?? 0);
      }
      sum.set([a, b, c, d]);
      return toBytes(plain);
    };

    return {
      update: (input) => {
        const all = rest.length === 0 ? input : Buffer.concat([rest, input]);
        const end = all.length - (all.length % BLOCK_BYTES);
        rest = all.subarray(end);
        return decryptBlocks(all.subarray(0, end));
      },
      end: (tag) => {
        let last: Buffer = Buffer.alloc(0);
        let check = toBytes(sum);
        let at = toBytes(offset);
        if (rest.length > 0) {
          at = xor(at, star);
          last = xor(rest, encipher.update(at));
          check = xor(check, padBlock(last));
        }
        const checksumTag = encipher.update(xor(xor(check, at), dollar));
        return timingSafeEqual(tag, xor(checksumTag, hashAssociatedData(data))) ? last : undefined;
      },
    };
  };
}

/** RFC 7253 section 4.2, for a tag of 128 bits. */
function firstOffset(nonce: Buffer, encipher: (block: Buffer) => Buffer): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  nonce.copy(block, BLOCK_BYTES - nonce.length);
  block[BLOCK_BYTES - nonce.length - 1] = (block[BLOCK_BYTES - nonce.length - 1] ?? 0) | 1;
  const bottom = block.readUInt8(BLOCK_BYTES - 1) & 63;
  block[BLOCK_BYTES - 1] = block.readUInt8(BLOCK_BYTES - 1) & 0xc0;
  const top = encipher(block);
  const stretched = Buffer.concat([top, xor(top.subarray(0, 8), top.subarray(1, 9))]);
  const [bytes, bits] = [bottom >> 3, bottom & 7];
  return Buffer.from(
    Array.from({ length: BLOCK_BYTES }, (_, i) => stretched.readUInt16BE(bytes + i) >> (8 - bits)),
  );
}

function padBlock(data: Uint8Array): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  block.set(data);
  block[data.length] = 0x80;
  return block;
}

/** Counts the trailing zero bits of a block's index. */
function trailingZeros(index: number): number {
  // Past 2^32 blocks the lower half may be zero.
  const low = index | 0;
  return low === 0 ? 32 + trailingZeros(index / 2 ** 32) : 31 - Math.clz32(low & -low);
}

/** Copies the bytes, because a typed array of words must be aligned. */
function toWords(bytes: Uint8Array): Int32Array {
  const words = new Int32Array(bytes.length / 4);
  toBytes(words).set(bytes);
  return words;
}

function toBytes({ buffer, byteOffset, byteLength }: Int32Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
