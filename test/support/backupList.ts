import { newerFirst } from '../../src/core/backups/backup';
import type { BackupList } from '../../src/core/backups/backupList';
import type { PolicyBackup } from '../../src/core/backups/policyBackup';

/** A list of these backups in which nothing has vanished, and everything could be read. */
export function listOf<B extends PolicyBackup>(backups: readonly B[]): BackupList<B> {
  return { backups: backups.toSorted(newerFirst), vanished: [], unknown: [] };
}
