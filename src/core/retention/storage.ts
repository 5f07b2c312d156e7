import type { PolicyBackup } from '../backups/policyBackup';
import { olderFirst } from '../backups/order';

/** Returns the oldest incremental backup. It stands for the data that the later ones share. */
export function baseOf(backups: readonly PolicyBackup[]): PolicyBackup | undefined {
  return backups.filter(({ incremental, missing }) => incremental && !missing).sort(olderFirst)[0];
}

/** Estimates a backup's share of the storage. The base counts without compression. */
export function storageOf(backup: PolicyBackup, base: PolicyBackup | undefined): number {
  return backup.incremental?.[backup === base ? 'size' : 'added'] ?? backup.bytes;
}
