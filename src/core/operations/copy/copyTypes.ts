import type { CopyTarget, FolderRetention } from '../../config/policy';
import type { CopyLock } from '../../model/copyLock';
import type { ErrorInfo } from '../../errors';
import type { BackupFile, Manifest } from '../../model/model';
import type { BackupFolder, CopyStore, RunContext, StoredCopy } from '../../ports';

/** A copy that exists but can't be read, so it may or may not be intact. It is neither copied again nor deleted. */
export interface UnreadableCopy {
  /** The name of the file at the location: `prod/prod-20261220T090000Z-7f3k2a.snap`. */
  name: string;
  /** Undefined if there is only a manifest. */
  bytes?: number | undefined;
  /** The ID of the matching backup in the backup folder, if there is one. */
  id?: string;
  /** The storage service's message, and the permission that is needed. */
  error: ErrorInfo;
}

/** A copy that should be at a location, but was not there intact. */
export interface CopyDefect {
  /** Of the backup. */
  id: string;
  /** `deleted` and `overwritten`: by someone else, and the bucket has kept the copy as a hidden version. */
  cause: 'missing' | 'damaged' | 'deleted' | 'overwritten';
  /** Whether this run has made the copy again. */
  repaired: boolean;
  /** The backup folder has no intact file to make it from. */
  noSource?: true;
}

/** The result for one location. */
export interface CopyReport {
  to: string;
  /** The IDs of the backups that were copied, and of the copies that the policy deleted. */
  copied: string[];
  removed: string[];
  defects?: CopyDefect[];
  /** The IDs of the copies with an old encryption that were deleted after their re-encrypted file was copied. */
  replaced?: string[];
  /** The IDs of such copies that the location does not let us delete, and why. The new copies were made. */
  notReplaced?: { ids: string[]; error: ErrorInfo };
  /** How many backups of the backup folder have a copy there now. Missing if the location could not be listed. */
  stored?: number;
  /** The location's own retention rule, which applies regardless of the policy. */
  rule?: string;
  /** Copies that can't be read. */
  unreadable?: UnreadableCopy[];
  /** Set instead if the key may read no copy. Those whose backups are no longer in the backup folder are then kept. */
  readDenied?: { onlyCopies: number };
  /** Ids of expired copies that the location does not let us delete, and why. The new copies were made. */
  notRemoved?: { ids: string[]; error: ErrorInfo };
  /** How many backups of the backup folder the location's own `keep` leaves out. */
  notKept?: number;
  /** The names of the copies of pruned backups under the cluster's previous name, which are never deleted. */
  leftBehind?: string[];
  /** The first failure. The other work was still done, unless the location stopped responding. */
  error?: ErrorInfo;
  /** The later failures. */
  moreErrors?: ErrorInfo[];
}

/**
 * The copies at a location. There is no listing for a location that could not be listed, because its copies are
 * unknown.
 */
export interface CopyListing {
  /** Newest first. */
  copies: StoredCopy[];
  unreadable: UnreadableCopy[];
  /** Why hidden versions are not known. */
  versionsError?: ErrorInfo;
  /** The location has files of repositories. */
  hasData?: true;
}

/** The copy of an incremental backup, which may not exist yet. */
export interface DataCopy {
  name: string;
  backup: Pick<BackupFile, 'manifest'>;
}

/** The repositories of a cluster's incremental backups at one location. */
export interface CopiedData {
  /** Sends what the location lacks for a copy. @throws `copies.damagedRepository` */
  copy(copy: DataCopy): Promise<void>;
  /** For a damaged copy: unless the damaged files are known, each is read before it counts as present. */
  distrust(copy: DataCopy): Promise<void>;
  /** Sends the lost files of a copy that the backup folder still has. @returns whether anything has changed */
  repair(copy: DataCopy): Promise<boolean>;
  /** Sends new passwords. What unreadable copies need is not known, so they get all files that the location lacks. */
  refresh(readable: readonly DataCopy[], unreadable: readonly DataCopy[]): Promise<void>;
  /** Extends the lock of each file that a copy needs. @returns the weakest lock @throws `copies.notLocked` */
  lock(copy: DataCopy, wanted: CopyLock): Promise<CopyLock>;
  /** Lists the location again, and deletes the files that are known to be needed by no copy. */
  removeUnneeded(): Promise<void>;
}

/** The IDs of the backups that had a copy to keep at the last run. A record that can't be read counts as empty. */
export interface ExpectedCopies {
  read(): Promise<string[]>;
  write(ids: readonly string[]): Promise<void>;
}

export interface CopyDependencies {
  backupFolder: BackupFolder;
  cluster: string;
  targets: readonly CopyTarget[];
  /** The retention of the backup folder. */
  policy?: FolderRetention | undefined;
  /** If set, the retention deletes only the copies of the backups with these IDs. */
  prunesOnly?: readonly string[] | undefined;
  /** Unencrypted backups then go to no bucket or remote. */
  isEncryptionUndecided?: boolean;
  /** Set if the cluster is encrypted. Runs work with an encrypted file of an unencrypted backup, and then deletes it. */
  withEncrypted?:
    | (<T>(
        file: BackupFile,
        to: string,
        context: RunContext,
        work: (encrypted: BackupFile) => Promise<T>,
      ) => Promise<T>)
    | undefined;
  open: (to: string) => Promise<CopyStore>;
  /** @param where `folders` are the cluster's folders at the location */
  list: (
    store: CopyStore,
    where: { to: string; folders: readonly string[] },
    context: RunContext,
  ) => Promise<CopyListing>;
  /** Without it, incremental backups are not copied. */
  dataAt?: (location: OpenLocation, context: RunContext) => Promise<CopiedData>;
  /** Without it, the loss of a copy is only noticed while the backup folder has its backup. */
  expectedAt?: (to: string) => ExpectedCopies;
  /** Compares a backup with the `source` of a copy; undefined if that does not tell. */
  isSameCluster?: (
    backup: Manifest,
    source: Readonly<Record<string, string>>,
  ) => boolean | undefined;
  /** Called with the result for each location as soon as it is known; the slowest one may take hours. */
  onReport?: ((report: CopyReport) => void | Promise<void>) | undefined;
}

/** One cluster at one open location. */
export interface OpenLocation extends Pick<
  CopyDependencies,
  'backupFolder' | 'cluster' | 'list' | 'expectedAt' | 'isSameCluster' | 'withEncrypted'
> {
  to: string;
  store: CopyStore;
  data?: CopiedData | undefined;
}
