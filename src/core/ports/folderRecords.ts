import type { MachineIdentity } from '../model/machineIdentity';
import type { BackupFile, HostedBackup } from '../model/model';
import type { ListedRestore } from '../model/recordedRestore';

/** A record that each cluster has, and that the core only reads. */
interface ReadRecord<Value> {
  read(cluster: string): Promise<Value>;
}

interface ClusterRecord<Value> extends ReadRecord<Value> {
  /** Replaces the record atomically. */
  write(cluster: string, value: Readonly<NonNullable<Value>>): Promise<void>;
}

/**
 * What a backup folder stores besides backups. A missing record is empty or undefined. What a damaged one means is the
 * record's own rule, because the careful answer differs.
 */
export interface FolderRecords {
  /** The IDs of the backups that belong in the folder. */
  readonly knownIds: {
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
  };
  /** The cluster's configuration, as an armored OpenPGP message. */
  readonly configuration: ReadRecord<string | undefined>;
  /** If it is damaged, the cluster awaits its restore. */
  readonly takeover: ReadRecord<ClusterTakeover | undefined>;
  /** Never throws, because the copies matter most when the backup folder is lost. */
  readonly lineage: ReadRecord<Lineage>;
  /** Of all clusters, oldest first. Empty if it is damaged. */
  readonly renames: { read(): Promise<ClusterRename[]> };
  /** Empty if it can't be read, so the places are reported as lost. */
  readonly movedPlaces: ReadRecord<MovedPlace[]> & {
    add(cluster: string, moves: readonly MovedPlace[]): Promise<void>;
  };
  /** If it is damaged, it confirms nothing. */
  readonly otherCluster: ClusterRecord<OtherClusterRecord>;
  /** Whether a location has unencrypted copies of a cluster that is encrypted. */
  readonly plainCopies: { mark(cluster: string, to: string, hasAny: boolean): Promise<void> };
  /** Who has notifications about the cluster that were not delivered. Empty if it can't be read. */
  readonly undelivered: ClusterRecord<Undelivered[]>;
  /** It outlasts the deletion of its backup. Undefined if it can't be read. A writer has the cluster's lock. */
  readonly lastScheduled: ClusterRecord<LastScheduled | undefined>;
  /** Undefined if it can't be read. */
  readonly runTimes: ClusterRecord<RunTimes | undefined>;
  /**
   * Which backups on a platform we have made or pinned, oldest first. Reading throws if it is damaged, because it may
   * have had pins. A writer has the cluster's lock.
   */
  readonly platformBackups: ClusterRecord<RecordedBackup[]>;
  /**
   * The restores into the cluster, oldest first. Reading throws if it is damaged. A writer has the cluster's lock, and
   * deletes the details of the restores that it leaves out.
   */
  readonly restores: ClusterRecord<ListedRestore[]> & {
    readDetails(cluster: string, id: string): Promise<Buffer | undefined>;
    writeDetails(cluster: string, id: string, bytes: Buffer): Promise<void>;
  };
  /** The file with the cluster's index, which is made again if it is damaged. */
  readonly index: ReadRecord<Buffer | undefined> & {
    write(cluster: string, bytes: Buffer): Promise<void>;
    remove(cluster: string): Promise<void>;
  };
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
