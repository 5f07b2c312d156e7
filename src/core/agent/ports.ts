import type { BackupList } from '../backups/backupList';
import type { VerdictReport } from '../verdict/verdictReport';
import type { EventKind } from '../config/hooks';
import type { PolicyConfig } from '../config/policy';
import type { ErrorInfo } from '../errors';
import type { Verification } from '../model/model';
import type { CopyReport } from '../operations/copy/copyTypes';
import type { PruneResult } from '../operations/prune/prune';
import type { CopyResult, CopyVerificationReport } from '../operations/verify/verifyCopies';
import type { CopySchedule } from '../schedule/copyVerificationDue';
import type { PolicyBackup } from '../backups/policyBackup';
import type { RetentionStop } from '../retention/guards';
import type { PolicyStatus } from '../policy/policyStatus';
import type { Clock, Log } from '../ports';
import type { MemoryStore, OpenProblem } from './clusterMemory';
import type { StorageKind } from '../time/interval';
import type { Selection } from '../protection/selection';

/** A cluster that the agent manages. */
export interface AgentCluster {
  /** Unique: the backup folder and the name. */
  key: string;
  name: string;
  policy: PolicyConfig;
  /** The configuration file that has its entry. */
  file?: string;
  /** Unless they make backups in the backup folder. */
  schedulesMake?: 'platformBackups' | 'exports';
  /** See `JudgedCluster.storage`. */
  storage?: StorageKind;
  selection?: Selection;
  /** See `JudgedCluster.encryption`. */
  encryption?: 'on' | 'undecided';
  /** Why the cluster's entry can't be read now. The last readable entry stays in use. */
  problem?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
  /** The entry was never read completely. The cluster is only listed and reported; nothing runs for it. */
  unread?: true;
  /** Set while the storage of the backups does not respond. No work is started then. */
  unreachable?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
}

/** The operations that the agent runs, provided by the caller. Each throws a `ClusterBackupError`. */
export interface AgentWork {
  /** Returns the clusters that have a policy. Reads the configuration again if it has changed. */
  clusters(): Promise<AgentCluster[]>;
  /**
   * Watches whether the storage of the backups responds.
   *
   * @param changed called when that changes for a cluster
   * @returns a function that stops watching
   */
  watch?(changed: () => void): () => void;
  /**
   * Lists the backups of a cluster in its backup folder, and on the platform if its schedules make them there.
   *
   * @param forVerdict also lists whatever else the verdict depends on, such as locations, which may be slow
   */
  backups(
    cluster: AgentCluster,
    forVerdict?: { signal: AbortSignal },
  ): Promise<BackupList<PolicyBackup>>;
  /** Asks the cluster for its status, which the next listing includes. */
  checkHealth?(cluster: AgentCluster, signal: AbortSignal): Promise<void>;
  /**
   * Runs `scheduledBackup`. Returns undefined if another agent has already made the backup.
   *
   * @param run `before` is called once, under the cluster's lock, when a backup is certain to start. If it throws, no
   *   backup is made and its error is passed on. Its signal is aborted with the run, also if only the run is cancelled
   */
  backUp(
    cluster: AgentCluster,
    run: {
      schedule: string;
      since: Date;
      before: (signal?: AbortSignal) => Promise<void>;
      reportProgress?: () => void;
    },
    signal: AbortSignal,
  ): Promise<{ id: string } | undefined>;
  /**
   * Runs `prune` without a plan.
   *
   * @param previousStop the guard that stopped the last prune, so that it is reported once and not after each backup
   */
  prune(
    cluster: AgentCluster,
    signal: AbortSignal,
    previousStop?: RetentionStop['code'],
    reportProgress?: () => void,
  ): Promise<PruneResult>;
  /** Runs `scheduledVerification`. */
  check(
    cluster: AgentCluster,
    id: string,
    signal: AbortSignal,
    reportProgress?: () => void,
  ): Promise<Verification | undefined>;
  /**
   * Compares a location with the backup folder, and updates its copies according to the policy.
   *
   * @param to the address of the location
   * @param onReport called before a failure is thrown, too
   * @returns false if another process is already copying
   */
  copy(
    cluster: AgentCluster,
    to: string,
    signal: AbortSignal,
    reportProgress?: () => void,
    onReport?: (report: CopyReport) => void,
  ): Promise<boolean>;
  /**
   * Asks a location whether the recorded copy of a backup is gone.
   *
   * @throws if that is not known
   */
  isCopyGone?(cluster: AgentCluster, to: string, id: string, signal: AbortSignal): Promise<boolean>;
  /** Returns the defects that runs by hand have found, each once. Never throws. */
  takeCopyDefects?(cluster: AgentCluster): Promise<Pick<CopyReport, 'to' | 'defects'>[]>;
  /** Verifies the copies that are due at a location. If none is, the location is not contacted. */
  verifyCopies(
    cluster: AgentCluster,
    request: { to: string; schedule: CopySchedule; onResult: (result: CopyResult) => void },
    signal: AbortSignal,
    reportProgress?: () => void,
  ): Promise<CopyVerificationReport>;
  /**
   * Rehearses the restore of a backup.
   *
   * @returns false if another process is already rehearsing
   * @throws if the rehearsal could not run, or failed
   */
  rehearse(
    cluster: AgentCluster,
    id: string,
    signal: AbortSignal,
    reportProgress?: () => void,
  ): Promise<boolean>;
  /** Cleans up what crashed or interrupted runs left in the backup folders and in the clusters. */
  cleanUp(signal: AbortSignal): Promise<void>;
  /** Called when the agent has stopped. Never throws. */
  stopped?(): Promise<void>;
}

