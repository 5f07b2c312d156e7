import { createDecipheriv, getCiphers } from 'node:crypto';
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

type Mode = 'cfb' | 'ecb' | 'cbc' | 'ctr' | 'gcm';

/** Returns Node's name for the cipher, if this runtime has it. Desktop VS Code has AES and little else. */
function nodeName(cipher: Cipher | undefined, mode: Mode): string | undefined {
  const name = cipher?.node === undefined ? undefined : `${cipher.node}-${mode}`;
  return name !== undefined && getCiphers().includes(name) ? name : undefined;
}

/**
 * Looks up a cipher by its number.
 *
 * @throws `openpgp.unsupported` if this runtime does not have it
 */
export function cipherOf(algorithm: number, mode: Mode) {
  const cipher = ciphers.get(algorithm);
  const node = nodeName(cipher, mode);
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
  return nodeName(ciphers.get(algorithm), 'cfb') !== undefined;
}

/** Whether a key of this length can belong to the cipher. */
export function keyFitsCipher(algorithm: number, key: Uint8Array): boolean {
  return ciphers.get(algorithm)?.keyBytes === key.length;
}

/** @throws `openpgp.unsupported` */
export function cfbDecipher(algorithm: number, key: Uint8Array) {
  const { node, blockBytes } = cipherOf(algorithm, 'cfb');
  return { blockBytes, decipher: createDecipheriv(node, key, Buffer.alloc(blockBytes)) };
}

/*
 * Newer programs write two AEAD formats, which we only read because gpg 2.2 can't: the AEAD packet of gpg 2.4 (tag 20,
 * draft-ietf-openpgp-rfc4880bis section 5.16) and version 2 of the protected packet (RFC 9580 section 5.13.2). Both
 * contain chunks with a tag after each, and a final tag over the total length.
 */

/** Decrypts one chunk. Its bytes are returned before its tag is verified. */
export interface ChunkDecryptor {
  update(bytes: Buffer): Buffer;
  /** Returns the last bytes, or undefined if the tag is wrong. */
  end(tag: Buffer): Buffer | undefined;
}

/** Creates the decryptors for one key. Each chunk has its own nonce and associated data. */
export type ChunkDecryptorFactory = (nonce: Buffer, associated: Buffer) => ChunkDecryptor;
