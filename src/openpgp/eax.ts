import { createCipheriv, createDecipheriv, timingSafeEqual } from 'node:crypto';
import type { ChunkDecryptorFactory } from './ciphers';
import { cipherOf } from './ciphers';
import { doubleBlock, xor } from './ocb';

const BLOCK_BYTES = 16;

/**
 * Decrypts EAX, the default of openpgp.js 4 and 5: counter mode, with CMAC (RFC 4493) over the nonce, the associated
 * data and the ciphertext.
 */
export function eaxDecryptors(algorithm: number, key: Uint8Array): ChunkDecryptorFactory {
  const mac = cmac(cipherOf(algorithm, 'cbc').node, key);
  const counter = cipherOf(algorithm, 'ctr').node;
  return (nonce, data) => {
    const start = mac(0).end(nonce);
    const associated = mac(1).end(data);
    const decipher = createDecipheriv(counter, key, start);
    const encrypted = mac(2);
    return {
      update: (bytes) => {
        encrypted.update(bytes);
        return decipher.update(bytes);
      },
      end: (tag) => {
        const expectedTag = xor(xor(start, associated), encrypted.end(Buffer.alloc(0)));
        return timingSafeEqual(tag, expectedTag) ? decipher.final() : undefined;
      },
    };
  };
}

/** Computes the CMAC of a block that contains a number, followed by the data. */
function cmac(cbc: string, key: Uint8Array) {
  const zero = Buffer.alloc(BLOCK_BYTES);
  const subkey = doubleBlock(createCipheriv(cbc, key, zero).update(zero));
  return (kind: number) => {
    const cipher = createCipheriv(cbc, key, zero).setAutoPadding(false);
    // The last block is treated differently, so one block is held back until the end.
    let pending = Buffer.alloc(BLOCK_BYTES);
    pending[BLOCK_BYTES - 1] = kind;
    const update = (bytes: Buffer): void => {
      if (bytes.length === 0) return;
      const all = Buffer.concat([pending, bytes]);
      const end = Math.floor((all.length - 1) / BLOCK_BYTES) * BLOCK_BYTES;
      cipher.update(all.subarray(0, end));
      pending = Buffer.from(all.subarray(end));
    };
    return {
      update,
      end: (bytes: Buffer): Buffer => {
        update(bytes);
        if (pending.length === BLOCK_BYTES) return cipher.update(xor(pending, subkey));
        const last = Buffer.alloc(BLOCK_BYTES);
        pending.copy(last);
        last[pending.length] = 0x80;
        return cipher.update(xor(last, doubleBlock(subkey)));
      },
    };
  };
}
