import type { Key, PublicKey } from 'openpgp';
import { messageOf, toErrorInfo } from '../core/errors';
import type { EncryptionRequest, EncryptionWarning, KeySource } from '../core/ports';
import { openpgpErrors } from './errors';
import { hexKeyId, readKeys, type NamedKey } from './keyFiles';

/** A public key as it is shown to the user. */
export interface PublicKeyInfo {
  /** 16 hex digits of the primary key, as gpg prints them. */
  keyId: string;
  userIds: string[];
  /** When the key can no longer encrypt. Undefined if it never expires. */
  expires: Date | undefined;
}

/** A public key that backups are to be encrypted for. */
interface Recipient {
  key: PublicKey;
  name: string;
  expires: Date | undefined;
  /** Why it can't be used now. */
  invalid?: string;
  /**
   * The (sub)key that the message will name, as 16 hex digits, and a time at which it is valid. Absent if the key is
   * revoked.
   */
  usable?: { keyId: string; at: Date };
}

type KeyRequest = Extract<EncryptionRequest, { kind: 'openpgp' }>;

const WARN_BEFORE_DAYS = 30;
const DAY_MS = 86_400_000;
/** Algorithms of RFC 9580 that gpg does not support: X25519 and X448 in their new formats. */
const NEW_ALGORITHMS: readonly number[] = [25, 26];

/**
 * Lists the keys of a text or a file.
 *
 * @throws `openpgp.badKey` if there is no key, or a private one
 */
export async function readPublicKeys(source: KeySource): Promise<PublicKeyInfo[]> {
  const keys = await publicKeys(source);
  return Promise.all(
    keys.map(async ({ key }) => ({
      keyId: hexKeyId(key),
      userIds: key.getUserIDs(),
      expires: await expiryOf(key),
    })),
  );
}

/**
 * Encrypts a session key for all valid recipients. Expired keys are skipped, because their owner may have left.
 *
 * @throws `openpgp.badKey`, `openpgp.keyExpired` if no key is valid
 */
export async function encryptSessionKeyForRecipients(
  data: Uint8Array,
  request: KeyRequest,
  now: Date,
) {
  const all = await readRecipients(request, now);
  const valid = all.filter(({ invalid }) => invalid === undefined);
  const chosen = valid.length === 0 && request.evenExpired === true ? all : valid;
  const to = chosen.flatMap(({ key, usable }) => (usable === undefined ? [] : { key, ...usable }));
  if (to.length === 0) throw noValidKeyError(all);
  const { encryptSessionKey } = await import('openpgp');
  const packets = to.map(({ key, at }) =>
    encryptSessionKey({
      data,
      algorithm: 'aes256',
      format: 'binary',
      date: at,
      // Otherwise the session key would be for data that gpg 2.2 can't read.
      config: { aeadProtect: false },
      encryptionKeys: key,
    }),
  );
  return {
    packets: Buffer.concat(await Promise.all(packets)),
    keyIds: to.map(({ keyId }) => keyId),
  };
}

/** Returns warnings about the keys, before their problems block a backup. */
export async function keyWarnings(request: KeyRequest, now: Date): Promise<EncryptionWarning[]> {
  let all: Recipient[];
  try {
    all = await readRecipients(request, now);
  } catch (error) {
    const { code, message, next } = toErrorInfo(error);
    return [{ code, message, next }];
  }
  const valid = all.filter(({ invalid }) => invalid === undefined);
  return all.flatMap((recipient) => [
    ...validityWarning(recipient, valid, now, request.evenExpired === true),
    ...(isNewFormat(recipient.key) ? [gpgIncompatibleWarning(recipient)] : []),
  ]);
}

function validityWarning(
  recipient: Recipient,
  valid: readonly Recipient[],
  now: Date,
  evenExpired: boolean,
): EncryptionWarning[] {
  const { name, expires, invalid } = recipient;
  const extend = 'Extend it (gpg --quick-set-expire) and export it again, or use another one.';
  if (invalid !== undefined) {
    const none =
      evenExpired && recipient.usable !== undefined
        ? 'No other key is valid, so this backup is still encrypted for this key. Its private key opens the backup.'
        : 'No backups can be made until there is a valid key.';
    const effect =
      valid.length === 0
        ? none
        : "New backups are encrypted only for the other keys. This key can't open them.";
    const message = `The key ${name} ${invalid}.`;
    return [{ code: 'openpgp.keyExpired', message, next: `${effect} ${extend}` }];
  }
  const remainingMs = expires === undefined ? Infinity : expires.getTime() - now.getTime();
  if (expires === undefined || remainingMs > WARN_BEFORE_DAYS * DAY_MS) return [];
  const hasLongerValidKey = valid.some((other) => (other.expires ?? Infinity) > expires);
  const effect = hasLongerValidKey
    ? 'After that, backups are encrypted only for the other keys.'
    : 'After that, no backups can be made.';
  const message = `The key ${name} expires on ${isoDayOf(expires)}.`;
  return [{ code: 'openpgp.keyExpires', message, next: `${effect} ${extend}` }];
}

