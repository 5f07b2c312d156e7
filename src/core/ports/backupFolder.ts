import type { LockHolder } from '../model/run';
import type { Readable } from 'node:stream';
import type { ErrorInfo } from '../errors';
import type { BackupFile, HostedBackup, Manifest } from '../model/model';
import type { ListedRestore } from '../model/recordedRestore';
import type { MachineIdentity } from '../model/machineIdentity';

/** The manifest that a writer is given. The backup folder adds the file name, size and stored checksum. */
export type NewManifest = Omit<Manifest, 'bytes' | 'file' | 'sha256'> & {
  /** `asStored`: nothing was encrypted, so the content has the checksum of the stored file. */
  sha256: { content?: string | undefined };
};

/** Stands for the content's checksum if the content is stored unchanged. */
export const AS_STORED = 'asStored';

/** A backup being written. Nothing of it is visible until `commit` has returned. */
export interface BackupFolderWriter {
  /** The name of the file. `commit` may add the kind of backup to it. */
  readonly file: string;
  /** Appends, and resolves when the bytes are accepted (back-pressure). Don't change the chunk afterwards. */
  write(chunk: Uint8Array): Promise<void>;
  /**
   * Syncs and renames the file, then writes the manifest: last, so that a crash leaves no half backup.
   * The backup folder fills in `bytes` and `sha256.stored`, which it counted itself.
   */
  commit(manifest: NewManifest): Promise<BackupFile>;
  /** Removes what was written. Safe after a failure at any point. */
  abort(): Promise<void>;
}

/** What the name of a new backup's file is made of. */
export interface BackupName {
  id: string;
  cluster: string;
  /** The name that the file starts with. Default: the cluster's. */
  namedAfter?: string | undefined;
  /** Undefined for an import whose time is not known. */
  created: Date | undefined;
  label?: string | undefined;
  ending: string;
}

export interface BackupFolderLock {
  /** Aborted if the lock is lost, e.g. when another process took it while the machine was suspended. */
  readonly signal: AbortSignal;
  release(): Promise<void>;
}

/** A backup that is not listed because its manifest can't be read, and why. */
export interface BackupFolderProblem {
  /** The absolute path of the manifest. For copies, the address of the backup's file. */
  path: string;
  error: ErrorInfo;
}

/** A backup that was in the backup folder, and that Cluster Backup did not delete. */
export interface VanishedBackup {
  id: string;
  /** When it was made or imported, in milliseconds since 1970. */
  created: number;
}

/** The record of a cluster that was added from a location, whose older copies are another machine's. */
export interface ClusterTakeover {
  /** Neither a restore nor a manual backup was made since, so the cluster may be empty. */
  awaitsRestore: boolean;
  /** The recovery was a test, so the other machine still looks after its copies. */
  isTest?: boolean | undefined;
  /** The IDs of lost backup folders whose backups were downloaded, so that their copies are now ours. */
  refilledFrom?: string[] | undefined;
  /** The ID of the backup whose restore has ended the wait. */
  restored?: string | undefined;
  /** When the cluster was added, in ISO 8601. */
  at?: string | undefined;
  /** As the location has recorded them. They only say where to look, and never allow a deletion. */
  renames?: ClusterRename[] | undefined;
}

/** What shows which copies at a shared location are a cluster's own. */
export interface Lineage {
  /** That of this process. */
  machine: MachineIdentity;
  /** Of the backup folder, and of the lost ones at its path. */
  folderIds: string[];
  /** The writers whose cluster this machine has recovered: see `writerOf`. */
  continues: string[];
  /** A set-up has added the cluster, so it replaces no other. */
  isNew?: boolean;
}

/** A place of a backup that a restore has written under another ID, such as that of another node. */
export interface MovedPlace {
  from: string;
  /** With a final slash, the missing files are back, but newer files were kept instead of others. */
  to: string;
  /** ISO 8601. */
  at: string;
}

/** The newest restorable copy at a location whose copies are of another cluster. */
export interface OtherClusterCopy {
  id: string;
  /** ISO 8601. */
  created: string;
  location: string;
}

/** What is known about a cluster that had the name before. */
export interface OtherClusterRecord {
  /** When the user last confirmed a new cluster, in ISO 8601. That covers all earlier copies. */
  confirmed?: string | undefined;
  unconfirmed?: OtherClusterCopy | undefined;
}

