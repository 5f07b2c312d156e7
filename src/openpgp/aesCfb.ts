import { createCipheriv, type Cipheriv } from 'node:crypto';

const BLOCK_BYTES = 16;

/**
 * Decrypts AES in CFB mode in half the time of `createDecipheriv`, which saves over a CPU second for each GiB that is
 * verified or restored. The key stream is the encryption of the encrypted blocks. OpenSSL computes it block by block,
 * but in ECB mode the processor works on several blocks at once.
 */
export class AesCfbDecipher {
  readonly #blockCipher: Cipheriv;
  /** Begins with the last complete encrypted block, and the bytes that have followed it. */
  #input = Buffer.alloc(2 * BLOCK_BYTES);
  /** How many bytes have followed that block. They were already returned. */
  #begunBytes = 0;

  /** The block before the first one consists of zeros, as in OpenPGP. */
  constructor(key: Uint8Array) {
    this.#blockCipher = createCipheriv(`aes-${key.length * 8}-ecb`, key, null);
  }

  update(encrypted: Uint8Array): Buffer {
    const start = this.#begunBytes;
    const end = start + encrypted.length;
    const blocksBytes = Math.ceil(end / BLOCK_BYTES) * BLOCK_BYTES;
    const input = this.#withRoom(BLOCK_BYTES + blocksBytes);
    input.set(encrypted, BLOCK_BYTES + start);
    const plain = this.#blockCipher.update(input.subarray(0, blocksBytes));
    xorInto(plain, input.subarray(BLOCK_BYTES));
    this.#begunBytes = end % BLOCK_BYTES;
    input.copyWithin(0, end - this.#begunBytes, BLOCK_BYTES + end);
    return plain.subarray(start, end);
  }

  #withRoom(bytes: number): Buffer {
    if (this.#input.length < bytes) {
      const larger = Buffer.alloc(bytes);
      this.#input.copy(larger, 0, 0, 2 * BLOCK_BYTES);
      this.#input = larger;
    }
    return this.#input;
  }
}

/** Both buffers must begin at a multiple of eight bytes. */
function xorInto(target: Buffer, source: Buffer): void {
  const count = target.length / 8;
  const targetWords = new BigInt64Array(target.buffer, target.byteOffset, count);
  const sourceWords = new BigInt64Array(source.buffer, source.byteOffset, count);
  for (let at = 0; at < count; at++)
    targetWords[at] = (targetWords[at] ?? 0n) ^ (sourceWords[at] ?? 0n);
}
