import type { Readable } from 'node:stream';
import type {
  BackupScope,
  ConflictPolicy,
  ClusterStatus,
  Inventory,
  Manifest,
  RestoreChoices,
  ChangeResult,
} from '../model/model';
import type {
  CachedReads,
  PlannedChange,
  RestorePlan,
  RestorePlanItem,
  FileListings,
} from '../model/plan';
import type { BackupRequest, BackupSource } from './backup';
import type { DataReader } from './repositories';
import type { RunContext } from '../model/run';
import type {
  ProgramAnswer,
  ServerAnswer,
  SnapshotReport,
  TablesByServer,
} from '../model/snapshot';
import type { DataSite, PlannedData, Replacement, Standstill } from './places';

export interface RestoreCheck {
  /** E.g. `KVS`. */
  name: string;
  expected: number;
  /** Undefined if it could not be checked. */
  found: number | undefined;
  /** It differs only because programs have written since the restore, so it has no `found`. */
  isWrittenSince?: true;
  /** This version of the cluster does not list such objects completely, so no restore could have a `found`. */
  isUnlisted?: true;
}

/**
 * Talks to one cluster. With no further methods, it restores nothing from a backup folder: that fits a platform that
 * stores its own backups, and at most writes exports to a backup folder.
 */
export interface Adapter {
  /** The type's own clients, for the functions of its `Capabilities`. Shared code only passes them on. */
  readonly connections?: unknown;
  /** Returns the cluster's status. Throws if the cluster is unreachable or denies access. */
  status(context: RunContext): Promise<ClusterStatus>;
  /**
   * Throws if the cluster would refuse a backup with these credentials. Changes nothing. Absent if `status` needs the
   * same permissions as a backup.
   *
   * @param mode undefined for the default mode
   */
  testAccess?(mode: string | undefined, context: RunContext): Promise<void>;
  /**
   * Starts a backup for the backup folder. The stream fails if the cluster cuts it off. A refusal is an error of
   * category `refused`. Absent if every mode is `hosted`.
   */
  backup?(request: BackupRequest, context: RunContext): Promise<BackupSource>;
  /**
   * Returns the options that *Add Cluster* offers for a list field. The connection has the answers so far, and may lack
   * all later fields.
   */
  setupOptions?(field: string, context: RunContext): Promise<SetupOption[]>;
  /** Returns the cluster's current counts. Kinds that these credentials can't count are absent. */
  inventory(context: RunContext): Promise<Inventory>;
  /** Returns the tables that these database servers have now, without those that do not respond. It changes nothing. */
  currentTables?(
    saved: TablesByServer,
    knownFolders: BackupRequest['knownFolders'],
    context: RunContext,
    /** Those of the restore that asks, which may name its target. */
    choices?: RestoreChoices,
  ): Promise<TablesByServer>;
  /** Asks these database servers once whether they work, without those that have no process. It changes nothing. */
  askDatabases?(
    saved: TablesByServer,
    knownFolders: BackupRequest['knownFolders'],
    context: RunContext,
  ): Promise<Record<string, ServerAnswer>>;
  /** Lists the work that an interrupted run left, e.g. services to restart. It works also if the cluster is down. */
  interrupted?(): Promise<string[]>;
  /** Says that this adapter only serves a check that runs often, which must start nothing in the cluster. */
  expectRoutineCheck?(): void;
  /** Finishes that work, and returns messages about it. The caller has the cluster's lock. */
  resume?(context: RunContext): Promise<string[]>;
  /** Set if the type has volumes, folders or claims. */
  readonly site?: DataSite;
  /** Set if the adapter of a plan can serve the next plan or the restore. It forgets what may have changed since. */
  reuse?(): void;
  /** Closes all connections. */
  close(): Promise<void>;
}

/** The input for restoring a whole snapshot. */
export interface WholeRestoreRequest {
  content: SnapshotReport;
  /** Undefined for a file that is not in a backup folder. */
  manifest?: Manifest | undefined;
  /** The answers to the plan's questions, and the codes that the user accepts. */
  choices: RestoreChoices;
  /** The secrets that the plan asks for (`PlanLine.asks`), in base64. Never stored or shown. */
  payloads: Readonly<Record<string, string>>;
}

export interface SnapshotUpload extends WholeRestoreRequest {
  stream: Readable;
  /** The bytes of the stream, if known. */
  size: number | undefined;
  /** Ends the stream and starts it again, for a cluster that has refused the first upload. */
  reopen?: () => Promise<Readable>;
}

/** The system's own part of a plan. */
export interface WholeRestorePlan {
  items: RestorePlanItem[];
  /** Why no safety backup can be made. The restore is then refused, unless the user wants none. */
  noSafetyBackup?: string;
  /** The target has no data that a safety backup could save. */
  needsNoSafetyBackup?: true;
  /** Existing data is deleted before the first byte is sent, so the whole backup is verified again first. */
  removesFirst?: boolean;
  /** The answer is passed to `checkRestored`. */
  asksForSecret?: RestorePlan['asksForSecret'];
}

/** The adapter of a system that replaces all its data with a snapshot. */
export interface WholeAdapter extends Adapter {
  backup: NonNullable<Adapter['backup']>;
  /** The system's own lines of a restore plan: versions, record types, CA, tokens. */
  planRestore(request: WholeRestoreRequest, context: RunContext): Promise<WholeRestorePlan>;
  /** Sends a verified snapshot to the cluster. It is never retried automatically. */
  restore(request: SnapshotUpload, context: RunContext): Promise<void>;
  /**
   * Waits until the cluster responds again, and compares its contents with the snapshot.
   * @param secrets replace the cluster's secrets if the restore brought back other tokens
   */
  checkRestored(
    request: WholeRestoreRequest,
    secrets: Readonly<Record<string, string>>,
    context: RunContext,
  ): Promise<RestoreCheck[]>;
  /** Asks the cluster what it has now, if a backup's objects don't show that. A failure is one of the facts. */
  describeRestored?(context: RunContext): Promise<[name: string, value: string][]>;
}

