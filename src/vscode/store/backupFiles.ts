import type { StoredBackup } from '../../core/backups/backup';
import { featuresOf } from '../../core/model/formatVersions';
import { TABLES_KIND } from '../../databases/safety/formatInfo';

/** Whether any file of a backup exists. A copy that the manifest records counts, because its location may be slow. */
export function hasFile({ files, copies }: StoredBackup): boolean {
  return copies !== undefined || files.some(({ state }) => state === 'present');
}

export function hasDatabases(backup: StoredBackup): boolean {
  return (
    hasFile(backup) &&
    backup.files[0].manifest.databases !== undefined &&
    !hasOnlyChangedParts(backup)
  );
}

/** No temporary server can start from a safety backup of single tables or objects. */
export function hasOnlyChangedParts({ files }: StoredBackup): boolean {
  const { format, version } = files[0].manifest;
  return format === TABLES_KIND.id || featuresOf(version).savedPart === 'objects';
}
