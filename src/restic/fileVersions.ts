import type { CopiedRepository } from '../backupFolder/copies/data/copiedRepository';
import type { DataFile } from '../backupFolder/copies/data/fileLists';
import type { FileVersion } from '../core/ports';

/** Returns the versions that may have a file's checksum, the most likely first. */
export function versionsToTry(copied: CopiedRepository, file: DataFile): FileVersion[] {
  // Some keys may only read the current version.
  const current = copied.isVisible(file) ? copied.current(file.name) : undefined;
  return [...new Set([current ?? [], copied.candidates(file)].flat())];
}
