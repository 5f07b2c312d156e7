import type { BackupFile, Manifest } from '../model/model';
import { isPartialScope } from './policyBackup';

const COMPARED_BACKUPS = 5;

/**
 * Estimates the bytes that a cluster's next backup adds to the backup folder: its file, and the new data of an
 * incremental backup.
 *
 * @param files those of the cluster in the backup folder, newest first
 */
export function nextBackupBytes(files: readonly BackupFile[]): number {
  const recent = files.slice(0, COMPARED_BACKUPS).map(({ manifest }) => manifest);
  const usual = recent.filter(isUsualBackup);
  const latest = usual[0] ?? recent[0];
  if (latest === undefined) return 0;
  return latest.bytes + (hasRepositoriesInBackupFolder(latest) ? usuallyAddedBytes(usual) : 0);
}

/** Safety backups, imports and manual backups of a part say little about the size of the next backup. */
function isUsualBackup({ origin, scope }: Manifest): boolean {
  return origin.kind === 'schedule' || (origin.kind === 'manual' && !isPartialScope(scope));
}

/** Only a repository in a bucket has an address. Its data takes no space in the backup folder. */
function hasRepositoriesInBackupFolder({ incremental }: Manifest): boolean {
  return incremental?.repositories.every(({ address }) => !address) ?? false;
}

/** The first backup into a repository adds all data, which the next does not add again. So it takes two to tell. */
function usuallyAddedBytes(backups: readonly Manifest[]): number {
  const added = backups.flatMap(({ incremental }) => incremental?.added ?? []);
  return added.length < 2 ? 0 : Math.min(...added);
}
