import { advise, perCaller, terminalCommand } from '../../core/advice';
import { errorTable } from '../../core/errors';

/**
 * Docker Swarm. A volume that can't be read (`swarm.changedMeanwhile`, `swarm.volumeLost`) is left out and named, and
 * the rest of the backup is kept. These two errors fail a backup only if nothing else was requested.
 */
export const swarmErrors = errorTable('swarm', {
  /** The engine of a rehearsal could not be started, or a temporary volume could not be used. */
  noScratch: {
    category: 'failed',
    next: 'Run it as root on a Linux machine (not in a container) with dockerd, unshare and ip on PATH. Or name an engine for it in `policy.rehearse.host`.',
  },
  /** The engine in `policy.rehearse.host` belongs to the cluster, or is used for something else. The engine was not changed. */
  notForDrills: {
    category: 'refused',
    next: 'Name an engine in `policy.rehearse.host` that is used only for rehearsals. It must not be in a swarm or have volumes.',
  },
  /** The operation needs a swarm manager, but the engine is not a manager. */
  noManager: {
    category: 'refused',
    next: 'Use the engine of a manager of this swarm. To list the managers, run docker node ls on any manager.',
  },
  /** The manager was restarted with autolock on, and needs its unlock key. */
  locked: {
    category: 'refused',
    next: 'Unlock it with docker swarm unlock and its unlock key, then try again.',
  },
  /** The swarm has lost its quorum, so its managers can't process requests. */
  noLeader: {
    category: 'refused',
    fix: 'recover',
    next: 'Start enough managers, or recover this cluster.',
  },
  /** An engine under `engines` belongs to a different node than its `node` field names. */
  wrongNode: {
    category: 'usage',
    next: "Correct `node` or the engine's address in cluster-backup.jsonc.",
  },
  /** An engine under `engines` belongs to another swarm. */
  otherCluster: {
    category: 'usage',
    next: 'List only engines of one cluster under `engines`.',
  },
  /** A stack, service or volume that was selected for the backup does not exist in the cluster. */
  unknownItem: {
    category: 'usage',
    next: advise`Use the name of an existing object. ${perCaller('"cluster-backup ls CLUSTER --live" lists them.', 'The Clusters view lists them.')}`,
  },
  /** The services that a restore has to stop did not stop in time, and were started again. */
  notDrained: {
    category: 'failed',
    next: 'Check why its tasks do not stop, or raise `timeouts.drain`. The services were started again.',
  },
  /** Another run, on this or another machine, has stopped a service of this cluster. */
  busy: {
    category: 'refused',
    next: advise`Wait until the other run ends, or cancel it. If it was interrupted, run ${terminalCommand('repair', 'CLUSTER', '--clean-up')} on the same machine. If that machine is lost, scale the service by hand and remove its label cluster-backup.held.`,
  },
  /**
   * The engine still waits for the rest of an upload of an interrupted restore, because it has not noticed that the
   * connection is dead. If that data arrives, it overwrites files. So nothing is restored or started until then.
   */
  uploadOpen: {
    category: 'refused',
    next: 'End that connection on the engine’s machine: stop the leftover "docker system dial-stdio" of ssh, or restart the proxy in front of the engine, or restart Docker. Then run this again.',
  },
  /** A volume was deleted after it was listed and before it was read. */
  volumeLost: {
    category: 'failed',
    next: 'Try again.',
  },
  /** A file in a volume shrank while the engine was sending it, so the engine ended the tar stream early. */
  changedMeanwhile: {
    category: 'failed',
    next: 'Try again, or back up in mode "consistent", which pauses the containers that write to it.',
  },
  /** Files have ACLs or extended attributes, but not all of them could be listed. No backup was made. */
  attributesUnread: {
    category: 'failed',
    next: 'Try again. If that fails too, make incremental backups, which read them in another way.',
  },
  /** A cold copy of the Raft state was requested, but the engine is still running. */
  engineRunning: {
    category: 'refused',
    next: 'Stop the engine first: systemctl stop docker docker.socket.',
  },
  /** There is no Raft state to copy: the engine is not a manager, or `swarmFolder` is not a manager's folder. */
  noRaftState: {
    category: 'refused',
    next: 'Set `swarmFolder` to the folder `swarm` in a manager’s data root.',
  },
  /** A new network got no addresses, because another network uses its subnet. The new network was deleted. */
  subnetTaken: {
    category: 'failed',
    next: 'Remove the network that uses these addresses, or accept `subnetTaken` to use other addresses.',
  },
});
