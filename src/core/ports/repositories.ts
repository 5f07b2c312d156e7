import type { RawName, TextName } from '../util/fileName';
import type { NodeRename } from '../model/inventory';
import type { Readable } from 'node:stream';
import type { DataContent, RepositoryRef } from '../model/incrementalData';
import type { Space, Unknown } from './places';
import type { RunContext } from '../model/run';
import type { Manifest } from '../model/manifest';
import type { EncryptionRequest } from './encryption';

/** A file, folder or link in a snapshot. */
export interface DataEntry {
  /** Absolute in the snapshot. */
  path: TextName;
  /** A path that is not UTF-8. Only `exactEntries` sets it. */
  rawPath?: RawName;
  type: 'file' | 'directory' | 'symlink' | 'character' | 'block' | 'fifo';
  size: number;
  /** As for `chmod`. */
  mode: number;
  uid: number;
  gid: number;
  /** ISO 8601, with nanoseconds. */
  mtime: string;
  ctime: string;
  /** The device and the inode. Equal for all names of a file. */
  inode: string;
  /** How many names it had on its machine. */
  links: number;
  /** The target of a symbolic link. */
  link: RawName;
}

/** An entry of a folder, with all that restic has stored about it. */
export interface DataChild extends Omit<DataEntry, 'path'> {
  name: RawName;
  /** `major:minor`. */
  device: string;
  xattrs: ReadonlyMap<string, Buffer>;
}

export type DataFolder = Pick<DataEntry, 'path' | 'mode' | 'uid' | 'gid' | 'mtime'>;

/** A path in a snapshot. */
export type DataPath = Pick<DataContent, 'repository' | 'snapshot' | 'path'>;

/** An entry of a place, or of its snapshot. */
export interface PlacedEntry extends Pick<
  DataEntry,
  'size' | 'mode' | 'uid' | 'gid' | 'inode' | 'links'
> {
  /** Relative to the place. */
  name: RawName;
  type: DataEntry['type'] | 'socket';
  /** `major:minor` of a character device, and otherwise empty. */
  device: string;
  /** In whole seconds. */
  mtime: number;
  /** The last change of anything about it, in whole seconds. */
  ctime: number;
}

/** `path` is a folder, in the snapshot and in the helper. Other paths are like `PlacedEntry.name`. */
export interface UnpackRequest extends DataPath, Partial<Pick<DataContent, 'time' | 'bytes'>> {
  /** Default: everything. One that the snapshot lacks is deleted. */
  include?: readonly RawName[] | undefined;
  /** Neither written nor deleted, with all that is below them. */
  exclude?: readonly RawName[] | undefined;
  /** Excluded only if the snapshot lacks them. */
  neverDeleted?: readonly RawName[] | undefined;
  /** Excludes further paths. */
  isLeftAlone?: ((name: RawName, live?: PlacedEntry, saved?: PlacedEntry) => boolean) | undefined;
  /** The folder itself keeps its owner and mode, which only root may set. */
  keepsTop?: boolean | undefined;
  /** Files get the ACLs of NFS 4 that the storage gives them, because it may refuse others. */
  keepsNfsAcls?: boolean;
  /** The helper has the repository's folder at `REPOSITORY_MOUNT`. */
  isMounted?: boolean;
  /** Called if `unpack` finds damaged data, before it has changed anything. */
  onRefused?: (() => void) | undefined;
  /** For the progress. */
  phase: string;
}

/** What unpacking would meet. */
export interface Survey {
  space: Space | Unknown;
  /** Undefined if only the bytes could tell, and these were not compared. */
  isSame: boolean | undefined;
  /** Why it would fail, and what to do. */
  obstacle: string | undefined;
}

/** What the comparison of a place with a snapshot has shown. */
export interface ComparedPlace {
  /** Whether `unpack` leaves the bytes of a file alone, because they are the snapshot's and have not changed since. */
  stays(file: Pick<PlacedEntry, 'name' | 'inode' | 'ctime' | 'links'>): boolean;
  /** Set if each file with the snapshot's size and time has its bytes too. A backup may then build on that snapshot. */
  exactAt: Pick<DataPath, 'snapshot' | 'path'> | undefined;
}