/** An event for hooks and notifications. It contains no secrets. */
export interface AgentEvent {
  kind: EventKind;
  cluster: string;
  /** Set when it is sent: the ID of the cluster type, and the host name of the sending machine. */
  system?: string;
  machine?: string;
  /** ISO 8601. */
  at: string;
  /** For people. In a notification, it ends with the verdict. */
  text: string;
  /** Set in notifications: the text without the verdict. */
  happened?: string;
  /** Set in notifications. */
  verdict?: VerdictReport;
  /** Set in `recovered`: the events that had reported the solved problems. */
  solves?: readonly string[];
  /** Set in `recovered` if other problems remain. It is not sent itself. */
  hasOpenProblems?: boolean;
  /** Set if a problem is reported again: when it began, in ISO 8601. */
  since?: string;
  /** Decides who gets the notification of a problem. It is not sent itself. */
  routing?: {
    /** The key of the problem. */
    problem: string;
    /** The addressees that have been told already. */
    except: readonly string[];
    isForNewRecipients: boolean;
  };
  schedule?: string;
  backupId?: string;
  /** The requested objects that the backup lacks. */
  incomplete?: readonly string[];
  error?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
}

/** Runs hooks and sends notifications. */
export interface AgentHooks {
  /**
   * Runs the hooks before a backup.
   * @throws if a hook fails; no backup is made then
   */
  before(cluster: AgentCluster, event: AgentEvent, signal: AbortSignal): Promise<void>;
  /** Runs the hooks after a backup. A failure is only logged and passed to `notify`. */
  after(
    cluster: AgentCluster,
    event: AgentEvent,
    signal: AbortSignal,
    notify: (event: AgentEvent) => void,
  ): Promise<void>;
  /**
   * Calls a cluster's heartbeat, unless an unfinished cluster has the same address.
   *
   * @returns whether it was called
   */
  heartbeat?(
    cluster: AgentCluster,
    event: AgentEvent,
    unfinished: readonly AgentCluster[],
    signal: AbortSignal,
  ): Promise<boolean>;
  /** Sends a notification, and keeps it if that fails. Calls may overlap. Never throws. */
  notice(cluster: AgentCluster, event: AgentEvent): Promise<void>;
  /** Sends the kept notifications, also those of earlier processes, if another attempt is due. Never throws. */
  resend?(cluster: AgentCluster): Promise<void>;
  /** Says which notifications the last attempts did not deliver, and why. */
  undelivered?(): string[];
}

