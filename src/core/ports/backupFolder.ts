import type { LockHolder } from '../model/run';
import type { Readable } from 'node:stream';
import type { ErrorInfo } from '../errors';
import type { BackupFile, Manifest } from '../model/model';
import type { FolderRecords } from './folderRecords';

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

/** Lists and reads backups. A location of copies offers only this. */
export interface BackupReader {
  /** The absolute folder or the address, for people. */
  readonly location: string;
  /**
   * Lists backups, newest first. All callers share the returned objects, which can't be changed. A backup whose file
   * has the wrong size is damaged, whatever its last verification found.
   */
  list(cluster?: string): Promise<BackupFile[]>;
  /** Returns the names of the clusters that have a folder. */
  clusters(): Promise<string[]>;
  /** Backups that the last `list()` found and could not read, of one cluster or of all. */
  problems(cluster?: string): readonly BackupFolderProblem[];
  get(id: string): Promise<BackupFile | undefined>;
  read(backup: BackupFile): Promise<Readable>;
}

/** Adds, changes and deletes the backups of a backup folder. */
interface BackupChanges {
  /** @param name `finalName` is the file name that a backup had before it was lost */
  create(name: BackupName | { cluster: string; finalName: string }): Promise<BackupFolderWriter>;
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
  lockHolder(cluster: string): Promise<LockHolder | undefined>;
  /**
   * Writes nothing.
   * @throws if the backup folder can't be written now: `vault.diskFull`, `vault.notWritable` …
   */
  assertWritable(): Promise<void>;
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
}

export interface BackupFolder extends BackupReader, BackupChanges {
  /** Returns the folder's unique ID, which does not depend on where it is mounted. Undefined if it is not known now. */
  id(): Promise<string | undefined>;
  readonly records: FolderRecords;
}
