import { createDecipheriv, getCiphers } from 'node:crypto';
import { AesCfbDecipher } from './aesCfb';
import { openpgpErrors } from './errors';

interface Cipher {
  /** For messages. */
  name: string;
  keyBytes: number;
  blockBytes: 8 | 16;
  /** The prefix of Node's names for this cipher. Absent if Node has none. */
  node?: string;
}

/** Symmetric ciphers by their number in a message: RFC 9580 section 9.3, and RFC 5581 for Camellia. */
const ciphers: ReadonlyMap<number, Cipher> = new Map([
  [1, { name: 'IDEA', keyBytes: 16, blockBytes: 8 }],
  [2, { name: '3DES', keyBytes: 24, blockBytes: 8, node: 'des-ede3' }],
  [3, { name: 'CAST5', keyBytes: 16, blockBytes: 8, node: 'cast5' }],
  [4, { name: 'Blowfish', keyBytes: 16, blockBytes: 8, node: 'bf' }],
  [7, { name: 'AES-128', keyBytes: 16, blockBytes: 16, node: 'aes-128' }],
  [8, { name: 'AES-192', keyBytes: 24, blockBytes: 16, node: 'aes-192' }],
  [9, { name: 'AES-256', keyBytes: 32, blockBytes: 16, node: 'aes-256' }],
  [10, { name: 'Twofish', keyBytes: 32, blockBytes: 16 }],
  [11, { name: 'Camellia-128', keyBytes: 16, blockBytes: 16, node: 'camellia-128' }],
  [12, { name: 'Camellia-192', keyBytes: 24, blockBytes: 16, node: 'camellia-192' }],
  [13, { name: 'Camellia-256', keyBytes: 32, blockBytes: 16, node: 'camellia-256' }],
]);

export const AES256 = 9;

/** Returns Node's name for the cipher in CFB mode, if this runtime has it. Desktop VS Code has AES and little else. */
function nodeName(cipher: Cipher | undefined): string | undefined {
  const name = cipher?.node === undefined ? undefined : `${cipher.node}-cfb`;
  return name !== undefined && getCiphers().includes(name) ? name : undefined;
}

/**
 * Looks up a cipher by its number.
 *
 * @throws `openpgp.unsupported` if this runtime does not have it
 */
export function cipherOf(algorithm: number) {
  const cipher = ciphers.get(algorithm);
  const node = nodeName(cipher);
  if (cipher !== undefined && node !== undefined) return { ...cipher, node };
  throw unsupportedCipherError(algorithm);
}

export function unsupportedCipherError(algorithm: number) {
  const name = ciphers.get(algorithm)?.name ?? `an unknown cipher (${algorithm})`;
  return openpgpErrors.unsupported({
    message: `The backup is encrypted with ${name}, which is not supported.`,
  });
}

export function isAes(algorithm: number): boolean {
  return algorithm >= 7 && algorithm <= 9;
}

export function isSupportedCipher(algorithm: number): boolean {
  return nodeName(ciphers.get(algorithm)) !== undefined;
}

/** Whether a key of this length can belong to the cipher. */
export function keyFitsCipher(algorithm: number, key: Uint8Array): boolean {
  return ciphers.get(algorithm)?.keyBytes === key.length;
}

export type CfbDecipher = Pick<AesCfbDecipher, 'update'>;

/** @throws `openpgp.unsupported` */
export function cfbDecipher(algorithm: number, key: Uint8Array) {
  const { node, blockBytes } = cipherOf(algorithm);
  const decipher: CfbDecipher = isAes(algorithm)
    ? new AesCfbDecipher(key)
    : createDecipheriv(node, key, Buffer.alloc(blockBytes));
  return { blockBytes, decipher };
}
