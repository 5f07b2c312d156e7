import { type ClusterBackupError, coreErrors, errorTable } from '../errors';
import type { Unreadable } from '../ports';
import type { Notice } from '../model/sheet';

/** Viewing the contents of a backup or a cluster. */
export const contentsErrors = errorTable('contents', {
  /** There is no object with that path. */
  notThere: { category: 'usage', next: 'List the folder above it, and choose one of its entries.' },
  /** A file of a volume, or a record of a snapshot, is too large to be shown. */
  tooLarge: {
    category: 'refused',
    next: 'Extract it by hand. The documentation of the archive format explains how.',
  },
  /** The backup is intact, but contains something that this version does not know. The message says what. */
  notUnderstood: {
    category: 'refused',
    next: 'You can still verify the backup, and restore all of it. To see its objects, update Cluster Backup, or restore the backup into a test cluster.',
  },
  /** The backup is intact, but the value of an object can't be decrypted or decoded. The message says why. */
  unreadable: { category: 'failed', next: 'Provide the key of the value, or use another backup.' },
  /** A file for a pipe contains a private key. Masking would damage it, so nothing was printed. */
  privateKey: { category: 'refused', next: 'To print it with the key, add --show-secrets.' },
  /** The backup's file was changed or damaged while its contents were open. */
  changed: { category: 'failed', next: 'Verify the backup, then open it again.' },
  /** The index next to the backups was changed by another program. */
  badNotes: {
    category: 'failed',
    next: 'Delete the file .notes in the cluster’s subfolder of the backup folder. It is created again.',
  },
  /** There is no space for the temporary file that is needed to view or make a backup, or its folder can't be written. */
  noScratch: {
    category: 'failed',
    next: 'Free up space on that disk, or set CLUSTER_BACKUP_HOME to a folder on another disk.',
  },
});

/** @param reason as in `SnapshotReport.notUnderstood` */
export function notUnderstoodError(reason: string): ClusterBackupError {
  return contentsErrors.notUnderstood({
    message: `The backup is intact, but this version of Cluster Backup can't show or compare its objects. ${reason}`,
  });
}

/** The same for a sheet, if there is a reason. */
export function notUnderstoodNotice(reason: string | undefined): Notice | undefined {
  if (reason === undefined) return undefined;
  const { message: title, next } = notUnderstoodError(reason);
  return { tone: 'info', badge: 'Note', isCounted: true, title, next };
}

/** @param others how many more objects can't be read */
export function unreadableError(
  path: string,
  { reason, next }: Unreadable,
  others = 0,
): ClusterBackupError {
  const rest = others > 0 ? ` ${others} more can't be read either.` : '';
  return contentsErrors.unreadable({
    message: `The value of ${JSON.stringify(path)} can't be read. ${reason}${rest}`,
    next,
  });
}

/** @param path as the user gave it */
export function pathNotFoundError(path: string): ClusterBackupError {
  return contentsErrors.notThere({
    message: `The backup does not contain ${JSON.stringify(path)}.`,
  });
}

export function noRepositoriesError(): ClusterBackupError {
  return coreErrors.unsupported({
    message:
      'This backup is incremental, so its files are in repositories that can’t be found from here.',
    next: 'Give the backup’s ID, or the path of its file next to the folder "restic".',
  });
}
