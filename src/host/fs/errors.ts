import { type Advice, advise, commandPart, perCaller } from '../../core/advice';
import {
  errorTable,
  isClusterBackupError,
  messageOf,
  type ClusterBackupError,
} from '../../core/errors';
import { FileLimitError } from './smallFile';

export function notMountedAdvice(cluster: string): Advice {
  const create = commandPart('backUp', cluster, '--new-backup-folder');
  return advise`Mount it and try again. Nothing was written. To create a new backup folder there instead, run ${create}.${perCaller(' In the editor, run "Back Up Now".')} If it is lost and has copies, run ${commandPart('refill')}.`;
}

/** Errors of the backup folder. See docs/backup-folder.md. */
export const backupFolderErrors = errorTable('vault', {
  /** The disk is full. */
  diskFull: {
    category: 'failed',
    next: 'Free up space or choose another backup folder, then try again. No partial backup was kept.',
  },
  /** The quota is used up. */
  quota: {
    category: 'failed',
    next: 'Free up space or ask for a larger quota, then try again. No partial backup was kept.',
  },
  /** The folder can't be written to. */
  notWritable: {
    category: 'failed',
    next: 'Check owner and permissions of the folder, and that it is not mounted read-only.',
  },
  /** Something in the backup folder can't be read. */
  notReadable: {
    category: 'failed',
    next: 'Check owner and permissions of the file and of the folders above it.',
  },
  /** The disk or the network share failed. */
  ioFailed: {
    category: 'failed',
    next: 'Check the disk or the network share, then try again.',
  },
  /** Another program has the file open, even after several seconds of retries. */
  heldOpen: {
    category: 'failed',
    next: 'Close the program that has the file open (an editor, a virus scanner, a sync client), then try again.',
  },
  /** VS Code on Windows blocks extensions from UNC hosts that are not allowed. */
  hostNotAllowed: {
    category: 'failed',
    next: 'Add the host to VS Code\'s setting "security.allowedUNCHosts", then reload the window. If schedules run in the background, set them up again.',
  },
  /** The file system does not support a file of this size. */
  tooLarge: {
    category: 'failed',
    next: 'Use a file system that supports larger files (the limit of FAT32 is 4 GiB).',
  },
  /** Another error of the file system. */
  failed: { category: 'failed', next: 'See the log for details, then try again.' },
  /** A name or manifest is not valid in a backup folder. */
  badRequest: { category: 'usage', next: 'Correct the name and try again.' },
  /** The file already exists. Nothing was overwritten. */
  exists: { category: 'refused', next: 'Nothing was overwritten. Try again.' },
  /**
   * Another process is working on this cluster. The message says which, since when and for what. On the command line,
   * a backup, restore or undo waits for a backup or a prune instead. A dead owner is detected within 15 seconds, or at
   * once on the same Linux machine.
   */
  locked: {
    category: 'refused',
    next: 'Try again when that has finished. If it has crashed, wait a few seconds.',
  },
  /** The lock was lost, e.g. because the machine slept, and the work was stopped. */
  lockLost: {
    category: 'failed',
    next: 'Try again. If it happens often, check that the clocks of the machines agree.',
  },
  /** Another process is changing or deleting this backup. */
  busy: { category: 'refused', next: 'Try again in a moment.' },
  /**
   * The folder had backups, but is now empty or contains another backup folder, so a disk or a share is probably not
   * mounted. Nothing was written.
   */
  notMounted: {
    category: 'refused',
    next: notMountedAdvice('CLUSTER'),
  },
  /** The manifest exists, but its file does not. */
  missingFile: {
    category: 'failed',
    next: 'Put the file back next to its manifest, or delete the backup from the list.',
  },
  /** A path is a link, or leads out of the backup folder. */
  outside: {
    category: 'refused',
    next: 'Put the real file, not a link, into its cluster’s subfolder of the backup folder.',
  },
  /** The unfinished file was deleted while it was being written. */
  writerGone: { category: 'failed', next: 'Make the backup again.' },
  /** A manifest can't be read; its backup is not listed. */
  damagedManifest: {
    category: 'failed',
    next: 'Fix the manifest, or move it away: the backup is then imported again.',
  },
  /** A file in the backup folder has no manifest yet, so it is not listed or searched. */
  notImported: {
    category: 'failed',
    next: 'Run "cluster-backup list" as a user who may write to the backup folder. That imports the file.',
  },
  /** A manifest was written by a newer version. */
  newerManifest: {
    category: 'refused',
    next: 'Update this program to read this backup. The file itself was not changed.',
  },
  /** The backup could not be deleted, and is unchanged. */
  notRemoved: {
    category: 'failed',
    next: 'The backup was not changed. Check the permissions, or delete it permanently instead of moving it to the trash.',
  },
});

