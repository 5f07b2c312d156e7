import { UNCONFIRMED_RESTORE_ADVICE } from '../../core/advice';
import { errorTable } from '../../core/errors';

export const START_NEW_SERVERS =
  'If all servers are lost, start empty ones with the same Consul version, datacenter, gossip key and TLS certificates, and restore a backup.';
export const BOOTSTRAP_ACLS =
  'On new servers that are still empty, run "consul acl bootstrap", and use its SecretID as the token until the restore is done.';

/**
 * HashiCorp Consul. `consul.restoreUnconfirmed` is the only error that leaves it unknown whether a restore changed
 * the cluster.
 */
export const consulErrors = errorTable('consul', {
  /** The configuration of the cluster is not valid: its address, or a file that it names. */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc.',
  },
  /** The server of a rehearsal could not be started. */
  noScratch: {
    category: 'failed',
    next: 'Install the program "consul" on this machine, in the cluster\'s version or a newer one, or pull its image to the Docker engine of this machine.',
  },
  /** The token lacks a permission; the message names it. */
  denied: {
    category: 'refused',
    next: 'Use a token whose policy has acl = "write", e.g. the built-in policy global-management.',
  },
  /** The token does not exist in this Consul cluster. */
  tokenUnknown: {
    category: 'refused',
    fix: 'enterSecrets',
    next: `Enter a token that is valid in this cluster: after a restore, one from the time of the backup. ${BOOTSTRAP_ACLS}`,
  },
  /** The cluster has no leader, so consistent backups and restores are not possible. */
  noLeader: {
    category: 'refused',
    fix: 'recover',
    next: 'Start enough servers to elect a leader, or back up in mode "stale" to save the data of a follower.',
  },
  /** The agent is not in the configured `datacenter`, and has no route to it. */
  wrongDatacenter: {
    category: 'refused',
    next: 'Correct `datacenter`, or leave it out to use the one of the agent.',
  },
  /** A scheduled backup in mode `stale` was not made, because the server has had no contact with a leader for longer than `staleLimit`. */
  staleTooOld: {
    category: 'refused',
    next: 'To save the old data, back up by hand in mode "stale". Then reconnect the server, or recover the quorum.',
  },
  /** A consistent backup was refused, because a Consul server was not healthy. */
  degraded: {
    category: 'refused',
    next: 'Back up again, and repair the failed servers.',
  },
  /** Consul rejected the request because of its rate limit, even after several attempts. */
  rateLimited: {
    category: 'failed',
    next: "Try again later, or raise the request limit in Consul's configuration.",
  },
  /** Consul reported an internal error. The message contains its text. */
  serverError: {
    category: 'failed',
    next: 'Check the log of the Consul servers for the cause.',
  },
  /** A value is larger than Consul's own configuration allows (status 413). It was not written. */
  tooLarge: {
    category: 'refused',
    next: "Raise `limits.kv_max_value_size` and `limits.txn_max_req_len` in Consul's configuration, or restore the whole backup.",
  },
  /** A proxy in front of Consul refuses a request of this size (status 413). Nothing was changed. */
  tooLargeForProxy: {
    category: 'refused',
    next: 'Allow larger requests in the proxy (nginx: client_max_body_size), or restore through the address of a Consul server.',
  },
  /** The server at this address does not respond like Consul's HTTP API. */
  notConsul: {
    category: 'failed',
    next: 'Check that the address is that of a Consul agent, and that the path after the host is right.',
  },
  /** Consul did not accept the snapshot. The cluster is unchanged. */
  restoreRejected: {
    category: 'failed',
    next: 'The cluster is unchanged. Verify the backup, and check the log of the Consul servers.',
  },
  /** The connection was closed before the whole snapshot was sent. The cluster is unchanged. */
  restoreNotSent: {
    category: 'failed',
    next: 'The cluster is unchanged. Check that the token has acl = "write" (without it, Consul closes the connection), then try again.',
  },
  /**
   * The restore is complete, but the token for the check is not valid, so the result was not compared with the
   * backup.
   */
  restoreUnchecked: {
    category: 'failed',
    fix: 'planRestore',
    next: 'The restore is complete: do not repeat it. Set a token from the time of the backup in the configuration, and compare with a restore plan (--dry-run).',
  },
  /** Consul received the whole snapshot, but did not confirm the restore. It may or may not have been applied. */
  restoreUnconfirmed: {
    category: 'failed',
    fix: 'planRestore',
    next: UNCONFIRMED_RESTORE_ADVICE,
  },
});
