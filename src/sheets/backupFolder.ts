import type { ErrorInfo } from '../core/errors';
import type { SystemDefinition } from '../core/ports';
import type { ClusterEntry } from '../runtime/cluster/clusterEntry';

/** Returns the terms for a system's files in the backup folder, or undefined if the system stores none there. */
export function backupFolderLabels({
  format,
  capabilities: { exports },
}: Pick<SystemDefinition, 'format' | 'capabilities'>):
  { title: string; plural: string } | undefined {
  if (format === undefined) return undefined;
  return exports ?? { title: 'Backup', plural: 'Backups' };
}

/** Returns a row's label for a backup folder that can't be read, and whose contents are therefore unknown. */
export function backupFolderErrorLabel({ code }: Pick<ErrorInfo, 'code'>): string {
  return code === 'vault.notMounted' ? 'backup folder not found' : 'backup folder not readable';
}

type BackupFolderListing = Pick<ClusterEntry, 'backups' | 'unknown' | 'awaitsCopies'>;

/** Whether a cluster may have backups although none is listed, because something was not read. */
export function isBackupCountUnknown({
  backups,
  unknown,
  awaitsCopies,
}: BackupFolderListing): boolean {
  return backups.length === 0 && (unknown.length > 0 || awaitsCopies);
}

/** Whether the system's files in the backup folder are backups that can be restored. */
export function restoresFromBackupFolder({ format, capabilities }: SystemDefinition): boolean {
  return format !== undefined && capabilities.exports === undefined;
}
