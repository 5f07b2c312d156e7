import { dirname } from 'node:path';
import { renameSynced, writeNewFile } from '../host/fs/files';
import { rm } from '../host/fs/retryingFs';
import { newOwner } from '../host/locks/processOwner';
import { backupFolderError } from '../host/fs/errors';
import { TEMP_SUFFIX } from './names';

/** Replaces a small file of a backup folder atomically. */
export async function replaceFile(path: string, text: string | Buffer): Promise<void> {
  const temp = `${path}.${newOwner().token}${TEMP_SUFFIX}`;
  try {
    await writeNewFile(temp, text);
    await renameSynced(temp, path);
  } catch (error) {
    await rm(temp, { force: true }).catch(() => undefined);
    throw error;
  }
}

/**
 * Replaces a record in a backup folder.
 *
 * @param makeParent without it, no folder is created, because the share may not be mounted
 * @throws as `backupFolderError`
 */
export async function saveRecord(
  path: string,
  text: string | Buffer,
  action: string,
  makeParent?: (folder: string) => Promise<void>,
): Promise<void> {
  try {
    await makeParent?.(dirname(path));
    await replaceFile(path, text);
  } catch (error) {
    throw backupFolderError(error, action, path, 'write');
  }
}
