import { type ErrorInfo, fromErrorInfo, isClusterBackupError, toErrorInfo } from '../../errors';
import type { BackupFile, Manifest, Verification } from '../../model/model';
import type {
  DecryptionSecrets,
  Encryptor,
  RunContext,
  SnapshotFormat,
  BackupFolder,
} from '../../ports';
import { VERSION } from '../../version';
import { importFile } from '../import/importFile';
import { filesToImport } from '../import/renamedFiles';
import type { StoredSource } from '../storedSource';
import { isUnwritable } from '../optionalWrite';
import {
  damagedVerification,
  findStoredDamage,
  type VerifyResult,
  verifySource,
} from '../verifySource';
import { defined } from '../../util/defined';
import { withVerifiedData, type DataVerifier } from './dataResult';
import { listedDatabases } from '../../model/manifest';
import { joinedNeeds } from '../../model/restoreNeeds';

/** A verification, with the error if it found damage. */
export interface CheckResult {
  verification: Verification;
  error?: ErrorInfo;
}

/** Stored bytes of a backup in a backup folder. */
type BackupSource = StoredSource & { backup: BackupFile };

interface VerifyDependencies {
  backupFolder: BackupFolder;
  format: SnapshotFormat;
  encryptor: Encryptor;
  decryption: DecryptionSecrets;
  verifyData?: DataVerifier;
}

const CANNOT_OPEN_CODES = [
  'core.needsPassphrase',
  'core.needsKey',
  'openpgp.wrongPassphrase',
  'snapshot.unknownFormat',
];

/** Whether the backup just can't be decrypted here, or has a newer format. Its stored bytes can still be verified. */
function cannotBeOpened(error: unknown): boolean {
  return isClusterBackupError(error) && CANNOT_OPEN_CODES.includes(error.code);
}

/** Verifies a backup in a backup folder, and saves the result in its manifest if possible. */
export async function verifyBackup(
  stored: BackupSource,
  deps: VerifyDependencies,
  context: RunContext,
): Promise<VerifyResult> {
  const source = await reimportIfOverwritten(stored, deps, context);
  const ofFile = await verifySource(source, deps, context);
  const { incremental, manifestVersion: version } = ofFile.report;
  const result = await withVerifiedData(ofFile, incremental, deps.verifyData, context);
  try {
    await deps.backupFolder.update(source.backup.manifest.id, (manifest) => ({
      ...manifest,
      verification: result.verification,
      // The contents of an imported encrypted file are known only once it is decrypted.
      ...(ofFile.error === undefined && {
        ...(incremental && defined({ incremental, version })),
        snapshot: result.report.identity,
        counts: result.report.counts,
        ...joinedNeeds(result.report, manifest),
        ...listedDatabases(result.report.databases),
        ...(manifest.origin.kind === 'adopted' && result.report.leftOut),
      }),
    }));
  } catch (error) {
    if (!isUnwritable(error)) throw error;
    context.log.warn(`${toErrorInfo(error).message} The result of the verification was not saved.`);
    return { ...result, notKept: toErrorInfo(error) };
  }
  return result;
}

/** Imports a file again if it was overwritten, so that its current contents are verified. */
async function reimportIfOverwritten(
  source: BackupSource,
  { backupFolder, ...deps }: VerifyDependencies,
  context: RunContext,
): Promise<BackupSource> {
  const { manifest, path } = source.backup;
  if (manifest.origin.kind !== 'adopted') return source;
  const isOverwritten = ({ previous }: { previous?: Manifest }) => previous?.id === manifest.id;
  if (!(await backupFolder.findUnmanagedFiles()).some(isOverwritten)) return source;
  const unmanaged = (await filesToImport(backupFolder, context)).find(isOverwritten);
  if (unmanaged === undefined) {
    // The file is another backup's, which was renamed.
    const backup = (await backupFolder.list(manifest.cluster)).find((one) => one.path === path);
    return backup ? { ...source, size: backup.manifest.bytes, backup } : source;
  }
  const { backup: _, ...file } = source;
  const { cluster, system } = manifest;
  const importOptions = {
    ...deps,
    cluster,
    system: system.kind,
    previous: manifest,
    wasRenamed: unmanaged.wasRenamed,
  };
  const backup = await importFile(file, path, backupFolder, importOptions, context);
  return { ...source, size: backup.manifest.bytes, backup };
}

/**
 * Verifies a backup on schedule, or only its checksum if it can't be decrypted here. A result that can't be saved is an
 * error, because the backup would be read again and again. If damage was found, that is the error.
 */
export async function verifyUnattended(
  stored: BackupSource,
  deps: VerifyDependencies,
  context: RunContext,
): Promise<CheckResult> {
  const source = await reimportIfOverwritten(stored, deps, context);
  try {
    const result = await verifyBackup(source, deps, context);
    if (result.notKept !== undefined) throw fromErrorInfo(result.error ?? result.notKept);
    return result;
  } catch (error) {
    if (!cannotBeOpened(error)) throw error;
    context.log.info(
      `${toErrorInfo(error).message} Only the checksum of the stored file is verified.`,
    );
    return verifyChecksumOnly(source, deps, context);
  }
}

/**
 * Verifies only the checksum and size of a backup's file, and saves the result in its manifest. Damage that was found
 * inside it earlier remains, because the bytes are unchanged.
 */
async function verifyChecksumOnly(
  source: BackupSource,
  { backupFolder, verifyData }: VerifyDependencies,
  context: RunContext,
): Promise<CheckResult> {
  const { id, incremental } = source.backup.manifest;
  const damage = await findStoredDamage(source, 'Verifying the checksum', context);
  const at = context.clock.now().toISOString();
  const ofFile: CheckResult =
    damage === undefined
      ? { verification: { at, by: VERSION, result: 'ok', of: 'stored' } }
      : { verification: damagedVerification(at, damage), error: damage };
  const found = await withVerifiedData(ofFile, incremental, verifyData, context);
  const saving = backupFolder.update(id, (before) => ({
    ...before,
    verification:
      damage === undefined
        ? resultForUnchangedFile(before.verification, found.verification)
        : found.verification,
  }));
  const { manifest } = await saving.catch((error: unknown) => {
    throw found.error === undefined ? error : fromErrorInfo(found.error);
  });
  const { verification = found.verification } = manifest;
  if (verification.result === 'ok') return { verification };
  return { verification, error: found.error ?? earlierDamageError(source.name, verification) };
}

/** Returns the result for an unchanged file, which keeps any damage that was found inside it. */
function resultForUnchangedFile(before: Verification | undefined, now: Verification): Verification {
  const hadInnerDamage =
    before?.result === 'damaged' && before.code?.startsWith('verify.') !== true;
  return hadInnerDamage ? { ...before, at: now.at, by: VERSION } : now;
}

function earlierDamageError(name: string, { code, message }: Verification): ErrorInfo {
  return {
    code: code ?? 'verify.storedHash',
    category: 'refused',
    message: message ?? `${name} is damaged.`,
    next: 'Use another backup. Delete this one as soon as you have an intact one.',
  };
}