/** A clock that can also sleep, so that tests can simulate a year. */
export interface AgentClock extends Clock {
  /**
   * Resolves at that time, when the signal is aborted, or after a minute of real time, whichever is first. The caller
   * then checks again, so that neither a suspended machine nor a changed clock blocks it.
   */
  sleepUntil(time: Date, signal: AbortSignal): Promise<void>;
}

export interface AgentDependencies {
  work: AgentWork;
  hooks: AgentHooks;
  /** Without it, each process notifies its problems again. */
  memory?: MemoryStore;
  clock: AgentClock;
  log: Log;
  /** Returns at least 0 and less than 1, for the back-off. */
  random: () => number;
}

/** The agent's state of a cluster, for metrics and for people. Times are in milliseconds since 1970. */
export interface AgentClusterState {
  key: string;
  name: string;
  running?: { kind: 'backup' | 'prune' | 'check'; since: number };
  /** When the next backup or retry starts. Absent if none is scheduled. */
  next?: number;
  /** When this agent started its last scheduled backup, and, once that has ended, its duration in milliseconds. */
  lastAttempt?: number;
  lastDuration?: number;
  /** When the newest complete, restorable backup was started, by any process. */
  lastSuccess?: number;
  /** Why the last run failed. Cleared by the next success. */
  lastError?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
  /** Why the agent is blocked: the cluster's entry can't be read, or its backups can't be listed. */
  problem?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
  /** Due work is still waiting, because another run had the cluster's lock. */
  locked?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
  /** The problems that were notified, by this process or an earlier one, and are not solved. */
  openProblems?: Pick<OpenProblem, 'kind' | 'text' | 'next'>[];
  /** The runs since the agent started. An incomplete backup does not count as done. */
  runs: { done: number; incomplete: number; failed: number };
  failuresInARow: number;
  verdict: VerdictReport;
  standing: PolicyStatus;
  /** The number of backups, and their total size. */
  backups: number;
  bytes: number;
  /** The size of the newest backup, and the storage that it added. */
  newestBytes?: { size: number; added: number };
  /** How many requested objects the newest backup lacks. */
  incomplete: number;
  damaged: number;
  checksOverdue: number;
  /**
   * The oldest time at which a backup was last verified. For a backup that was never verified, its creation time
   * counts.
   */
  oldestCheck?: number;
  /** How many backups this agent has pruned since it started. */
  pruned: number;
  /** The copy locations, each with the error of its last attempt and the oldest verification of a copy. Absent if there are none. */
  copies?: {
    to: string;
    problem?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
    oldestCheck?: number;
  }[];
}

export interface AgentState {
  started: number;
  /** When the loop last ran. Absent before its first turn. */
  lastTurn?: number;
  clusters: AgentClusterState[];
  /** Why the configuration can't be read now. The last readable one stays in use. */
  error?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
  /** Set while no cluster has a policy. */
  noClusters?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
  /** Set if the agent's program was deleted, so that it could not be restarted. */
  programGone?: Pick<ErrorInfo, 'code' | 'message' | 'next'>;
}

/** One loop for all clusters. */
export interface Agent {
  /** Runs until the signal is aborted, then ends the running work and resolves. */
  run(signal: AbortSignal): Promise<void>;
  /** Does what is due, then resolves. It does not wait to retry a failed run. */
  runOnce(signal: AbortSignal): Promise<void>;
  state(): AgentState;
  /** Checks all clusters immediately, e.g. after the configuration has changed. */
  wake(): void;
}
