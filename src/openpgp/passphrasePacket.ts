import { createCipheriv, randomBytes, createHash } from 'node:crypto';
import { OCB, OCB_NONCE_BYTES } from './aeadPacket';
import {
  AES256,
  cfbDecipher,
  cipherOf,
  keyFitsCipher,
  isAes,
  isSupportedCipher,
  unsupportedCipherError,
} from './ciphers';
import { hasNodeOcb, openOcb } from './ocbWithNode';
import { Tag, writePacket } from './packets';
import type { SessionKey } from './protectedData';
import { openpgpErrors } from './errors';

/*
 * The packet that encrypts a session key with a passphrase, version 4 (RFC 4880 section 5.3). It is implemented here
 * because openpgp.js allocates all bytes that it hashes for the passphrase: 65 MB for each backup.
 */

const VERSION = 4;
const ITERATED = 3;
const ARGON2 = 4;

/** The key for a new packet. */
export interface NewKey {
  s2k: S2k;
  key: Buffer;
}

/** @param count coded */
export function newS2k(count: number): S2k {
  return { hash: SHA256, salt: randomBytes(8), count: decodeS2kCount(count) };
}

/**
 * @param sessionKey of AES-256
 * @param count coded, RFC 4880 section 3.7.1.3
 * @param prepared derived from this passphrase with this count, and not used before
 */
export function writePassphrasePacket(
  sessionKey: Uint8Array,
  passphrase: string,
  count: number,
  prepared?: NewKey,
) {
  const s2k = prepared?.s2k ?? newS2k(count);
  const key = deriveKey(s2k, passphrase, 32, prepared?.key);
  const cipher = createCipheriv('aes-256-cfb', key, Buffer.alloc(16));
  const encryptedKey = cipher.update(Buffer.concat([Uint8Array.of(AES256), sessionKey]));
  const head = Uint8Array.of(VERSION, AES256, ITERATED, SHA256, ...s2k.salt, count);
  return writePacket(Tag.passphraseSession, Buffer.concat([head, encryptedKey, cipher.final()]));
}

/**
 * Decrypts a session key with a passphrase. If the packet contains no key, the derived key is used, so a wrong
 * passphrase is only detected when the data is decrypted.
 *
 * @param body of a packet that {@link writePassphrasePacket} or another program wrote
 * @returns undefined if the passphrase is wrong
 * @throws `openpgp.unsupported`
 */
export async function sessionKeyFromPassphrase(
  body: Buffer,
  passphrase: string,
): Promise<SessionKey | undefined> {
  if (body[0] !== VERSION) return sessionKeyFromAeadPacket(body, passphrase);
  const cipher = body.readUInt8(1);
  const found = readS2k(body.subarray(2));
  if (found === undefined) throw unknownHashError();
  const { keyBytes } = cipherOf(cipher);
  const key = deriveKey(found.s2k, passphrase, keyBytes);
  const encryptedKey = body.subarray(2 + found.length);
  if (encryptedKey.length === 0) return { cipher, data: key };
  const decryptedKey = cfbDecipher(cipher, key).decipher.update(encryptedKey);
  const session = { cipher: decryptedKey.readUInt8(0), data: decryptedKey.subarray(1) };
  // A wrong passphrase may produce something that looks like a key of some cipher.
  const likely = session.cipher === cipher || isSupportedCipher(session.cipher);
  return likely && keyFitsCipher(session.cipher, session.data) ? session : undefined;
}

/** Versions 5 (gpg 2.4) and 6 (RFC 9580). All but gpg's default is left to openpgp.js, which supports Argon2. */
async function sessionKeyFromAeadPacket(
  body: Buffer,
  passphrase: string,
): Promise<SessionKey | undefined> {
  const cipher = body.readUInt8(body[0] === 5 ? 1 : 2);
  if (!isAes(cipher)) throw unsupportedCipherError(cipher);
  const found = body[0] === 5 && body[2] === OCB && hasNodeOcb() && readS2k(body.subarray(3));
  if (found) {
    const rest = body.subarray(3 + found.length);
    const plain = openOcb(
      deriveKey(found.s2k, passphrase, cipherOf(cipher).keyBytes),
      rest.subarray(0, OCB_NONCE_BYTES),
      Buffer.of(0xc0 | Tag.passphraseSession, ...body.subarray(0, 3)),
      rest.subarray(OCB_NONCE_BYTES),
    );
    return plain && { cipher, data: Buffer.concat(plain) };
  }
  assertArgon2WithinLimits(body.subarray(body[0] === 5 ? 3 : 5));
  const { SymEncryptedSessionKeyPacket } = await import('openpgp');
  // The library's types omit these members.
  const packet = new SymEncryptedSessionKeyPacket() as unknown as {
    read(bytes: Uint8Array): void;
    decrypt(passphrase: string): Promise<void>;
    sessionKey: Uint8Array;
  };
  try {
    packet.read(new Uint8Array(body));
  } catch {
    throw unknownHashError();
  }
  try {
    await packet.decrypt(passphrase);
  } catch {
    return undefined;
  }
  return { cipher, data: packet.sessionKey };
}

