import { UNCONFIRMED_RESTORE_ADVICE } from '../../core/advice';
import { errorTable } from '../../core/errors';

/** HashiCorp Nomad. Only `nomad.restoreUnconfirmed` leaves it unknown whether a restore changed the cluster. */
export const nomadErrors = errorTable('nomad', {
  /** The address of the cluster, or a file that its settings name, can't be used. */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc, or the NOMAD_ variables.',
  },
  /** The server at this address does not respond like Nomad's HTTP API. */
  notNomad: {
    category: 'failed',
    next: 'Check that the address is that of a Nomad agent. Its default port is 4646.',
  },
  /** The token is missing, unknown or expired, or lacks a permission. Nomad responds to all of these alike. */
  denied: {
    category: 'refused',
    next: 'Use a token that is valid in this cluster and has the permission. A management token has all permissions.',
  },
  /** The cluster has no leader, so consistent backups and restores are not possible. */
  noLeader: {
    category: 'refused',
    fix: 'recover',
    next: 'Start enough servers to elect a leader, or back up in mode "stale" to save the data of a follower.',
  },
  /** An undo did not purge a job, because Nomad was still placing it. That can crash a server. */
  stillPlacing: {
    category: 'refused',
    next: 'Wait until "nomad eval list -status pending" does not list the job, then undo again.',
  },
  /** The agent has no route to the configured region. */
  wrongRegion: {
    category: 'refused',
    next: 'Correct `region` or NOMAD_REGION, or set neither to use the region of the agent.',
  },
  /** A server has joined or left. Nomad makes no snapshot until the next write. */
  needsWrite: {
    category: 'failed',
    next: 'Cause a write, for example with `nomad system reconcile summaries`, then try again.',
  },
  /** In mode `stale`, the server has had no contact with a leader for longer than `staleLimit`. */
  staleTooOld: {
    category: 'refused',
    next: 'Use a server that is connected to the leader, or raise `staleLimit` to accept older data.',
  },
  /** The snapshot that arrived does not have the checksum that Nomad sent with it. Nothing was stored. */
  digestMismatch: {
    category: 'failed',
    next: 'Try again. If it happens again, check the log of the Nomad servers, and any proxy in between.',
  },
  /** Nomad, or a proxy in front of it, refused a request. The message contains its text. */
  refused: { category: 'refused', next: 'Fix the problem in the message, then try again.' },
  /** Nomad reported an internal error. The message contains its text. */
  serverError: { category: 'failed', next: 'Check the log of the Nomad servers for the cause.' },
  /** Nomad did not accept the snapshot. The cluster is unchanged. */
  restoreRejected: {
    category: 'failed',
    next: 'The cluster is unchanged. Verify the backup, and check the log of the Nomad servers.',
  },
  /** The connection was closed before the whole snapshot was sent. The cluster is unchanged. */
  restoreNotSent: {
    category: 'failed',
    next: 'The cluster is unchanged. Check that the token is a management token, and that no proxy in between limits the size of a request; then try again.',
  },
  /** Nomad received the whole snapshot, but did not confirm the restore. It may or may not have been applied. */
  restoreUnconfirmed: {
    category: 'failed',
    fix: 'planRestore',
    next: UNCONFIRMED_RESTORE_ADVICE,
  },
  /** The restore is complete, but the result could not be compared with the backup, usually for lack of a valid token. */
  restoreUnchecked: {
    category: 'failed',
    fix: 'planRestore',
    next: 'The restore is complete: do not repeat it. Set a management token from the time of the backup in the configuration, and compare with a restore plan (--dry-run).',
  },
  /** The server of a rehearsal could not be started. */
  noRehearsalServer: {
    category: 'failed',
    next: 'Install the program "nomad" on this machine, in the cluster\'s version or a newer one.',
  },
});
