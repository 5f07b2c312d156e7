import type { Readable } from 'node:stream';
import type { BackupChoices, Manifest, ItemSelector } from '../model/model';
import type { PlanLine } from '../model/plan';
import type { EncryptionRequest } from './encryption';
import type { Repositories } from './repositories';
import type { SnapshotReport, TablesByServer } from '../model/snapshot';
import type { SnapshotChecker } from './checker';
import type { Standstill } from './places';
import type { FoundInventory, DatabaseEntry, FoundNodes } from '../model/inventory';

/** What a backup takes from the earlier ones. */
export interface EarlierFacts {
  /** The mounted folders as the cluster's recent backups found them. A folder that was included stays included. */
  knownFolders?: Manifest['folders'];
  /** The databases that the previous backup has noticed. Some show only while their files are read. */
  knownDatabases?: readonly DatabaseEntry[];
  /** Where an incremental backup stores its data. Without them, everything is in the stream. */
  repositories?: Repositories | undefined;
}

/** The choices as an adapter gets them. */
export interface BackupRequest extends BackupChoices, EarlierFacts {
  mode: string;
  /** The configured encryption, for a system that can encrypt by itself. */
  encryption?: EncryptionRequest | undefined;
  /** Returns the facts with the names that these nodes have today. */
  forNodes?: (found: FoundNodes) => EarlierFacts;
  /** Set if Cluster Backup needs the backup for itself: before a restore, or to compare with the cluster. */
  purpose?: 'safety' | 'comparison';
  isScheduled?: boolean;
  /** The newest complete backup, to notice a server that has older data. */
  newestComplete?: () => Promise<Pick<Manifest, 'snapshot' | 'source' | 'inventory'> | undefined>;
  /** A safety backup stores these, and reports them as its `tables`. */
  countedTables?: TablesByServer;
  /** Set for the safety backup of data. Each of its places that is not stored completely is `incomplete`. */
  standstill?: Standstill;
  /** Call it before anything is started or stopped in the cluster. @throws if this cluster may not be backed up */
  checkCluster?: (isSameCluster: NonNullable<BackupSource['isSameCluster']>) => Promise<void>;
}

/** The stream of a backup from a cluster, with what the cluster reported about it. */
export interface BackupSource {
  stream: Readable;
  /** Product version as the cluster reports it. */
  systemVersion?: string;
  /** The expected bytes, if the system reports them. May be set while streaming. */
  size?: number | undefined;
  /** If `size` is that before compression: how much of it has been read. Grows while streaming. */
  uncompressedBytes?: number;
  /**
   * Lasting remarks for the manifest, e.g. "answered by a follower 120 ms behind the leader". May grow until the
   * stream has ended.
   */
  notes: string[];
  /**
   * The IDs of requested objects that should have been readable but were not (`volume/node1/data`), each with a note.
   * May grow until the stream has ended. Objects that a system never exposes, or that the user left out, get only a
   * note.
   */
  incomplete?: string[];
  /** The stored places that a `RestoreRecord` marks. May grow until the stream has ended. */
  halfRestored?: string[];
  /** Set if `BackupRequest.on` has selected a part that does not stand for the cluster. It becomes the backup's scope. */
  only?: ItemSelector[];
  coverage?: Manifest['coverage'];
  gaps?: Manifest['gaps'];
  /** What a restore needs besides the snapshot, as far as only the cluster shows it. */
  needs?: Manifest['needs'];
  /** Lists what the cluster has. Called after the stream has ended, and only if `isCompared`. */
  inventory?(report: SnapshotReport): Promise<FoundInventory>;
  /** Whether a backup with the inventory's databases as `knownDatabases` would be safer. It is then made instead. */
  hasMissedPause?(databases: readonly DatabaseEntry[]): boolean;
  /**
   * The IDs of objects that were to be read in a pause, but may have been written to, each with a note. The
   * backup still counts as complete. May grow until the stream has ended.
   */
  readLive?: string[];
  /** For the manifest: the mounted folders that the backup contains, and those that wait for the user's decision. */
  folders?: Manifest['folders'];
  /**
   * The stream is already an OpenPGP message, encrypted with the requested passphrase. It is stored unchanged, and
   * decrypted in parallel to verify it. Read only if the type has `mayEncryptItself`.
   */
  preEncrypted?: boolean;
  /** The phase for the progress. Default: "Backing up". */
  phase?: string;
  /** The next step if the stream ends normally, but its content is incomplete or damaged. */
  damageAdvice?: string;
  /** Where the backup comes from, stored in the manifest for a later restore to compare. Contains no secrets. */
  origin?: Readonly<Record<string, string>>;
  /** Compares with the `origin` of an earlier backup; undefined if that does not tell. A change needs confirmation. */
  isSameCluster?: (origin: Readonly<Record<string, string>>) => boolean | undefined;
  /** Replaces the format's checker, if the system verifies its archive while writing it. */
  checker?: SnapshotChecker;
  /**
   * Applies the system's own validity rule, if the bytes alone are not enough. It throws an error of area `snapshot`,
   * and may add to `notes`.
   */
  validate?(report: SnapshotReport): void;
}

/** What is known of a backup before it starts. Plain data. */
export interface BackupPlan {
  /** What will happen, what is stopped, and what is not included. A blocker stops the backup. */
  items: PlanLine[];
  /** The server that makes the backup. */
  on?: string;
  /** The servers that can be chosen in `BackupRequest.on`. */
  candidates?: { name: string; description: string }[];
  /** Set if the platform may delete backups to make room for this one. */
  displaces?: {
    /** Of the line that says so. */
    code: string;
    /** Absent if it is not known which. */
    ids?: string[];
    isLimitKnown: boolean;
  };
}