/** The file sets the cost of Argon2. RFC 9580 section 3.7.1.4 recommends at most one pass over 2 GiB. */
function assertArgon2WithinLimits(s2k: Buffer): void {
  const [passes = 0, , exponent = 0] = s2k.subarray(17);
  const gibibytes = 2 ** (exponent - 20);
  if (s2k[0] !== ARGON2 || (gibibytes <= 2 && passes * gibibytes <= 16)) return;
  throw openpgpErrors.unsupported({
    message: `The passphrase of the backup is hashed with ${passes} passes over ${gibibytes} GiB of memory. The limit is 8 passes over 2 GiB.`,
  });
}

/** How a passphrase becomes a key, RFC 4880 section 3.7. */
export interface S2k {
  /** Number of the hash, RFC 4880 section 9.4. */
  hash: number;
  salt: Uint8Array;
  /** The number of bytes to hash. The salt and the passphrase are hashed at least once. */
  count: number;
}

const hashes: ReadonlyMap<number, string> = new Map([
  [1, 'md5'],
  [2, 'sha1'],
  [3, 'ripemd160'],
  [8, 'sha256'],
  [9, 'sha384'],
  [10, 'sha512'],
  [11, 'sha224'],
]);

const SHA256 = 8;
const HASH_BLOCK_BYTES = 64 * 1024;

/**
 * Reads the S2K specifier at the start of the bytes.
 *
 * @returns the specifier and its length; undefined for an unknown type
 */
function readS2k(bytes: Buffer): { s2k: S2k; length: number } | undefined {
  const [kind, hash = 0] = bytes;
  const length = kind === 0 ? 2 : kind === 1 ? 10 : kind === 3 ? 11 : 0;
  if (length === 0 || bytes.length < length) return undefined;
  const count = kind === 3 ? decodeS2kCount(bytes.readUInt8(10)) : 0;
  return { s2k: { hash, salt: bytes.subarray(2, Math.min(length, 10)), count }, length };
}

/** Decodes the one-octet count into a number of bytes. */
function decodeS2kCount(coded: number): number {
  return (16 + (coded & 15)) * 2 ** ((coded >> 4) + 6);
}

/** The last keys that were derived. A backup and its notes need the same one, and each derivation takes 120 ms. */
const derivedKeys = new Map<string, Buffer>();
const MAX_DERIVED_KEYS = 4;

function deriveKey(s2k: S2k, passphrase: string, length: number, known?: Buffer): Buffer {
  const id = JSON.stringify([s2k.hash, [...s2k.salt], s2k.count, passphrase, length]);
  const key = known ?? derivedKeys.get(id) ?? hashPassphrase(s2k, passphrase, length);
  derivedKeys.set(id, key);
  for (const old of [...derivedKeys.keys()].slice(0, -MAX_DERIVED_KEYS)) derivedKeys.delete(old);
  return key;
}

/**
 * Hashes the salt and the passphrase repeatedly, up to 65 MB, in little memory.
 *
 * @throws `openpgp.unsupported`
 */
function hashPassphrase(s2k: S2k, passphrase: string, length: number): Buffer {
  const algorithm = hashes.get(s2k.hash);
  if (algorithm === undefined) throw unknownHashError();
  const { block, bytes } = hashedInput(s2k, passphrase);
  const key: Buffer[] = [];
  for (let made = 0; made < length;) {
    // A key longer than the hash uses more hashes, each prefixed with one more zero byte.
    const digest = createHash(algorithm).update(Buffer.alloc(key.length));
    for (let left = bytes; left > 0; left -= block.length) digest.update(block.subarray(0, left));
    const part = digest.digest();
    key.push(part);
    made += part.length;
  }
  return Buffer.concat(key).subarray(0, length);
}

/** Returns what is hashed: `block`, repeated up to `bytes` bytes. */
export function hashedInput({ salt, count }: S2k, passphrase: string) {
  const once = Buffer.concat([salt, Buffer.from(passphrase, 'utf8')]);
  const bytes = Math.max(once.length, count);
  const block = Buffer.alloc(
    once.length * Math.max(1, Math.floor(HASH_BLOCK_BYTES / once.length)),
    once,
  );
  return { block, bytes };
}

function unknownHashError() {
  return openpgpErrors.unsupported({
    message: 'The backup is encrypted with a passphrase that is hashed by an unknown method.',
  });
}
