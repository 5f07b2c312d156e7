import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import {
  type ErrorInfo,
  errorTable,
  fromErrorInfo,
  hasCode,
  isClusterBackupError,
  throwIfCancelled,
  toErrorInfo,
} from '../errors';
import type { Verification } from '../model/model';
import type {
  DecryptionSecrets,
  Encryptor,
  RunContext,
  SnapshotFormat,
  SnapshotReport,
} from '../ports';
import { defined } from '../util/defined';
import { VERSION } from '../version';
import { openPlain, type PlainSource, type StoredSource } from './storedSource';
import { isOtherFileCode, isUnsupportedFileCode } from '../backups/otherFiles';

/** A file has changed since it was written, or could never be restored. */
export const verifyErrors = errorTable('verify', {
  /** The file's SHA-256 is not the one in its manifest. */
  storedHash: {
    category: 'refused',
    next: 'The file changed after it was written. Use another backup, and check the disk or share.',
  },
  /** The file is complete, but lacks something without which no cluster can open it. */
  unusable: { category: 'refused', next: 'Use an earlier backup.' },
  /** The file's size is not the one in its manifest. */
  storedSize: {
    category: 'refused',
    next: 'The size of the file changed after it was written. Use another backup.',
  },
});

/** Decryption has authenticated such a file, so someone who has the passphrase or a public key has replaced it. */
const ENCRYPTED_AGAIN =
  'The file was replaced, and its contents are intact. If you have encrypted it again yourself, delete its manifest (the .manifest.json next to it): the file is then imported. Otherwise use another backup.';

export interface VerifyResult {
  verification: Verification;
  /** What was read; for a damaged file, what could still be read. */
  report: SnapshotReport;
  encryption: { kind: 'none' | 'passphrase' | 'openpgp'; keyIds: string[] };
  storedSha256: string;
  storedBytes: number;
  /** Set when the result is `damaged`. */
  error?: ErrorInfo;
  /** Why the result is not in the backup's manifest: the backup folder can't be written. */
  notKept?: ErrorInfo;
}

/**
 * Reads a stored snapshot to its end: verifies checksums, and counts its records. Damage is returned as a result. It
 * throws only if it can't read the snapshot (cancelled, no passphrase, unreadable disk, not a backup, a newer format).
 *
 * @param options.returnsOtherFiles a file that is not a backup is a result too, for a plan that names it as a blocker
 */
export async function verifySource(
  source: StoredSource,
  deps: { format: SnapshotFormat; encryptor: Encryptor; decryption: DecryptionSecrets },
  context: RunContext,
  { returnsOtherFiles = false } = {},
): Promise<VerifyResult> {
  const plain = await openPlainOrDamaged(source, deps, context, 'Verifying');
  const checker = deps.format.checker();
  let damage: ErrorInfo | undefined;
  let report: SnapshotReport;
  try {
    try {
      for await (const chunk of plain.stream as AsyncIterable<Uint8Array>) {
        throwIfCancelled(context.signal);
        await checker.push(chunk);
      }
      report = await checker.finish();
      const next = plain.encryption.kind === 'none' ? undefined : ENCRYPTED_AGAIN;
      assertMatchesManifest(source, await plain.storedSha256(), plain.storedBytes(), next);
    } catch (error) {
      throwIfCancelled(context.signal);
      damage = await damageBehind(error, source, context);
      if (returnsOtherFiles && isOtherFileCode(toErrorInfo(error).code))
        damage ??= toErrorInfo(error);
      if (damage === undefined) throw error;
      report = await checker.partial();
    }
  } finally {
    plain.stream.destroy();
    checker.destroy();
  }
  const at = context.clock.now().toISOString();
  const base = {
    report,
    encryption: plain.encryption,
    storedSha256: await plain.storedSha256(),
    storedBytes: plain.storedBytes(),
  };
  if (damage === undefined) {
    const gap = defined({ notUnderstood: report.notUnderstood });
    return { ...base, verification: { at, by: VERSION, result: 'ok', ...gap } };
  }
  await source.onDamage?.(damage);
  return {
    ...base,
    error: damage,
    verification: {
      at,
      by: VERSION,
      result: 'damaged',
      code: damage.code,
      message: damage.message,
    },
  };
}

/**
 * Returns what to record for a reader's error, or undefined if the error is no damage. A file that looks like another
 * product's, or like a newer format, is damaged only if it differs from its manifest.
 */
