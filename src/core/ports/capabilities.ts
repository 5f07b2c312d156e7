import type { SnapshotReport } from '../model/snapshot';
import type { BackupScope, ContentsGroup, ItemSelector, Manifest } from '../model/model';
import type { PlanLine } from '../model/plan';
import type { BackupPlan, BackupRequest } from './backup';
import type { MountedFolders } from './folders';
import type { HostedBackups, HostedRetention } from './hosted';
import type { RunContext } from '../model/run';
import type { Undoer } from './undo';
import type { Recovery } from './quorumRecovery';
import type { DatabaseEntry, SelectionRule } from '../model/inventory';

/** A database, and how it is backed up. The `id` of a user's own dump is that of the dump. */
export interface ListedDatabase extends DatabaseEntry {
  /** Its container, service or workload. */
  owner?: string;
  /** Why it can't be dumped. */
  problem?: string;
}

/** A way in which a system can be backed up. */
export interface BackupModeInfo {
  id: string;
  title: string;
  description: string;
  /** The platform stores the backup, so it is made by `HostedBackups.create`, not by `backup`. */
  hosted?: boolean;
  /** The platform stores no label, so none is asked for. */
  unlabelled?: boolean;
  /** The mode of a safety backup if the cluster refuses this one. It must not disturb the cluster more than this one. */
  safetyFallback?: string;
}

/** A part of a backup that can be left out. */
export interface BackupPartInfo {
  id: string;
  title: string;
  description: string;
  byDefault: boolean;
  /** A backup without this default part is still one of the whole cluster. Its inventory names what it lacks. */
  isExtra?: boolean;
  /** It is only backed up if the backup is encrypted. */
  encrypted?: boolean;
}

/** What was chosen for a backup, and which of it could not be read. */
export interface PartialBackup {
  parts: readonly string[];
  /** Empty for the whole cluster. */
  only: readonly ItemSelector[];
  incomplete: readonly string[];
  folders?: Manifest['folders'];
}

/**
 * What a cluster type can do. An optional feature contains the functions that implement it, so a type has a feature
 * exactly if it implements it. Wrap them in `lazy`, because callers read the capabilities without loading any adapter.
 * Each function gets `Adapter.connections`.
 */
