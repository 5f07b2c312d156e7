import { advise, commandPart, perCaller } from '../../core/advice';
import { errorTable } from '../../core/errors';

/** Vault needs its key service to make or accept a snapshot, and does not report when that service fails. */
export const KEY_SERVICE_ADVICE =
  "The key service for auto-unseal may be unreachable, or refuse this server. Check the seal's credentials and the leader's log. Do not restart a server before that, because it could stay sealed.";

/** A server that can't set up any audit device seals itself during a restore, and later never becomes the leader. */
export const AUDIT_SETUP_ADVICE =
  'Look for "failed to create audit entry" in the log of the servers. If it names a file, run "mkdir -p FOLDER && touch FILE && chown USER FILE" on each server, with the user that runs Vault. If it names syslog, start that service.';

/** Disabling a device is a request too, so the device has to work once more. */
export const auditRequestAdvice = (program: string) =>
  `Look for "failed to audit" in the leader's log. If it names a file, free space for it. If it names a socket or syslog, start the receiver. If that is gone, give its address to any machine, and run "socat -u TCP-LISTEN:PORT,fork,reuseaddr STDOUT" there. Then "${program} audit disable PATH" deletes the device, with a token from the time of the backup.`;

export const sealedAdvice = (cluster: string) =>
  advise`Unseal the server with "vault operator unseal", or with ${commandPart({ type: 'recover', step: 'unseal' }, cluster)}. With auto-unseal, check that the server can reach its key service.`;

/** HashiCorp Vault and OpenBao. The codes that start with `vault.` are about the backup folder. */
export const vaultErrors = errorTable('hashicorpVault', {
  /** The configuration of the cluster is not valid: its address, its login, or a file that it names. */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc.',
  },
  /** The token lacks a permission, or no token is set. */
  denied: {
    category: 'refused',
    next: 'Use a token or an AppRole whose policy allows this. A backup needs "read" on sys/storage/raft/snapshot.',
  },
  /** The token has expired, was revoked, or belongs to another cluster. */
  tokenInvalid: {
    category: 'refused',
    next: 'Enter a token that is valid in this cluster. For scheduled backups, use an AppRole: `roleId` and `secretId`.',
  },
  /** Vault refused the login with the AppRole. */
  loginRefused: {
    category: 'refused',
    next: 'Check `roleId`, `secretId` and `appRoleMount`. A secret ID can expire, or be limited to a number of logins.',
  },
  /** The server is sealed. */
  sealed: {
    category: 'refused',
    fix: 'recover',
    next: sealedAdvice('CLUSTER'),
  },
  /** The server is not initialized, so it has no data. */
  notInitialized: {
    category: 'refused',
    next: 'Check the address. To restore into a new server, first run "vault operator init" and unseal it.',
  },
  /** The cluster has no leader, so backups and restores are not possible. */
  noLeader: {
    category: 'refused',
    fix: 'recover',
    next: 'Start and unseal more than half of the servers, then try again.',
  },
  /** The server is a standby, and the address of its leader is not one that may get the token. */
  leaderNotTrusted: {
    category: 'refused',
    next: 'List the addresses of all servers in `address`, or use https:// and set `caFile` to the CA of the servers.',
  },
  /** The cluster does not use Raft storage, so it can't make snapshots. */
  noRaft: {
    category: 'refused',
    next: 'Back up the storage with its own tools, or move to Raft storage with "vault operator migrate".',
  },
  /** Vault refused a snapshot from another cluster, or from before a rekey. Nothing was changed. */
  otherKeys: {
    category: 'refused',
    next: perCaller(
      'If you have the unseal keys of the backup, you can force the restore: run the same command with --accept hashicorpVault.force.',
      'If you have the unseal keys of the backup, you can force the restore: confirm the second plan.',
    ),
  },
  /** Vault refused a snapshot that its seal could never open. Nothing was changed. */
  otherSeal: {
    category: 'refused',
    next: 'Restore into a cluster with the seal that the backup was made with.',
  },
  /** The upload of the snapshot was cut. Nothing was changed. */
  restoreNotSent: {
    category: 'failed',
    next: "The cluster is unchanged. Raise `http_read_timeout` (default: 30 s) in the servers' listener, or restore over a faster connection. Also check the size and time limits of any proxy.",
  },
  /** Vault did not accept the snapshot. Nothing was changed. */
  restoreRejected: {
    category: 'refused',
    next: 'The cluster is unchanged. Correct what the message names, then restore again.',
  },
  /** Vault received the snapshot, and may or may not have applied it. */
  restoreUnconfirmed: {
    category: 'failed',
    fix: 'planRestore',
    next: `Check the leader's log and "vault status" on each server before you restore again.`,
  },
  /** Vault accepted the snapshot, and serves no requests until it is unsealed. */
  restoreSealed: {
    category: 'failed',
    fix: 'recover',
    next: 'Unseal each server with the unseal keys of the backup.',
  },
  /** A server refused an unseal key, or the keys do not belong together. */
  keyRefused: {
    category: 'refused',
    next: 'Check the keys. After a restore, those from the time of the backup apply. If they are right, restart the server and enter them again.',
  },
  /** The temporary server for a rehearsal or a single secret could not be isolated or started, or it failed. */
  noTemporaryServer: {
    category: 'failed',
    next: "Install Vault or OpenBao in the cluster's version. The packages util-linux, coreutils and iproute2 have the other programs.",
  },
  /** The unseal keys of a snapshot are missing, too few, or not keys. */
  keysNeeded: {
    category: 'usage',
    next: 'Try again, and enter the unseal keys from the time of the backup. In a script, use --keys-file or --keys-env.',
  },
  /** The temporary server could not open a snapshot with the given keys. */
  notUnsealed: {
    category: 'failed',
    next: 'Use the unseal keys from the time of the backup. If they are right, use another backup.',
  },
  /** The address belongs to another program. */
  notVault: {
    category: 'refused',
    next: "Check the address. Vault's API usually has the port 8200.",
  },
  /** Vault refused a request; the message has its reason. */
  refused: {
    category: 'refused',
    next: 'Correct what the message names, then try again.',
  },
  /** Vault could not complete a request. */
  failed: {
    category: 'failed',
    next: "Try again. If the problem persists, check the log of Vault's leader.",
  },
});
