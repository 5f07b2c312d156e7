import type { Readable } from 'node:stream';
import { updateCopyManifest } from '../../backupFolder/copies/copiesAsBackupFolder';
import { readCopyContents, withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { locationText, nameInAddress } from '../../core/copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupFile, Verification } from '../../core/model';
import { recordCopy } from '../../core/operations/copy/copyRecords';
import type { CopyRecord } from '../../core/operations/copy/copyRecords';
import type { BackupFolder, RunContext } from '../../core/ports';
import { openCopyLocation } from '../openFolderOrCopies';

/** Opens the bytes of a listed copy. The connection is closed with the stream. */
export async function openCopy({
  location,
  path,
  manifest,
}: BackupFile & { location: string }): Promise<Readable> {
  const store = await openCopyLocation(location);
  try {
    const file = { name: nameInAddress(location, path), bytes: manifest.bytes };
    return (await readCopyContents(store, file, path)).once('close', () => store.close());
  } catch (error) {
    store.close();
    throw error;
  }
}

/**
 * Records what reading a copy has shown: under `copies` in the backup folder, and in the copy's own manifest if the
 * result differs from the one there. Either may be read-only. The result of the backup folder's own file stays.
 */
export async function recordCopyResult(
  source: { backup: BackupFile; copy: string; inFolder?: BackupFile | undefined },
  verification: Verification,
  backupFolder: Pick<BackupFolder, 'update'>,
  context: Pick<RunContext, 'signal' | 'clock' | 'log'>,
): Promise<void> {
  const { backup, copy: location, inFolder } = source;
  const { at, result, code = '', message = '' } = verification;
  const warn = (error: unknown) => {
    throwIfCancelled(context.signal);
    context.log.warn(
      `The result for the copy at ${locationText(location)} could not be saved: ${toErrorInfo(error).message}`,
    );
  };
  if (inFolder !== undefined) {
    const update = (_: string, before: Partial<CopyRecord> = {}): Partial<CopyRecord> => {
      const { unreadable: __, damaged: ___, checked: ____, ...rest } = before;
      if (result === 'ok') return { ...rest, checked: at };
      return { ...rest, damaged: { id: backup.manifest.id, at, code, message } };
    };
    await recordCopy(backupFolder, inFolder.manifest.id, location, update, context).catch(warn);
  }
  const wasDamaged = backup.manifest.verification?.result === 'damaged';
  if (wasDamaged === (result === 'damaged')) return;
  await saveInOwnManifest(location, backup, verification, context.signal).catch(warn);
}

async function saveInOwnManifest(
  location: string,
  { path }: BackupFile,
  verification: Verification,
  signal: AbortSignal,
): Promise<void> {
  const store = withCopyTimeouts(await openCopyLocation(location), locationText(location));
  try {
    const name = nameInAddress(location, path);
    await updateCopyManifest(store, { address: location, name, signal }, { verification });
  } finally {
    store.close();
  }
}