/** Runs work in a helper. */
export type WithShell = (work: (shell: HelperShell) => Promise<void>) => Promise<void>;

/** Reads the repositories that belong to one stored file. Each call starts restic, and throws `restic.*`. */
export type DataReader = RepositoryAccess & SnapshotBrowser & SnapshotUnpacker;

/** Where a repository is, and who reads it. */
export interface RepositoryAccess {
  /** Throws if restic, the repository or the snapshot is missing. Reads no data. */
  assertPresent(at: DataPath, signal: AbortSignal): Promise<void>;
  /**
   * If the repository is in `bucket`, helpers get that bucket's keys from now on, and read it themselves. They read any
   * other repository through this machine, so that the keys of a location never leave it.
   *
   * @param bucket as `RepositoryRef.address`, from the verified backup
   */
  allowBucketKeysInHelpers(
    at: DataPath,
    bucket: string | undefined,
    signal: AbortSignal,
  ): Promise<void>;
  /** Whether helpers read the bucket themselves, as `allowBucketKeysInHelpers` has decided. */
  isHelpersBucket(at: DataPath, signal: AbortSignal): Promise<boolean>;
  /** Returns the repository's folder on this machine. Undefined for a remote one. */
  folderOf(at: DataPath, signal: AbortSignal): Promise<string | undefined>;
}

/** Restores a snapshot with restic in a helper, and checks beforehand that this will work. */
export interface SnapshotUnpacker {
  /** Tries the way on which `unpack` gets its data. Throws if restic in this helper can't open the repository in time. */
  assertReachable(shell: HelperShell, at: DataPath, context: RunContext): Promise<void>;
  /** Reads all data that `unpack` may need. A helper reads only its bucket, or a repository that `isMounted` in it. */
  assertReadable(withShell: WithShell, request: UnpackRequest, context: RunContext): Promise<void>;
  /**
   * Changes nothing. It reads the existing files while programs run, so that `unpack` need only read the changed ones.
   * It also verifies the data that replaces files, and `unpack` does so for files that change later.
   *
   * @returns undefined if the place can't be compared. Then only `assertReadable` verifies the data
   */
  compareAhead(
    shell: HelperShell,
    request: UnpackRequest,
    context: RunContext,
  ): Promise<ComparedPlace | undefined>;
  /** Changes nothing, and reads no data of the repository. With `compares`, the helper may read the existing files. */
  survey(
    shell: HelperShell,
    request: UnpackRequest & { compares?: boolean },
    context: RunContext,
  ): Promise<Survey>;
  /** Makes a folder equal to the snapshot's: deletes what is newer, writes what differs, verifies and flushes it. */
  unpack(shell: HelperShell, request: UnpackRequest, context: RunContext): Promise<void>;
}

/** Reads the entries and files of a snapshot on this machine. */
export interface SnapshotBrowser {
  /** Lists one folder, which must exist. @param below its path from `at` */
  children(at: DataPath, below: RawName, signal: AbortSignal): AsyncIterable<DataChild>;
  /** Lists the folders from the top down to this one, as far as they exist. */
  foldersDownTo(at: DataPath, signal: AbortSignal): Promise<DataFolder[]>;
  /** Lists a path and everything below it: depth first, and by name. Empty if the path does not exist. */
  entries(at: DataPath, signal: AbortSignal): AsyncIterable<DataEntry>;
  /** As `entries`, with `rawPath`. */
  exactEntries(at: DataPath, signal: AbortSignal): AsyncIterable<DataEntry>;
  /** Reports the files of both snapshots whose bytes or metadata differ, among other paths. Reads no data. */
  changedPaths(
    repository: string,
    snapshots: readonly [string, string],
    onPath: (path: string) => void,
    signal: AbortSignal,
  ): Promise<void>;
  /**
   * Streams the bytes of a file. For a folder, it streams a tar of what is below it, with the snapshot's paths and in
   * the order of `entries`. That tar has hard links as files, and pipes and devices as empty files or not at all.
   */
  dump(at: DataPath, signal: AbortSignal): AsyncIterable<Buffer>;
}

/** Runs a command in a container that has restic, a shell, and the data below `DATA_ROOT`. */
export type HelperShell = (request: {
  command: readonly string[];
  /** The command never sees its end, so it must know how much to read. */
  input: Readable;
  onErrorOutput?: (chunk: Buffer) => void;
  signal: AbortSignal;
}) => Promise<{ output: Readable; end(): Promise<{ code: number; errors: string }> }>;

