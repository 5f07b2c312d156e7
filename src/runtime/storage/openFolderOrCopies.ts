import { openBackupFolder } from '../../backupFolder/backupFolder';
import { isRemote } from '../../core/copies/copyAddress';
import type { BackupFolder, BackupReader, Log } from '../../core/ports';
import { backupFolderOptions } from './backupFolderOptions';

export function openFolder(folder: string, log: Log): BackupFolder {
  return openBackupFolder(backupFolderOptions(folder, log));
}

/** Opens a backup folder or a location of copies for reading. */
export async function openFolderOrCopies(location: string, log: Log): Promise<BackupReader> {
  if (!isRemote(location)) return openFolder(location, log);
  return (await import('./copyLocation')).openLocationReader(location, log);
}
