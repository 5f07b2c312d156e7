import { openBackupFolder } from '../../backupFolder/backupFolder';
import { isRemote } from '../../core/copies/copyAddress';
import type { BackupFolder, Log } from '../../core/ports';
import { backupFolderOptions } from './backupFolderOptions';

/** Opens a backup folder, or a location of copies as a read-only backup folder. */
export async function openFolderOrCopies(location: string, log: Log): Promise<BackupFolder> {
  if (!isRemote(location)) return openBackupFolder(backupFolderOptions(location, log));
  return (await import('./copyLocation')).openLocationAsFolder(location, log);
}