/** The input for restoring single objects. */
export interface ItemisedRequest {
  content: SnapshotReport;
  /**
   * Returns the backup's plain bytes from the start. Destroy a stream that is not read to its end.
   *
   * @param forWriting set if the bytes are written to the cluster. With `verified`, the stream ends only if they are
   *   those that the plan has verified. With `compared`, the adapter compares what it reads with `content` itself
   */
  open: (forWriting?: 'verified' | 'compared') => Promise<Readable>;
  /** The repositories of an incremental backup. */
  data?: DataReader | undefined;
  /** From `listFiles` and from earlier plans of this backup. What they lack has to be read. */
  listings?: FileListings | undefined;
  /** Those of an earlier plan that need not be repeated. */
  cachedReads?: CachedReads | undefined;
  choices: RestoreChoices;
  /**
   * Values that the backup can't contain and the user gave, in base64, by the ID of the change. Never stored or shown.
   */
  payloads: Readonly<Record<string, string>>;
  /** How the safety backup is encrypted. Undefined if none is made. */
  safetyBackup?: Pick<BackupRequest, 'encryption'> | undefined;
}

/** A restore whose source is resolved. It changes nothing until its plan is applied. */
export interface OpenedRestore {
  /** The request's `content` with the IDs of the plan, if a clone has others than the backup. */
  content?: SnapshotReport;
  /** Reads what these changes need from repositories, so that damage is found before anything is stopped or replaced. */
  verifyData?(changes: readonly PlannedChange[], context: RunContext): Promise<void>;
  plan(context: RunContext): Promise<ItemisedPlan>;
}

/** What the core gives a plan to write with. */
export interface WriteAccess {
  /** Set if the plan has `data`. */
  replacement?: Replacement | undefined;
  /** For `holdsWriters`. Each call makes a safety backup, which replaces that of the previous call. */
  save?: ((standstill: Standstill) => Promise<unknown>) | undefined;
  /** As `Adapter.askDatabases`, so that a writer can start a database before its clients. */
  askDatabases?: ((servers: TablesByServer) => Promise<Record<string, ServerAnswer>>) | undefined;
  reportProgram?: ((answer: ProgramAnswer) => void) | undefined;
}

export interface ItemisedPlan {
  /** A blocker stops the whole restore. */
  items: RestorePlanItem[];
  /** In the order in which they are carried out. */
  changes: PlannedChange[];
  /** The choices for the restore, if planning has completed them. */
  choices?: RestoreChoices;
  /** As `RestorePlan.conflictPolicies`. */
  conflictPolicies?: ConflictPolicy[];
  /** The scope of a safety backup that can undo all chosen changes. */
  safety?: BackupScope;
  /** Where that backup is made, as `BackupChoices.on`. */
  safetyOn?: string;
  /** For a safety backup that does not have the format of its cluster type. */
  safetyName?: { label: string; ending?: string };
  /** As in `RestorePlan`. */
  needsNoSafetyBackup?: true;
  /** Set if the databases can't be loaded into a running server. The cluster type's own adapter then plans, and adds this line. */
  stoppedServerLine?: RestorePlanItem | undefined;
  /** The places that the changes write. With it, `apply` gets a `replacement`. */
  data?: PlannedData;
  /** As `RestorePlan.clusterId`. */
  clusterId?: string;
  /** Reads that later plans can reuse. */
  cachedReads?: CachedReads;
  /** Those of the request, if planning has added to them. */
  listings?: FileListings;
  /** `apply` holds the writers of what it replaces, and only then asks for the safety backup. */
  holdsWriters?: true;
  /** Asks which of the running servers that this plan loads into are followed now, and which follow. */
  findFollowers?: () => Promise<TablesByServer>;
  /**
   * Carries out the chosen changes, and then compares them with the cluster. Absent if the plan has a blocker that left
   * nothing to plan.
   *
   * @returns the result of each chosen change, even if some failed
   * @throws if it is cancelled or can't go on. The error's `changes` must have each change that was started
   */
  apply?: (access: WriteAccess, context: RunContext) => Promise<ChangeResult[]>;
}

/** An adapter of a system that is restored object by object. */
export interface ItemisedAdapter extends Adapter {
  backup: NonNullable<Adapter['backup']>;
  /**
   * Lists the files that a plan will ask about, while the backup is verified. It may stop reading at any time.
   *
   * @param stream the backup's plain bytes, which may be damaged
   */
  listFiles?(stream: Readable, choices: RestoreChoices, context: RunContext): Promise<FileListings>;
  openRestore(
    request: ItemisedRequest,
    context: RunContext,
  ): OpenedRestore | Promise<OpenedRestore>;
}

/** Whether a restore goes object by object. A system that supports both ways does so if objects were chosen. */
export function isItemised(
  adapter: Adapter,
  { only }: Pick<RestoreChoices, 'only'> = {},
): adapter is ItemisedAdapter {
  return 'openRestore' in adapter && (!('planRestore' in adapter) || only !== undefined);
}

/** Whether this system can restore backups from a backup folder. */
export function restoresFromBackupFolder(
  adapter: Adapter,
): adapter is WholeAdapter | ItemisedAdapter {
  return isItemised(adapter) || 'planRestore' in adapter;
}

/** A value that a cluster offers in *Add Cluster*. */
export interface SetupOption {
  value: string;
  label: string;
  description?: string;
  detail?: string;
}
