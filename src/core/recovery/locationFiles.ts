import { backupsOf, filesInFolder, isUsableFile, type StoredBackup } from '../backups/backup';
import { newestRestorable, type Requirement } from '../backups/restorable';
import { copyName } from '../copies/copyNames';
import type { BackupFile } from '../model/model';

/** What the recovery sheet knows about the files in the backup folder or at one location. */
export interface LocationFiles {
  /** The file to restore from. */
  best?: { name: string; isEncrypted: boolean } | undefined;
  /** There is no intact file of the verdict's backup. */
  lacksBackup: boolean;
  names: string[];
}

/**
 * Returns the files in the backup folder (for undefined) or at a location. A location without listed copies is expected
 * to get those of the backup folder.
 *
 * @param backup the verdict's
 */
export function locationFilesOf(
  location: string | undefined,
  { backups, backup }: { backups: readonly StoredBackup[]; backup: StoredBackup | undefined },
  requirement: Requirement,
  now: Date,
): LocationFiles {
  const listed = backups.flatMap(({ files }) => files.filter((one) => one.location === location));
  const files = listed.length > 0 ? listed : backups.flatMap(filesInFolder);
  const own = backup?.files.find((file) => files.includes(file) && isUsableFile(file));
  const best = own ?? newestRestorable(backupsOf(files), requirement, now)?.files[0];
  const nameOf = ({ manifest }: BackupFile) =>
    location === undefined ? manifest.file : copyName(manifest);
  return {
    best: best && { name: nameOf(best), isEncrypted: best.manifest.encryption.kind !== 'none' },
    lacksBackup: backup !== undefined && own === undefined,
    names: files.map(nameOf),
  };
}