function gpgIncompatibleWarning({ name }: Recipient): EncryptionWarning {
  return {
    code: 'openpgp.notForGpg',
    message: `gpg can't use the key ${name}, because it has the new format of RFC 9580.`,
    next: 'You can open backups for this key with Cluster Backup and Sequoia (sq). To open them with gpg too, use a key made by gpg.',
  };
}

function isNewFormat(key: Key): boolean {
  return [key, ...key.subkeys].some(
    ({ keyPacket: { version, algorithm } }) => version > 4 || NEW_ALGORITHMS.includes(algorithm),
  );
}

async function readRecipients(
  { publicKeys: sources }: KeyRequest,
  now: Date,
): Promise<Recipient[]> {
  const keys = (await Promise.all(sources.map(publicKeys))).flat();
  if (keys.length === 0) throw openpgpErrors.badKey({ message: 'No public key was given.' });
  return Promise.all(keys.map((key) => toRecipient(key, now)));
}

async function publicKeys(source: KeySource): Promise<NamedKey[]> {
  const keys = await readKeys(source, openpgpErrors.badKey);
  for (const { key, name } of keys) {
    if (!key.isPrivate()) continue;
    throw openpgpErrors.badKey({
      message: `The key ${name} is a private key. Use only its public key here.`,
    });
  }
  return keys;
}

async function toRecipient({ key, name }: NamedKey, now: Date): Promise<Recipient> {
  const expires = await expiryOf(key);
  const base = { key: key.toPublic(), name, expires };
  const valid = await key.getEncryptionKey(undefined, now).catch(() => undefined);
  if (valid !== undefined) return { ...base, usable: { keyId: hexKeyId(valid), at: now } };
  let encryptionKey;
  try {
    encryptionKey = await key.getEncryptionKey(undefined, null);
  } catch (cause) {
    if (cause instanceof Error && /revoked/.test(cause.message)) {
      return { ...base, invalid: 'was revoked' };
    }
    throw cannotEncryptError(key, name, cause);
  }
  const expired = expires !== undefined && expires <= now;
  const begins = encryptionKey.getCreationTime();
  return {
    ...base,
    invalid: expired
      ? `expired on ${isoDayOf(expires)}`
      : `is not valid before ${isoDayOf(begins)}`,
    usable: {
      keyId: hexKeyId(encryptionKey),
      at: expired ? new Date(expires.getTime() - 1000) : begins,
    },
  };
}

function cannotEncryptError(key: Key, name: string, cause: unknown) {
  const curve = [key, ...key.subkeys]
    .map((one) => one.getAlgorithmInfo().curve ?? '')
    .find((one) => one === 'secp256k1');
  if (curve !== undefined) {
    return openpgpErrors.badKey({
      message: `The key ${name} uses the curve ${curve}, which is not supported for encryption.`,
      next: 'Use an RSA or Curve25519 key. To create one, run gpg --quick-generate-key.',
      cause,
    });
  }
  return openpgpErrors.badKey({
    message: `The key ${name} can't encrypt: ${messageOf(cause)}.`,
    cause,
  });
}

function noValidKeyError(all: readonly Recipient[]) {
  const reasons = all.map(({ name, invalid = '' }) => `The key ${name} ${invalid}.`).join(' ');
  return openpgpErrors.keyExpired({ message: reasons });
}

/** Returns when the key can no longer encrypt: when the primary key or the last encryption subkey expires. */
async function expiryOf(key: Key): Promise<Date | undefined> {
  const primaryExpiry = timestampOf(await key.getExpirationTime().catch(() => null));
  const subkeys = await Promise.all(
    key.subkeys.map(async (subkey) => {
      const encrypts = await key.getEncryptionKey(subkey.getKeyID(), null).catch(() => undefined);
      return encrypts === undefined ? [] : [timestampOf(await subkey.getExpirationTime())];
    }),
  );
  const time = Math.min(
    primaryExpiry,
    subkeys.length === 0 ? Infinity : Math.max(...subkeys.flat()),
  );
  return Number.isFinite(time) ? new Date(time) : undefined;
}

function timestampOf(time: Date | number | null): number {
  return time instanceof Date ? time.getTime() : Infinity;
}

function isoDayOf(date: Date): string {
  return date.toISOString().slice(0, 10);
}
