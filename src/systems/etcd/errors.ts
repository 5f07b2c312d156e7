import { errorTable } from '../../core/errors';

/** etcd. */
export const etcdErrors = errorTable('etcd', {
  /** An address of the cluster, its login, or a file that its settings name, can't be used. */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc, or the ETCDCTL_ variables.',
  },
  /** The server at this address does not respond like etcd's gRPC API. */
  notEtcd: {
    category: 'failed',
    next: "Check that the address is a member's client address, usually on port 2379, and whether it needs https:// and a client certificate.",
  },
  /** The login is missing or wrong, or lacks a permission. */
  denied: {
    category: 'refused',
    next: 'Set `user` and `password`, or a client certificate, of a user with the role "root".',
  },
  /** No member that responds has a leader. */
  noLeader: {
    category: 'refused',
    fix: 'recover',
    next: 'Start enough members to elect a leader, or back up in mode "stale" to save the data of one member.',
  },
  /** The addresses of a cluster lead to different clusters. */
  mixedClusters: {
    category: 'refused',
    next: 'List only the members of one cluster in `address`.',
  },
  /** etcd reported an error. The message contains its text. */
  serverError: {
    category: 'failed',
    next: "Check the member's log, and its alarms with `etcdctl alarm list`.",
  },
  /** etcd has no call that restores a snapshot. */
  manualRestore: {
    category: 'refused',
    next: 'Follow the steps of the plan on each member. To get back only keys or Kubernetes objects, select them: --only.',
  },
  /** The server of a rehearsal could not be started. */
  noRehearsalServer: {
    category: 'failed',
    next: "Install etcd and etcdutl (for 3.4: etcdctl) on this machine, in the cluster's version.",
  },
});
