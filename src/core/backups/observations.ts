import type { LastScheduled, OtherClusterCopy, RunTimes } from '../ports/folderRecords';
import type { ScheduleRecord } from '../model/scheduleRecord';

/** What was seen of a cluster besides its backups. What is absent is not known, and never counts against a verdict. */
export interface Observations {
  /** The processes that have run the cluster's schedules, newest first. */
  runners?: Runner[] | undefined;
  scheduleRecord?: ScheduleRecord | undefined;
  /** The last scheduled time that needs no further backup. */
  lastScheduled?: LastScheduled | undefined;
  /** Set if the newest restorable backup names the keys that the cluster had. */
  keys?: BackupKeys | undefined;
  /** `ClusterStatus.existing` of the last health check, unless the newest restorable backup is more recent. */
  existing?: string[] | undefined;
  /** The newest restorable backup, if the passphrase or key of this process does not open it. */
  unopened?: UnopenedBackup | undefined;
  /** The ID of the newest restorable backup, if its repository has lost files that it may need. */
  mayLackData?: string | undefined;
  /** Set until the user confirms the new cluster. */
  otherCluster?: OtherClusterCopy | undefined;
  /** The ID of the newest restorable backup, if the last health check has reached another cluster than that backup. */
  replacedSince?: string | undefined;
  /** The locations that are known to have unencrypted copies. */
  plainCopies?: string[] | undefined;
  /** The cluster was added from a location, and may still be empty. */
  awaitsRestore?: boolean | undefined;
  /** With `awaitsRestore`: the location has since got a backup from another machine. */
  madeElsewhere?: boolean | undefined;
  /** Set if the disk of the backup folder has no space for the next backup. */
  lowSpace?: DiskSpace | undefined;
  /** The recorded times of the runs. Set only if a jump of the clock can change what a prune deletes. */
  runTimes?: RunTimes | undefined;
  /** The open problems of the schedules that this user runs. */
  failedWork?: FailedWork[] | undefined;
}

export interface FailedWork {
  /** Such as `copy` or `heartbeat`. */
  work: string;
  text: string;
  next?: string | undefined;
}

export interface DiskSpace {
  freeBytes: number;
  neededBytes: number;
}

export interface Runner {
  /** `once` is `agent --once`. */
  kind: 'agent' | 'editor' | 'once';
  host: string;
  /** Of Cluster Backup. Releases up to 0.7.0 record none. */
  version?: string | undefined;
  /** When it was last seen, in milliseconds since 1970. */
  at: number;
  /** At the time of the observation. */
  isRunning: boolean;
  /** How often cron starts it, if that is known. */
  everyMinutes?: number | undefined;
  /** No scheduler starts it again. */
  isStopped?: true;
  /** Set if this user's crontab on this machine has started it. */
  cron?: CronState;
}

/** Hashes that identify a user's crontab on a machine, and the agent's line in it. */
export interface CronJob {
  crontab: string;
  line: string;
}

/** `removed`: the crontab no longer has the line. The others are states of the daemon. */
export type CronState = 'running' | 'stopped' | 'notKnown' | 'removed';

export interface BackupKeys {
  id: string;
  ofBackup: string;
  /** Set if the same cluster has reported its keys since the backup. */
  ofCluster?: string | undefined;
}

export interface UnopenedBackup {
  id: string;
  /** `lost`: the passphrase was stored, and is gone. */
  by: 'passphrase' | 'privateKey' | 'lost';
}

/** Adds the result of testing this process's secrets to a list of backups. */
export function withUnopened<L extends { observed?: Observations | undefined }>(
  list: L,
  unopened: UnopenedBackup | undefined,
): L {
  return unopened === undefined ? list : { ...list, observed: { ...list.observed, unopened } };
}