export interface ClusterRename {
  /** At a location: whose cluster was renamed, see `linksOf`. Earlier versions did not record that. */
  links?: string[] | undefined;
  from: string;
  to: string;
  /** ISO 8601. */
  at: string;
}

export interface BackupFolder {
  /** Absolute folder, for people. */
  readonly location: string;
  /**
   * Returns the backup folder's unique ID, which does not depend on where it is mounted. Undefined if it is not known
   * now.
   */
  id?(): Promise<string | undefined>;
  /**
   * Lists backups, newest first. All callers share the returned objects, which can't be changed. A backup whose file
   * has the wrong size is damaged, whatever its last verification found.
   */
  list(cluster?: string): Promise<BackupFile[]>;
  /** Returns the names of the clusters that have a folder. */
  clusters(): Promise<string[]>;
  /** Backups that the last `list()` found and could not read, of one cluster or of all. */
  problems(cluster?: string): readonly BackupFolderProblem[];
  /**
   * Returns a cluster's vanished backups, newest first, until they are back or acknowledged.
   *
   * @param listed the result of `list(cluster)`
   */
  vanished(cluster: string, listed: readonly BackupFile[]): Promise<VanishedBackup[]>;
  /** Records that these backups belong in the folder, so that they count as vanished while they are absent. */
  expect(cluster: string, ids: readonly string[]): Promise<void>;
  /** Records that the user accepts the loss of these backups, which are no longer in the folder. */
  acknowledge(cluster: string, ids: readonly string[]): Promise<void>;
  /** Returns the backups whose loss was acknowledged, newest first. */
  acknowledged(cluster: string): Promise<VanishedBackup[]>;
  /** Returns who has notifications about a cluster that were not delivered. Locations have no such record. */
  undelivered?(cluster: string): Promise<Undelivered[]>;
  /** Returns the cluster's stored configuration, as an armored OpenPGP message. */
  readConfiguration?(cluster: string): Promise<string | undefined>;
  takeover?(cluster: string): Promise<ClusterTakeover | undefined>;
  /** Never throws, because the copies matter most when the backup folder is lost. */
  lineage?(cluster: string): Promise<Lineage>;
  movedPlaces?(cluster: string): Promise<MovedPlace[]>;
  addMovedPlaces?(cluster: string, moves: readonly MovedPlace[]): Promise<void>;
  otherCluster?(cluster: string): Promise<OtherClusterRecord>;
  writeOtherCluster?(cluster: string, record: OtherClusterRecord): Promise<void>;
  /** Records whether a location has unencrypted copies of a cluster that is encrypted. */
  markPlainCopies?(cluster: string, to: string, hasAny: boolean): Promise<void>;
  /** Oldest first. */
  renames?(): Promise<ClusterRename[]>;
  get(id: string): Promise<BackupFile | undefined>;
  /** @param name `finalName` is the file name that a backup had before it was lost */
  create(name: BackupName | { cluster: string; finalName: string }): Promise<BackupFolderWriter>;
  read(backup: BackupFile): Promise<Readable>;
  update(id: string, change: (manifest: Manifest) => Manifest): Promise<BackupFile>;
  /**
   * @param discard disposes of a file, e.g. into the system's trash. Default: delete
   * @param shouldRemove called with the current manifest while no other process can change it; false keeps the backup
   */
  remove(
    id: string,
    discard?: (path: string) => Promise<void>,
    shouldRemove?: (manifest: Manifest) => boolean,
  ): Promise<void>;
  /**
   * Allows one writer per cluster. Throws `vault.locked` with the lock's owner and start time.
   *
   * @param kind `check` and `copy` are separate locks for verifying and copying; no kind blocks another
   * @param to with `copy`: the copy location, each of which has its own lock
   */
  lock(
    cluster: string,
    purpose: string,
    kind?: 'work' | 'check' | 'copy',
    to?: string,
  ): Promise<BackupFolderLock>;
  /** Returns the living process that has the lock for `work`. Writes nothing. */
  lockHolder?(cluster: string): Promise<LockHolder | undefined>;
  /**
   * Writes nothing.
   * @throws if the backup folder can't be written now: `vault.diskFull`, `vault.notWritable` …
   */
  assertWritable(): Promise<void>;
  /** Returns the last scheduled time that got a backup, even if that backup was deleted since. Undefined if unknown. */
  readLastScheduled(cluster: string): Promise<LastScheduled | undefined>;
  /** Replaces that record atomically. The caller has the cluster's lock. */
  writeLastScheduled(cluster: string, lastScheduled: LastScheduled): Promise<void>;
  /** Absent at a location for copies. */
  readonly runTimes?: {
    read(cluster: string): Promise<RunTimes | undefined>;
    /** Replaces the record atomically. It needs no lock. */
    write(cluster: string, times: RunTimes): Promise<void>;
  };
  /** Which backups on a platform we have made or pinned. Absent at a location for copies. */
  readonly platformRecord?: {
    /** Oldest first. A missing record is empty. @throws if it is damaged, because it may have had pins */
    read(cluster: string): Promise<RecordedBackup[]>;
    /** Replaces the record atomically. The caller has the cluster's lock. */
    write(cluster: string, backups: readonly RecordedBackup[]): Promise<void>;
  };
  /** The restores into each cluster. Absent at a location for copies. */
  readonly restores?: {
    /** Oldest first. @throws if the record is damaged */
    list(cluster: string): Promise<ListedRestore[]>;
    /** Replaces the list atomically, and deletes the details of those that it lacks. The caller has the cluster's lock. */
    write(cluster: string, records: readonly ListedRestore[]): Promise<void>;
    readDetails(cluster: string, id: string): Promise<Buffer | undefined>;
    writeDetails(cluster: string, id: string, bytes: Buffer): Promise<void>;
  };
  /** The file with each cluster's index. Absent at a location for copies. */
  readonly index?: {
    read(cluster: string): Promise<Buffer | undefined>;
    /** Replaces the file atomically. It needs no lock. */
    write(cluster: string, bytes: Buffer): Promise<void>;
    /** A missing file is not an error. */
    remove(cluster: string): Promise<void>;
  };
  /**
   * Finds files without a manifest that no process is writing, and imported files that were overwritten, with their
   * previous manifest. The caller imports them.
   */
  findUnmanagedFiles(): Promise<
    { path: string; bytes: number; cluster: string | undefined; previous?: Manifest }[]
  >;
  /**
   * Returns the files that may be backups of a cluster, but are not imported yet, and why. A backup that is being made
   * is not among them.
   */
  waitingFiles(cluster: string): Promise<BackupFolderProblem[]>;
  /**
   * Writes a manifest next to an unmanaged file.
   * @param previousId the backup whose manifest is replaced
   */
  importFile(
    path: string,
    manifest: Omit<Manifest, 'file'>,
    previousId?: string,
  ): Promise<BackupFile>;
  /** Removes the leftovers of crashed writers, for one cluster or all, and returns what it removed. */
  cleanUp(cluster?: string): Promise<string[]>;
  /** Calls the listener (debounced) when any process changes the folder. */
  watch(listener: () => void): { dispose(): void };
}

