import { errorTable } from '../../core/errors';

/** DC/OS, its login and its backup service. */
export const dcosErrors = errorTable('dcos', {
  /** The configuration of the cluster is incomplete or not valid. It needs exactly one way to log in. */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc.',
  },
  /** DC/OS does not accept this user or service account. */
  badLogin: {
    category: 'refused',
    fix: 'enterSecrets',
    next: 'Correct the user or service account in the configuration, or enter its password or private key again.',
  },
  /** The configured token has expired, and can't be renewed. */
  tokenExpired: {
    category: 'refused',
    fix: 'enterSecrets',
    next: 'Log in again with "dcos auth login" and enter the output of "dcos config show core.dcos_acs_token", or configure a user or service account instead of a token.',
  },
  /** The login is valid, but does not have the permission. */
  denied: {
    category: 'refused',
    next: 'Grant the permission "dcos:adminrouter:ops:system-backup", action "full", or log in as a superuser.',
  },
  /** Marathon does not show its groups to this login. */
  marathonDenied: {
    category: 'refused',
    next: 'Grant the permission "dcos:adminrouter:service:marathon", action "full", or log in as a superuser.',
  },
  /** This is the open edition, which has no backup service. */
  openEdition: {
    category: 'refused',
    next: 'Only DC/OS Enterprise has the backup service. Make a Marathon export instead: mode "export".',
  },
  /** The backup service does not respond. */
  noService: {
    category: 'refused',
    next: 'Check that `address` is that of a master, and that the service dcos-backup-master runs there. It needs DC/OS Enterprise 1.10 or later.',
  },
  /** DC/OS limits the number of requests, and asked for a longer wait than Cluster Backup allows. */
  limited: { category: 'failed', next: 'Try again later.' },
  /** The service refused the request. The message contains its text. Nothing was started. */
  refused: {
    category: 'refused',
    next: 'Change the value that the service names, then try again.',
  },
  /** The service, or the router in front of it, failed. The message contains its text. */
  failed: {
    category: 'failed',
    next: 'Try again. If the problem persists, check the logs of dcos-backup-master and dcos-adminrouter on the masters.',
  },
  /** The response is a web page, or JSON in an unknown format. */
  notDcos: {
    category: 'failed',
    next: 'Check that `address` is that of a DC/OS master, and that no proxy responds in its place.',
  },
  /** The service is already making or restoring a backup, and can do only one thing at a time. Nothing was started. */
  busy: {
    category: 'refused',
    next: 'Wait until it has finished: the list of backups shows its status.',
  },
  /** The service has no backup with this ID. */
  unknownBackup: { category: 'usage', next: 'List the backups and choose one of them.' },
  /** The backup is not complete, so it can't be restored. */
  notRestorable: { category: 'refused', next: 'Choose a backup that is STATUS_READY.' },
  /** The service reported that the backup failed. The message contains the reason, if there is one. */
  backupFailed: {
    category: 'failed',
    next: 'Fix the problem that the service reports, then try again. For details, see the log of dcos-backup-master on the masters.',
  },
  /** The service reported that the restore failed. Marathon may or may not have changed. */
  restoreFailed: {
    category: 'failed',
    next: 'First check what Marathon is running: it may have changed. Fix the reported problem, then restore again.',
  },
  /** The restore was requested, but the service never reported its result. */
  restoreUnconfirmed: {
    category: 'failed',
    fix: 'planRestore',
    next: 'Before you restore again, check what Marathon is running, and the log of dcos-backup-master on the masters.',
  },
  /** The request to delete a backup got no response, and it is not known whether the backup was deleted. */
  removeUnconfirmed: {
    category: 'failed',
    next: 'List the backups again: if it is still there, delete it again.',
  },
  /** A backup is no longer listed. */
  vanished: {
    category: 'failed',
    next: 'Each backup is stored on one master, and behind a load balancer another one may respond. Set `address` to a single master and list the backups again.',
  },
  /** The service reported no progress of a backup for `timeouts.silence`. It may still be working. */
  silent: {
    category: 'failed',
    next: 'The service may still be working: list the backups. To allow more time, raise `timeouts.silence`.',
  },
});