export async function damageBehind(
  error: unknown,
  source: StoredSource,
  context: RunContext,
): Promise<ErrorInfo | undefined> {
  if (!isDamage(error)) return undefined;
  const info = toErrorInfo(error);
  if (!isUnsupportedFileCode(info.code)) return info;
  const manifest = source.backup?.manifest ?? source.manifest ?? source.outdatedManifest;
  if (manifest === undefined) return undefined;
  const backup = { manifest, path: source.name, state: 'present' } as const;
  const changed = await findStoredDamage({ ...source, backup }, 'Verifying the checksum', context);
  // An import that turns out to be no backup is recorded too, so that it does not count as one.
  return changed ?? (isOtherFileCode(info.code) ? info : undefined);
}

/**
 * As `openPlain`, but a damaged file gives a stream that fails with the damage. A changed bit before the encrypted data
 * looks like a wrong passphrase or key, and only the checksum shows the difference.
 */
export async function openPlainOrDamaged(
  source: StoredSource,
  { encryptor, decryption }: { encryptor: Encryptor; decryption: DecryptionSecrets },
  context: RunContext,
  phase: string,
  shouldHash = true,
): Promise<PlainSource> {
  try {
    return await openPlain(source, encryptor, decryption, context, phase, shouldHash);
  } catch (error) {
    const encryption = source.backup?.manifest.encryption;
    if (encryption === undefined) throw error;
    const { kind, keyIds = [] } = encryption;
    const lacksKey = kind === 'openpgp' && (decryption.privateKeys ?? []).length === 0;
    const isSuspect =
      hasCode(error, /^openpgp\.(wrongPassphrase|unsupported)$/) ||
      (hasCode(error, 'core.needsKey') && !lacksKey);
    const damage = isDamage(error)
      ? toErrorInfo(error)
      : isSuspect && (await findStoredDamage(source, 'Verifying the checksum', context));
    if (!damage) throw error;
    const stream: Readable = new Readable({ read: () => stream.destroy(fromErrorInfo(damage)) });
    return {
      encryption: { kind, keyIds },
      stream,
      storedSha256: () => Promise.resolve(''),
      storedBytes: () => 0,
    };
  }
}

/**
 * Compares a file's size and checksum with its manifest.
 *
 * @throws `verify.storedSize`, `verify.storedHash`
 */
export function assertMatchesManifest(
  source: Pick<StoredSource, 'name' | 'backup'>,
  sha256: string,
  bytes: number,
  next?: string,
): void {
  const manifest = source.backup?.manifest;
  if (manifest === undefined) return;
  if (bytes !== manifest.bytes) throw storedSizeError(source.name, bytes, manifest.bytes, next);
  if (sha256 !== manifest.sha256.stored) {
    throw verifyErrors.storedHash({
      message: `The SHA-256 of ${source.name} does not match its manifest.`,
      ...defined({ next }),
    });
  }
}

/**
 * Compares a stored file with its manifest, without decrypting it.
 *
 * @param phase for the progress
 * @returns the damage, if any
 * @throws if the file can't be read
 */
export async function findStoredDamage(
  source: StoredSource,
  phase: string,
  context: RunContext,
): Promise<ErrorInfo | undefined> {
  const { sha256, bytes } = await hashStored(source, phase, context);
  try {
    assertMatchesManifest(source, sha256, bytes);
    return undefined;
  } catch (error) {
    return toErrorInfo(error);
  }
}

export async function hashStored(source: StoredSource, phase: string, context: RunContext) {
  const { signal, progress } = context;
  const hash = createHash('sha256');
  let done = 0;
  const stream = await source.open();
  try {
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(signal);
      hash.update(chunk);
      done += chunk.length;
      progress({ phase, done, total: source.size, unit: 'bytes' });
    }
  } finally {
    stream.destroy();
  }
  return { sha256: hash.digest('hex'), bytes: done };
}

/** Returns the manifest's entry for damage that `findStoredDamage` found. */
export function damagedVerification(
  at: string,
  { code, message }: Pick<ErrorInfo, 'code' | 'message'>,
): Verification {
  return { at, by: VERSION, result: 'damaged', of: 'stored', code, message };
}

/** A file is longer or shorter than what was written. */
export function storedSizeError(file: string, bytes: number, written: number, next?: string) {
  return verifyErrors.storedSize({
    message: `${file} has ${bytes} bytes, but should have ${written}.`,
    ...defined({ next }),
  });
}

/** Whether an error means that the data is damaged, and not that it could not be read. */
function isDamage(error: unknown): boolean {
  return isClusterBackupError(error) && isDamageCode(error.code);
}

export function isDamageCode(code: string): boolean {
  return code.startsWith('snapshot.') || code.startsWith('verify.') || code === 'openpgp.damaged';
}