export const DATA_ROOT = '/data';
/** A helper that has the repository's folder mounted here reads it directly. */
export const REPOSITORY_MOUNT = '/cluster-backup-repository';

export interface SaveStop {
  /** Programs run, so the data is read once before they stop. After that, only what may have changed is read. */
  readsAhead: boolean;
  /** Stops the programs. It is called once, when restic is ready for the last pass. */
  begin: () => Promise<void>;
  /** Called when that pass has read all files, which may be before they are uploaded. */
  end?: () => Promise<void>;
  /** By the IDs of the contents. Only the files that the restore replaces or deletes are read back of these. */
  compared?: ReadonlyMap<string, ComparedPlace>;
}

export interface SaveRequest {
  contents: readonly Pick<DataContent, 'id' | 'path'>[];
  /** Patterns of restic. */
  exclude: readonly string[];
  parent: string | undefined;
  /** The `recent` of the parent. These files are read even if they look unchanged. */
  reread?: readonly string[] | undefined;
  /** For the progress. */
  phase: string;
  /**
   * Called when restic is ready. `read` flushes and reads the files, but does not wait for the upload. If it is not
   * called, no snapshot is made.
   */
  around?: ((read: () => Promise<void>) => Promise<void>) | undefined;
  /** For a safety backup, which must have every write. It replaces `parent` and `around`. */
  stop?: SaveStop | undefined;
  /** Gets each entry of the new snapshot. */
  onEntry?: ((id: string, entry: DataEntry) => void) | undefined;
}

/** A snapshot that this machine has listed from the repository. */
export interface SavedSnapshot {
  snapshot: string;
  contents: DataContent[];
  /** Why contents are incomplete, by their IDs. */
  problems: Map<string, string>;
  /** The paths in each of these contents that could not be read. An empty path stands for any others. */
  unread: Map<string, Set<string>>;
  /** Patterns for the files that changed while it was made, and so may hide a write. */
  recent?: string[];
  /** The flush before restic started, in milliseconds by the node's clock. 0 stands for an unknown beginning. */
  flush?: { began: number; ended: number };
  added: number;
}

/** The repository that a node's next backup goes to. */
export interface NodeRepository {
  readonly ref: RepositoryRef;
  /** The contents of earlier backups whose snapshots can be a parent, newest first. */
  readonly earlier: readonly DataContent[];
  save(shell: HelperShell, request: SaveRequest, context: RunContext): Promise<SavedSnapshot>;
  /** Stores bytes as one file. If they end with an error, no snapshot is made. */
  saveStream(id: string, bytes: AsyncIterable<Buffer>, signal: AbortSignal): Promise<SavedSnapshot>;
  /** Forgets a snapshot that no backup names. */
  discard(snapshot: string, signal: AbortSignal): Promise<void>;
}

/** The repositories of a cluster. `bucket` is undefined for those in the backup folder. */
export interface Repositories {
  /** The same repositories, for a backup with another encryption than the cluster's. */
  withEncryption(encryption: EncryptionRequest): Repositories;
  /** The same repositories, for a backup whose originals are about to be deleted. Saving then reads the data back. */
  forSafetyBackup(): Repositories;
  /** The same repositories, in which a renamed node goes on with its repository and its snapshots. */
  withRenames(renames: readonly NodeRename[]): Repositories;
  /** Changes nothing. @throws `restic.*` if something is missing for an incremental backup */
  assertReady(bucket: string | undefined, signal: AbortSignal): Promise<void>;
  /** As `NodeRepository.earlier`. Changes nothing. */
  earlier(node: string, bucket: string | undefined, signal: AbortSignal): Promise<DataContent[]>;
  /** Creates the repository if the node has none. The caller has the cluster's lock. */
  open(node: string, bucket: string | undefined, context: RunContext): Promise<NodeRepository>;
  /**
   * Ends a backup, still under the cluster's lock: records what is damaged or healed, and frees unused space. Its own
   * failures are only warnings.
   */
  finish(outcome: { made: Manifest } | { error: unknown }, context: RunContext): Promise<void>;
}
