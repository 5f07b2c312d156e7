import { stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { adviceOf, advise } from '../../core/advice';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { readManifestOfFile } from '../../backupFolder/manifestReader';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { coreErrors, type ErrorInfo, hasCode, rewordError, toErrorInfo } from '../../core/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import { withFileTimeout } from '../../host/fs/smallFile';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import type { SourceRef } from '../storage/sourceRef';
import { openFileSource } from '../storage/fileSource';
import { convertVendorFile } from './vendorFiles';
import { STDIN } from '../storage/stdinSource';
import {
  type BackupFiles,
  type BackupSource,
  findBackupFiles,
  type ReadingContext,
} from './backupFiles';
import { recordLocalDamage } from './copyResults';
import type { DecryptionSecrets } from '../../core/ports';
import { dataDamageBehind } from './dataVerifier';

export interface ReadOptions {
  /** Whether the reader has printed or sent something, so that it can't start again. */
  hasOutput?: () => boolean;
  /** The path of the only file to read: the one that a plan was made from. */
  only?: string | undefined;
}

/** The errors of a file that can't be read now. It may still be intact. */
const UNREADABLE_CODES =
  /^copies\.|^restic\.(failed|noRepository)$|^vault\.(missingFile|notReadable|ioFailed|outside|notMounted)$/;

/**
 * Runs a reader on a backup or a file. Damage is recorded at once. If a backup's file is damaged or can't be read, the
 * reader runs again on the next file of the same state.
 *
 * A reader reports damage with `onDamage`, as `readToEnd` and `verifySource` do, or by throwing `verify.*`.
 *
 * @returns the result for the first file that is not damaged, or else for the first file
 * @throws `core.unknownBackup`, `config.unreadable`, `core.unsupported` for a backup on the platform, and the reader's errors
 */
export async function readSource<T>(
  ref: SourceRef,
  context: ReadingContext,
  read: (stored: StoredSource) => Promise<T>,
  options: ReadOptions = {},
): Promise<T> {
  if (ref.kind === 'hosted') throw hostedError(ref.id);
  if (ref.kind === 'backup')
    return readFiles(await findBackupFiles(ref, context), context, read, options);
  return (await attempt(await openPath(ref.path, context), read, context, ref.path)).outcome;
}

/** As `readSource`, for files that were already found. */
export async function readFiles<T>(
  files: BackupFiles,
  context: ReadingContext,
  read: (stored: BackupSource) => Promise<T>,
  { hasOutput = () => false, only }: ReadOptions = {},
): Promise<T> {
  let first: Attempt<T> | undefined;
  let last: Attempt<T> | undefined;
  const { named } = files;
  const knownProblem = named
    ? `${named.name} is missing or damaged in the backup folder.`
    : 'The backup was not found in the backup folder.';
  for await (const stored of files.usable()) {
    const { path } = stored.backup;
    if (last !== undefined && hasOutput()) return withRetryAdvice(last, stored);
    if (only !== undefined && path !== only) continue;
    // Whoever lists a cluster without backups in its folder has already been told.
    const level = last === undefined && files.hasOnlyCopies() ? 'info' : 'warn';
    if (only === undefined && path !== named?.backup.path)
      context.log[level](`${last?.problem ?? knownProblem} ${replacementText(stored, named)}`);
    const tried = await attempt(stored, read, context);
    if (tried.problem === undefined) return tried.outcome;
    if (hasOutput() && !tried.isDamaged) return tried.outcome;
    first ??= tried;
    last = tried;
  }
  if (first !== undefined && last !== undefined) return (hasOutput() ? last : first).outcome;
  const stored = files.lastResort();
  if (only === undefined || only === stored.backup.path)
    return (await attempt(stored, read, context)).outcome;
  throw coreErrors.planChanged({
    message: `${locationText(only)}, from which the plan was made, can no longer be read. Nothing was changed.`,
  });
}

interface Attempt<T> {
  /** Settled. */
  outcome: Promise<T>;
  /** Why another file is needed. */
  problem: string | undefined;
  isDamaged: boolean;
}

async function attempt<S extends StoredSource, T>(
  stored: S,
  read: (stored: S) => Promise<T>,
  context: ReadingContext,
  path = stored.backup?.path ?? stored.name,
): Promise<Attempt<T>> {
  const subject =
    stored.copy === undefined
      ? stored.name
      : `The copy of ${stored.name} at ${locationText(stored.copy)}`;
  const record = stored.onDamage;
  const found: Omit<Attempt<T>, 'outcome'> = { problem: undefined, isDamaged: false };
  const onDamage = async (damage: ErrorInfo) => {
    if (found.isDamaged) return;
    found.isDamaged = true;
    found.problem = `${subject} is damaged: ${damage.message}`;
    await record?.(damage);
  };
  // The reader's secrets are needed to find out why restic has failed.
  let decryption: DecryptionSecrets | undefined;
  const { openData } = stored;
  if (openData !== undefined) {
    stored.openData = (keys) => {
      decryption = keys.decryption;
      return openData(keys);
    };
  }
  // Not a copy, because the size of standard input is known only at its end.
  const outcome = read(Object.assign(stored, { onDamage, version: () => fileVersion(path) }));
  await outcome.catch(async (error: unknown) => {
    if (context.signal.aborted) throw error;
    const damage =
      decryption && (await dataDamageBehind(error, { stored, path, decryption }, context));
    if (damage !== undefined) await onDamage(damage);
    if (hasCode(error, /^verify\./)) await onDamage(toErrorInfo(error));
    if (hasCode(error, UNREADABLE_CODES))
      found.problem ??= `${subject} can't be read: ${toErrorInfo(error).message}`;
  });
  return { outcome, ...found };
}

async function fileVersion(path: string): Promise<string | undefined> {
  if (path === STDIN || isRemote(path)) return undefined;
  // Reading the file reports what is wrong with it.
  const file = await withFileTimeout(path, () => stat(path)).catch(() => undefined);
  return file && [file.ino, file.size, file.mtimeMs, file.ctimeMs].join(' ');
}

function replacementText(stored: BackupSource, named: BackupSource | undefined): string {
  const isPlain = ({ backup }: BackupSource) => backup.manifest.encryption.kind === 'none';
  const note = named && !isPlain(named) && isPlain(stored) ? ', which is not encrypted' : '';
  return `Using ${otherFileText(stored)}${note}.`;
}

/** Names another file of the same backup. */
export function otherFileText({ copy, name }: StoredSource): string {
  return copy === undefined ? `its other file ${name}` : `its copy at ${locationText(copy)}`;
}

function withRetryAdvice<T>({ outcome, problem = '' }: Attempt<T>, next: StoredSource): Promise<T> {
  return outcome.catch((error: unknown) => {
    const advice = `If you run this again, the backup is read from ${otherFileText(next)}.`;
    // The next step of a restore's error may name the safety backup, so it is kept.
    throw rewordError(error, (info) => ({
      next: hasCode(error, /^verify\./) ? advice : advise`${problem} ${adviceOf(info)} ${advice}`,
    }));
  });
}

/** Opens a file by its path. If it is in a backup folder, its damage is recorded there. */
async function openPath(path: string, context: ReadingContext): Promise<StoredSource> {
  const stored = await openFileSource(path);
  if (path === STDIN) return stored;
  const converted = await convertVendorFile(stored);
  if (converted !== undefined) return converted;
  const onDamage = async (damage: ErrorInfo) => {
    const manifest = await readManifestOfFile(path);
    if (manifest === undefined) return;
    const root = dirname(dirname(resolve(path)));
    const backupFolder = openBackupFolder(backupFolderOptions(root, context.log));
    // Any other folder is left as it is.
    if ((await backupFolder.id().catch(() => undefined)) === undefined) return;
    await recordLocalDamage(
      backupFolder,
      { manifest, path: resolve(path), state: 'present' },
      damage,
      context,
    );
  };
  return { ...stored, onDamage };
}

function hostedError(id: string) {
  return coreErrors.unsupported({
    message: `The backup ${id} is stored on the platform and can't be read from here.`,
    next: 'Restore it on the platform, or download it to the backup folder if the platform allows it.',
  });
}
