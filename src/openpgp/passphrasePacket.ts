import { createCipheriv, randomBytes } from 'node:crypto';
import {
  AES256,
  cfbDecipher,
  cipherOf,
  fits,
  isAes,
  isReadable,
  unreadableCipher,
} from './ciphers';
import { Tag, writePacket } from './packets';
import type { SessionKey } from './protectedData';
import { countOf, deriveKey, readS2k, SHA256, unknownHash } from './s2k';
import { openpgpErrors } from './errors';

/*
 * The packet that opens a session key with a passphrase, version 4 (RFC 4880 section 5.3). Our own, as openpgp.js lays
 * all bytes out that it hashes for the passphrase: 65 MB, for each backup.
 */

const VERSION = 4;
const ITERATED = 3;
const ARGON2 = 4;

/**
 * @param sessionKey of AES-256
 * @param count coded, RFC 4880 section 3.7.1.3
 */
export function passphrasePacket(sessionKey: Uint8Array, passphrase: string, count: number) {
  const salt = randomBytes(8);
  const key = deriveKey({ hash: SHA256, salt, count: countOf(count) }, passphrase, 32);
  const cipher = createCipheriv('aes-256-cfb', key, Buffer.alloc(16));
  const sealed = cipher.update(Buffer.concat([Uint8Array.of(AES256), sessionKey]));
  const head = Uint8Array.of(VERSION, AES256, ITERATED, SHA256, ...salt, count);
  return writePacket(Tag.passphraseSession, Buffer.concat([head, sealed, cipher.final()]));
}

/**
 * The session key that a passphrase gives. A wrong one may give one too, where the packet holds none and the
 * passphrase's own key is used: the data tells.
 *
 * @param body of a packet that {@link passphrasePacket} or another program wrote
 * @returns undefined when the passphrase is wrong
 * @throws `openpgp.unsupported`
 */
export async function byPassphrase(
  body: Buffer,
  passphrase: string,
): Promise<SessionKey | undefined> {
  if (body[0] !== VERSION) return byAuthenticated(body, passphrase);
  const cipher = body.readUInt8(1);
  const found = readS2k(body.subarray(2));
  if (found === undefined) throw unknownHash();
  const { keyBytes } = cipherOf(cipher, 'cfb');
  const key = deriveKey(found.s2k, passphrase, keyBytes);
  const sealed = body.subarray(2 + found.length);
  if (sealed.length === 0) return { cipher, data: key };
  const opened = cfbDecipher(cipher, key).decipher.update(sealed);
  const session = { cipher: opened.readUInt8(0), data: opened.subarray(1) };
  // What a wrong passphrase gives may look like a key of some cipher.
  const likely = session.cipher === cipher || isReadable(session.cipher);
  return likely && fits(session.cipher, session.data) ? session : undefined;
}

/** Versions 5 and 6, of gpg 2.4 and RFC 9580: by openpgp.js, which knows Argon2. */
async function byAuthenticated(body: Buffer, passphrase: string): Promise<SessionKey | undefined> {
  const cipher = body.readUInt8(body[0] === 5 ? 1 : 2);
  if (!isAes(cipher)) throw unreadableCipher(cipher);
  assertAffordable(body.subarray(body[0] === 5 ? 3 : 5));
  const { SymEncryptedSessionKeyPacket } = await import('openpgp');
  // Its types hide what it holds.
  const packet = new SymEncryptedSessionKeyPacket() as unknown as {
    read(bytes: Uint8Array): void;
    decrypt(passphrase: string): Promise<void>;
    sessionKey: Uint8Array;
  };
  try {
    packet.read(new Uint8Array(body));
  } catch {
    throw unknownHash();
  }
  try {
    await packet.decrypt(passphrase);
  } catch {
    return undefined;
  }
  return { cipher, data: packet.sessionKey };
}

/** A file chooses the cost of Argon2. RFC 9580 section 3.7.1.4 recommends one pass over 2 GiB at most. */
function assertAffordable(s2k: Buffer): void {
  const [passes = 0, , exponent = 0] = s2k.subarray(17);
  const gibibytes = 2 ** (exponent - 20);
  if (s2k[0] !== ARGON2 || (gibibytes <= 2 && passes * gibibytes <= 16)) return;
  throw openpgpErrors.unsupported({
    message: `The passphrase of the backup is hashed with ${passes} passes over ${gibibytes} GiB of memory. The limit is 8 passes over 2 GiB.`,
  });
}
