import { advise, commandPart, terminalCommand } from '../../core/advice';
import { errorTable } from '../../core/errors';

/** Errors of the locations that store copies. */
export const copyErrors = errorTable('copies', {
  /** An address in `copies`, or one that was typed, is not a valid location. */
  badAddress: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Write s3://BUCKET/PREFIX, rclone:REMOTE:PATH or the path of a folder.',
  },
  /** The location does not respond. */
  unreachable: {
    category: 'failed',
    next: 'Check the address and the network, then try again.',
  },
  /** The location rejects the credentials, or they lack a permission. */
  denied: {
    category: 'failed',
    next: 'Check the credentials (AWS_ACCESS_KEY_ID, a profile, the rclone remote) and their permissions: list, read, write and delete.',
  },
  /** The copy is in an archive storage class, where it has to be restored before it can be read. */
  archived: {
    category: 'failed',
    next: 'Restore the archived files with the tools of the storage service (for Amazon S3: "aws s3api restore-object"), wait until this is done, and try again.',
  },
  /** The location did not list all of its files, so it is unknown which copies exist. */
  incompleteList: {
    category: 'failed',
    next: 'Nothing was copied or deleted. If this happens again, update the storage service or ask its provider.',
  },
  /** A copy was read back and differs from the backup. */
  mismatch: {
    category: 'failed',
    next: advise`Check the storage and the network. The backup is safe in the backup folder. The next run of the agent or of ${commandPart('copy')} copies it.`,
  },
  /** A file of an incremental backup's repository is missing or damaged, so the backup was not copied. */
  damagedRepository: {
    category: 'failed',
    next: advise`Verify the backups of this cluster. Then get the file back from an earlier copy with ${commandPart('refill')}, or make a new backup.`,
  },
  /** The list of files or the password of a copy's repository is lost, also in the bucket's older versions. */
  hiddenData: {
    category: 'failed',
    next: 'Use another copy or another backup.',
  },
  /** The storage is full, or a quota is used up. */
  full: {
    category: 'failed',
    next: advise`Free up space at this location, or keep fewer copies ("keep"). The backup is safe in the backup folder. The next run of the agent or of ${commandPart('copy')} copies it.`,
  },
  /** The storage service protects the copy from being deleted or replaced. */
  locked: {
    category: 'refused',
    next: 'Nothing needs to be done: an expired copy is deleted when its lock has ended.',
  },
  /** A location has the setting `lock`, but its copies could not be locked. */
  notLocked: {
    category: 'failed',
    next: 'Use a bucket with Object Lock (see docs/ransomware.md), or remove "lock" from this location.',
  },
  /** A copy no longer exists. */
  notThere: {
    category: 'usage',
    next: advise`To see the copies, run ${terminalCommand('list', '--copies', 'ADDRESS')}.`,
  },
  /** An rclone address is used, but rclone is not in the PATH. */
  noRclone: {
    category: 'usage',
    next: 'Install rclone (rclone.org) on this machine, and set up the remote with "rclone config".',
  },
  /** The configuration of rclone is encrypted, and its password is missing or wrong. */
  rclonePassword: {
    category: 'usage',
    next: 'Set RCLONE_CONFIG_PASS to the password of your rclone configuration, also where the agent runs.',
  },
  /** A change was requested for copies, which are read-only. */
  readOnly: {
    category: 'usage',
    next: 'You can restore, verify and view the copy. To change it, export it and work on that file.',
  },
  /** The location or rclone reports another error. */
  failed: {
    category: 'failed',
    next: 'Fix the problem in the message, then try again.',
  },
});