export interface Capabilities {
  /** The cause of the gap that a snapshot gets if its own cluster would not load it. */
  unloadableCause?: string;
  /** The kinds of objects in a snapshot whose loss is reported, by the names that users see. */
  watchedObjects?: Readonly<
    Record<
      string,
      {
        /** The name in `SnapshotReport.counts`. */
        count: string;
        /** Returns how many of them come and go by themselves. */
        transient?: (report: SnapshotReport) => number;
      }
    >
  >;
  /** Its clusters have the field `incremental`, and its adapter uses `BackupRequest.repositories`. */
  incremental?: true;
  /** Estimates the bytes of data in a backup within seconds. What is not measured in time is left out. */
  dataSize?(connections: unknown, context: RunContext): Promise<number>;
  /** Starts and removes the helper through which data is read and restored, and changes no data. Throws if that fails. */
  testHelper?(connections: unknown, context: RunContext): Promise<void>;
  /** Says what follows if a whole restore changes these entries of the cluster. */
  changeLines?(changedPaths: readonly string[]): Promise<PlanLine[]>;
  /** The code of the error if this user may not open the cluster's local socket. */
  socketDeniedCode?: string;
  /** The first one is the default. */
  modes: readonly BackupModeInfo[];
  /** The name for files in the backup folder that can't be restored: "Export". */
  exports?: { title: string; plural: string };
  /** The parts of a backup, if they can be chosen. */
  parts?: readonly BackupPartInfo[];
  /** A backup is planned before it starts. Read it with `needsBackupPlan`. */
  backupPlan?: {
    /** The IDs of the modes that need a plan. Default: all. */
    modes?: readonly string[];
    /** Asks the cluster what that backup would do, and changes nothing. */
    plan(connections: unknown, request: BackupRequest, context: RunContext): Promise<BackupPlan>;
  };
  /** Returns the fields of a cluster's entry that limit what is backed up. */
  selection?: (connection: unknown) => SelectionRule[];
  /** Its clusters have these fields, which give backups more access. See `PERMISSIONS`. */
  permissions?: readonly ('relay' | 'secretValues' | 'incremental')[];
  /** Backups contain the folders that the cluster mounts. */
  folders?: MountedFolders;
  /** Its clusters have the field `databases`. */
  databases?: {
    /** Without incremental backups, nothing is dumped. */
    needsIncremental?: true;
    /** Finds the running servers as a backup would, and changes nothing. */
    survey(
      connections: unknown,
      knownFolders: BackupRequest['knownFolders'],
      context: RunContext,
    ): Promise<ListedDatabase[]>;
  };
  /** The cluster's objects are shown in the tree. */
  contents?: ClusterContents;
  /** The kinds of objects that the cluster changes by itself. A confirmed restore does not ask again for them. */
  volatileKinds?: readonly string[];
  /**
   * Set if a backup's objects can be browsed. `live` names a backup mode without side effects that reads the cluster's
   * current contents. `restores`: single objects can be restored, so the adapter is an `ItemisedAdapter`.
   */
  inside?: {
    live?: string;
    /** Two backups differ even if nobody has changed the cluster, so a count of their changes would mislead. */
    alwaysDiffers?: true;
    /**
     * The smallest part of the cluster that contains an object; by default, all of it. Undefined if the object exists
     * only in backups. A slow part is read only on request.
     */
    liveScope?(path: string): { scope: BackupScope; isSlow: boolean } | undefined;
    /** The part of the cluster with all its objects, but without their data. Absent unless that is quick to read. */
    objectsScope?: BackupScope;
    /** Whether the object or the folder at a path can be restored without the others. */
    restores?: (path: string) => boolean;
    /** Whether the user has to select this object by itself, because it may have been deleted on purpose. */
    restoresOnlyByItself?: (path: string) => boolean;
    /** Answers `covers`. Without it, a backup that lacks something covers no path, and any other covers all. */
    covers?(backup: PartialBackup, path: string): boolean;
  };
  /** A single secret can be restored, but backups can't be browsed. So the user types the name for a selector. */
  secretByName?: { kind: string; prompt: string; example: string };
  /** A restore applies `RestoreChoices.patch`. */
  patches?: boolean;
  /** The changes between two backups can be undone. */
  undo?: {
    /** The kinds of objects whose changes can be undone. */
    kinds: readonly string[];
    /** All other kinds can be undone too, unless `Undoer.otherKindReason` has a reason. */
    anyKind?: boolean;
    /** The same kinds as a restore plan names them (`PlannedChange.kind`). Default: `kinds`. */
    changeKinds?: readonly string[];
    /** Limits what is read from the cluster, and what the safety backups contain. */
    scope?: BackupScope;
    /** The time in a backup's content is from our clock, not a server's, so it also orders imported files. */
    hasOwnTime?: boolean;
    /** It does not contact the cluster. */
    undoer(connections: unknown): Promise<Undoer>;
  };
  /**
   * Texts that describe given answers, because a plan no longer shows a question that was answered. The key is
   * `PlanQuestion.answer`, or its beginning up to a colon.
   */
  answers?: Readonly<Record<string, string>>;
  /** The answers with which a plan's page starts. A script has to give them itself. */
  usualAnswers?: Readonly<Record<string, string>>;
  /** Identifies the keys that a new backup would need, as `keyId` in its `source`. That can cost as much as a backup. */
  keyId?(connections: unknown, context: RunContext): Promise<string | undefined>;
  /** A guided recovery from a lost quorum. */
  recovery?: {
    read(connections: unknown, context: RunContext): Promise<Recovery>;
    /** Runs a step that the user has confirmed. Absent if the user runs all steps by hand. */
    runStep?(
      connections: unknown,
      step: string,
      answers: Readonly<Record<string, string>>,
      context: RunContext,
    ): Promise<Recovery>;
  };
  /** The platform stores its own backups. */
  hosted?: HostedBackups;
  /** The platform has its own retention settings. */
  retention?: { open(connections: unknown): Promise<HostedRetention> };
  /**
   * Unspecific file endings that the product uses for its own backups; `''` means no ending. Such files are imported if
   * their bytes have this format or are an OpenPGP message.
   */
  looseEndings?: readonly string[];
  /** The formats of other cluster types whose objects can be restored into this one. */
  otherFormats?: readonly string[];
  /** See `BackupSource.preEncrypted`. */
  mayEncryptItself?: boolean;
  /**
   * The server that makes the backup can be chosen (`BackupRequest.on`) from the objects of this kind in `contents`.
   */
  takenOn?: {
    kind: string;
    title: string;
    /** The IDs of the modes that offer this choice. Default: those that are not `hosted`. */
    modes?: readonly string[];
    /** All servers have the same data, so the choice does not affect what is backed up. */
    equal?: boolean;
  };
}

/** The objects of a running cluster. */
export interface ClusterContents {
  /** The groups of `list` in order, shown before the cluster is contacted. */
  groups: readonly { id: string; title: string }[];
  /** Names of codicons, by the ID of a group or the kind of an object. */
  icons?: Readonly<Record<string, string>>;
  /** What people call a kind of object, if that differs from its name in selectors. */
  kindTitles?: Readonly<Record<string, string>>;
  /** What a backup has besides the places of its inventory, if that is not all other objects. */
  unlisted?: string;
  /** Returns the ID of the object under which a place of the inventory is shown. Default: its own. */
  ownerOf?: (place: string) => string;
  /** The kinds of objects that can be backed up on their own. */
  scopes: readonly string[];
  /** The kinds among `scopes` that a replacing restore makes what they were: it also deletes what was added to them. */
  rollsBack?: readonly string[];
  list(connections: unknown, context: RunContext): Promise<ContentsGroup[]>;
  /** Lists the children of an object with `hasMore`. */
  listBelow?(connections: unknown, id: string, context: RunContext): Promise<ContentsGroup>;
  /** Single objects can be compared with a backup. */
  compare?: {
    kinds: readonly string[];
    /**
     * Returns the current text of an object in the form that a backup uses, or undefined if it does not exist.
     * @param id as in `PlannedChange`
     */
    liveText(connections: unknown, id: string, context: RunContext): Promise<string | undefined>;
  };
}