type AccessKind = 'read' | 'write';

const isWindows = process.platform === 'win32';

const ERRNO_REASONS: Record<
  string,
  { kind: Exclude<keyof typeof backupFolderErrors, 'codes'> | 'denied'; why: string }
> = {
  ENOSPC: { kind: 'diskFull', why: 'the disk is full' },
  EDQUOT: { kind: 'quota', why: 'the quota is used up' },
  EROFS: { kind: 'notWritable', why: 'the file system is read-only' },
  EACCES: { kind: 'denied', why: 'permission was denied' },
  EPERM: {
    kind: 'denied',
    // Windows uses the same code for both.
    why: isWindows
      ? 'permission was denied, or another program is using it'
      : 'the operation is not permitted',
  },
  EBUSY: { kind: 'heldOpen', why: 'another program is using it' },
  ETXTBSY: { kind: 'heldOpen', why: 'another program is using it' },
  // VS Code's own Node, for paths such as \\\\nas\\share.
  ERR_UNC_HOST_NOT_ALLOWED: {
    kind: 'hostNotAllowed',
    why: 'VS Code does not allow this host',
  },
  ENOTDIR: { kind: 'denied', why: 'a part of the path is a file, not a folder' },
  ELOOP: { kind: 'outside', why: 'it is a symbolic link, which a backup folder does not follow' },
  EEXIST: { kind: 'exists', why: 'it already exists' },
  EFBIG: { kind: 'tooLarge', why: 'the file system does not support a file of this size' },
  EIO: { kind: 'ioFailed', why: 'the disk reported an error' },
  ESTALE: { kind: 'ioFailed', why: 'the network share is no longer available' },
  ETIMEDOUT: { kind: 'ioFailed', why: 'the network share did not respond' },
  ENOTCONN: { kind: 'ioFailed', why: 'the network share is not connected' },
  EHOSTDOWN: { kind: 'ioFailed', why: 'the server of the network share is down' },
  ENXIO: { kind: 'ioFailed', why: 'the device is no longer available' },
  ENODEV: { kind: 'ioFailed', why: 'the device is no longer available' },
};

/** Returns the system's code of an error, such as `ENOENT`, or undefined if it has none. */
export function errnoOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

/**
 * Converts a file system error into a backup folder error. Our own errors are returned unchanged.
 *
 * @param action the start of a sentence: "Writing the backup"
 * @param access decides whether a denial is `vault.notReadable` or `vault.notWritable`
 */
export function backupFolderError(
  error: unknown,
  action: string,
  path: string,
  access: AccessKind,
): ClusterBackupError {
  if (isClusterBackupError(error)) return error;
  if (error instanceof FileLimitError) {
    const make =
      error.limit === 'time' ? backupFolderErrors.ioFailed : backupFolderErrors.notReadable;
    const next = error.limit === 'size' && {
      next: 'Move what is not a backup out of the backup folder.',
    };
    return make({ message: `${action} failed: ${path} ${error.message}.`, cause: error, ...next });
  }
  const code = errnoOf(error);
  const reason = code === undefined ? undefined : ERRNO_REASONS[code];
  const why = reason?.why ?? messageOf(error);
  const denied = access === 'write' ? 'notWritable' : 'notReadable';
  const kind = reason?.kind ?? 'failed';
  return backupFolderErrors[kind === 'denied' ? denied : kind]({
    message: `${action} failed at ${path}: ${why}${code === undefined ? '' : ` (${code})`}.`,
    ...(code === 'ENOTDIR' && { next: 'Correct the path, or move that file away.' }),
    cause: error,
  });
}

/** Returns the result, or undefined if the file does not exist. @throws as `backupFolderError` */
export function unlessMissing<T>(reading: Promise<T>, action: string, path: string) {
  return reading.catch((error: unknown) => {
    if (errnoOf(error) === 'ENOENT') return undefined;
    throw backupFolderError(error, action, path, 'read');
  });
}