/** The last scheduled time that got a backup. Times are in milliseconds since 1970. */
export interface LastScheduled {
  moment: number;
  /** When that backup started, by the clock at that time. */
  at: number;
}

/** What the clocks showed at a cluster's backups and prunes, in milliseconds since 1970. See `trustedTime`. */
export interface RunTimes {
  /** The last time that is not in doubt. */
  trusted: number;
  /** A long pause between runs that has occurred repeatedly, and until when it is expected again. */
  habit?: { pause: number; until: number } | undefined;
  /** The first and last time of the runs that do not follow from `trusted`, and the backups that were made since. */
  jump?: { first: number; last: number; backups: { id: string; at: number }[] } | undefined;
  /** The backups that were made with a wrong clock, and between which times that really was. */
  misdated: { id: string; after: number; before: number }[];
}

/** What a manifest would say about a backup on a platform. */
export interface RecordedBackup {
  id: string;
  /** Absent if we did not make it. */
  origin?: HostedBackup['origin'] | undefined;
  /** When we started it, in milliseconds since 1970. */
  at?: number | undefined;
  pinned?: boolean | undefined;
  /** Set for a safety backup whose ID the platform has not reported. It is a new one in this group. */
  awaited?: { group?: string | undefined; listedBefore: string[] } | undefined;
  restoredAt?: number | undefined;
}

/** Notifications about a cluster that wait in one user's state folder. */
export interface Undelivered {
  /** Identifies that folder. */
  sender: string;
  user: string;
  host: string;
  count: number;
  /** The hooks that they wait for, e.g. `policy.notices.0`. */
  fields: string[];
  /** The time of the oldest, in ISO 8601. */
  since: string;
  /** When the sender last confirmed this, in ISO 8601. */
  at: string;
}
