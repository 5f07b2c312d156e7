import type { VanishedBackup } from '../ports';
import { filesInFolder } from './backup';
import type { StoredBackup } from './backup';
import type { BackupList } from './backupList';

/** Returns what a user can acknowledge: the vanished backups, and the files of which only the manifest is left. */
export function lostFilesOf({
  backups,
  vanished,
}: Pick<BackupList<StoredBackup>, 'backups' | 'vanished'>): VanishedBackup[] {
  const withoutFile = backups.flatMap((backup) =>
    filesInFolder(backup)
      .filter(({ state }) => state === 'missing')
      .map(({ manifest: { id } }) => ({ id, created: backup.created })),
  );
  return [...vanished, ...withoutFile];
}
