import { errorTable, hasCode, rewordError } from '../../core/errors';

/** Upsun and Platform.sh. */
export const upsunErrors = errorTable('upsun', {
  /** The configuration of the cluster is incomplete or not valid. */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc.',
  },
  /** The platform does not accept the API token. */
  badToken: {
    category: 'refused',
    fix: 'enterSecrets',
    next: 'Create a new API token in the console (My profile, API tokens) and enter it.',
  },
  /** The user of the token does not have permission. */
  denied: {
    category: 'refused',
    next: 'Use the API token of a user who has the role admin for environments of this type.',
  },
  /** The project, environment or backup does not exist, or the user can't see it. */
  unknown: {
    category: 'refused',
    next: 'Check the IDs of the project and the environment, and that the user of the token can see them.',
  },
  /** The API limits the number of requests, and asked for a longer wait than Cluster Backup allows. */
  limited: { category: 'failed', next: 'Wait as long as the message says, then try again.' },
  /** The API refused the request. */
  refused: { category: 'refused', next: 'Fix the problem in the message, then try again.' },
  /** The API reported an internal error (5xx). */
  apiFailed: {
    category: 'failed',
    next: 'Try again. If the problem persists, check the status page of the platform.',
  },
  /** The server at this address does not respond like the API of Upsun. */
  notApi: {
    category: 'refused',
    next: 'Check `apiAddress`: https://api.upsun.com, or https://api.platform.sh; and `authAddress`.',
  },
  /** The project has no such environment. */
  unknownEnvironment: { category: 'usage', next: 'Choose one of the environments in the message.' },
  /** There is no backup with this ID. */
  unknownBackup: {
    category: 'usage',
    next: 'List the backups: this one may have been deleted, or may have expired.',
  },
  /** Only active environments can be backed up and restored to. */
  inactive: {
    category: 'refused',
    next: 'First activate the environment: the backup plan has a choice for it.',
  },
  /**
   * The platform does not allow a backup of this environment, although it is active and idle: the user of the token
   * lacks the role.
   */
  notOffered: {
    category: 'refused',
    next: 'Use the API token of a user who has the role admin for environments of this type.',
  },
  /** The platform did not report an activity for the request, or the connection was lost at that moment. */
  noActivity: {
    category: 'failed',
    next: 'Before you try again, check the activities of the environment in the console.',
  },
  /**
   * The backup, restore or deletion failed on the platform. The message contains the reason and the last lines of
   * its log.
   */
  activityFailed: {
    category: 'failed',
    next: 'Check its log, fix the problem, then try again.',
  },
  /** Somebody stopped the backup, restore or deletion on the platform. */
  activityCancelled: {
    category: 'failed',
    next: 'It was stopped on the platform. Start it again if you still need it.',
  },
  /** The environment collects changes until the next deployment. */
  staged: {
    category: 'failed',
    next: 'This environment collects changes before it deploys them. Deploy them in the console.',
  },
  /**
   * An activity made no progress, or the platform did not respond, for `timeouts.silence`. The activity may still
   * be running.
   */
  silent: {
    category: 'failed',
    next: 'Check the activity in the console. If it is only slow, raise `timeouts.silence`.',
  },
  /** ssh is missing, could not connect, or has lost its connection. */
  sshFailed: {
    category: 'failed',
    next: 'Check that OpenSSH is installed and can reach the platform, then try again.',
  },
  /** The key of the ssh server is not known, or has changed. */
  hostKey: {
    category: 'refused',
    next: 'Confirm the key with the vendor, and add it to ~/.ssh/known_hosts, for example by connecting once with ssh.',
  },
  /** A program that reads or writes a database or a mount has failed in the container of an app. */
  commandFailed: { category: 'failed', next: 'Fix the problem in the message, then try again.' },
  /** The platform accepted a backup policy, but stored other values. The message shows the differences. */
  retentionDiffers: {
    category: 'failed',
    next: 'Check the current backup policy, and set the missing values again.',
  },
});

/** Rethrows the error of a request for a project itself. The API responds alike if it is deleted or hidden. */
export function explainMissingProject(error: unknown, cluster: string): never {
  if (!hasCode(error, 'upsun.unknown')) throw error;
  throw rewordError(error, ({ message }) => ({
    message: `The project of "${cluster}" was not found, and may have been deleted. ${message}`,
    next: 'Check its ID, and that the user of the token can see it. A deleted project loses its backups on the platform: restore an export from the backup folder into a new project.',
  }));
}
