import type { VanishedBackup } from '../ports';
import { filesInFolder, type StoredBackup } from './backup';
import type { BackupList } from './backupList';

/** Returns what a user can acknowledge: the vanished backups, and the files of which only the manifest is left. */
export function lostFilesOf({
  backups,
  vanished,
}: Pick<BackupList<StoredBackup>, 'backups' | 'vanished'>): VanishedBackup[] {
  // The editor asks after each change of any cluster, and `flatMap` is slow for thousands of backups.
  const lacking = backups.filter(({ files }) => files.some(({ state }) => state === 'missing'));
  const withoutFile = lacking.flatMap((backup) =>
    filesInFolder(backup)
      .filter(({ state }) => state === 'missing')
      .map(({ manifest: { id } }) => ({ id, created: backup.created })),
  );
  return [...vanished, ...withoutFile];
}
