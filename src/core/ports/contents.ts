import type { DataReader } from './repositories';
import type { RunContext } from '../model/run';
import type { GzipPiece, ObjectFacts, Unreadable, WalkedContent, WalkSummary } from './walk';

/**
 * The contents of a backup or a live cluster as one tree. Each object has a unique path that can be printed and typed.
 * Folders end with `/`. An object may have the name of a folder, or end with `/` itself: Consul can have `a`, `a/` and
 * `a/b` side by side. `find` then returns the object, and `list` the folder.
 */
export interface Contents extends Pick<WalkSummary, 'coverage' | 'model'> {
  /**
   * Lists a folder in path order; `''` is the root. The final `/` is optional. If there is no such folder, the page has
   * the object with that path.
   */
  list(path: string, query: ContentsListQuery): ContentsPage;
  find(path: string): ContentsObject | undefined;
  /** Iterates over all objects in path order, starting at a path. */
  walk(from?: string): AsyncIterable<ContentsObject, undefined>;
  /** The files in the backup, if it has any. `ContentsObject.contains` does not search them. */
  readonly files?: StoredFiles;
  readonly data?: ContentsData | undefined;
  /** See `RawRecord`. Their paths begin with `RAW_FOLDER`. Set if the backup was opened to be searched. */
  readonly raw?: Pick<Contents, 'find' | 'walk'> | undefined;
  /** The paths of the parts that a search can't read. */
  readonly undecoded?: readonly string[] | undefined;
}

/** The files of an incremental backup. The tree neither has nor covers them until they are listed. */
export interface ContentsData {
  readonly contents: readonly WalkedContent[];
  /** Their total size in bytes. */
  readonly size: number;
  /** Adds the contents above and below a path to the tree; `''` is the root. Reads no file. @throws `restic.*` */
  list(path: string, context: Pick<RunContext, 'signal' | 'progress'>): Promise<void>;
  /** Returns the contents that `list` would add. */
  unlisted(path: string): WalkedContent[];
  /**
   * Reads many files with few starts of restic, always in the same order. Each can be read once, before the next is
   * requested.
   */
  read(
    paths: Iterable<string> | AsyncIterable<string>,
    context: Pick<RunContext, 'signal' | 'progress'>,
  ): AsyncIterable<DataObject>;
  reader(): Promise<DataReader>;
}

/** A file with bytes in a repository. */
export interface DataObject extends ContentsObject {
  /** The ID of its content, and its path as in `DataEntry`. */
  readonly source: { content: string; path: string };
  bytes(): AsyncIterable<Buffer>;
  loadFingerprint(signal: AbortSignal): Promise<void>;
}

/** Files that are not extracted from the backup, so reading them means reading the backup again. */
export interface StoredFiles {
  /** Their total size in bytes. */
  readonly size: number;
  /** In stored order. */
  list(): Iterable<StoredFile>;
  readonly read: ReadPlainRanges;
}

export interface StoredFile {
  readonly path: string;
  /** Bytes. */
  readonly size: number;
  /** A sparse file is stored without its holes, and can't be read directly. */
  readonly isSparse: boolean;
  /** A hard link to the file before it in the list. */
  readonly isHardLink: boolean;
  /** False if a later object has the same path. */
  isCurrent(): boolean;
  /**
   * Returns the ranges of the backup that fill a buffer.
   * @param at the position in the file
   */
  ranges(at: number, into: Buffer): ReadRange[];
}

export interface ContentsQuery {
  /** `ContentsPage.next` of the previous page. */
  from?: string | undefined;
  /** The maximum number of entries. */
  limit: number;
}

export interface ContentsListQuery extends ContentsQuery {
  /** Default: path order. */
  sort?: ContentsSort | undefined;
  /** Includes each object's facts and its last change. */
  facts?: boolean | undefined;
}

/** Folders have no time, so they come first when sorting by time. */
export interface ContentsSort {
  by: 'name' | 'size' | 'time';
  descending: boolean;
}

export interface ContentsPage {
  entries: ContentsEntry[];
  /** Where the next page begins; absent on the last. */
  next?: string;
}

/** A row in the listing of a folder. */
export interface ContentsEntry {
  path: string;
  /** `folder`, or the system's name for the kind of object: `key`, `policy`. */
  kind: string;
  /** The bytes of an object, or of everything below a folder. */
  size?: number;
  /** The number of objects below a folder, at any depth. */
  objectCount?: number;
  /** Of a table or a database, with the word of its type for a row. */
  rowCount?: { rows: number; noun: string; isEstimate?: true };
  /** Part of the content is masked unless secrets are requested. The index does not look into keys and files for it. */
  secret?: boolean;
  facts?: Content['facts'];
  changed?: NonNullable<ContentsObject['changed']>;
}

/** One object of the tree. Its properties are computed on demand. */
export interface ContentsObject {
  readonly path: string;
  readonly kind: string;
  /** Bytes of its content. */
  readonly size: number;
  /** Something in it is masked. For a file, only its name counts. */
  readonly secret: boolean;
  /** As in `WalkedObject`. */
  readonly isVerbatim?: boolean | undefined;
  /** Metadata, such as flags and the last change. */
  readonly facts: ObjectFacts;
  /** The fact that shows the last change: a time in ISO 8601, or a number that grows with time. */
  readonly changed: string | number | undefined;
  /** As in `WalkedObject`. */
  readonly attributes?: ObjectFacts | undefined;
  /** A SHA-256 in base64. Equal for objects with the same content and attributes, even in backups of different versions. */
  readonly fingerprint: string;
  /** If an object has this, `fingerprint` throws until the object was read. This reads it, if nothing else has. */
  loadFingerprint?(signal: AbortSignal): Promise<void>;
  /** The fingerprint of `WalkedObject.base`. `isSameVersion` uses both. */
  readonly baseFingerprint?: string | undefined;
  /** As in `WalkedObject`. */
  readonly unreadable?: Unreadable | undefined;
  /**
   * Whether the content contains these bytes, with or without the escapes of JSON.
   * @param secrets also searches masked secrets
   */
  contains(bytes: Buffer, secrets: boolean): boolean;
  /** @param secrets turns masking off */
  content(secrets: boolean): Promise<Content>;
  /**
   * Streams a file of any size, unmasked. Each block is valid only during its callback. Absent for other objects.
   *
   * @throws `contents.tooLarge` for a sparse file
   */
  stream?(take: (block: Buffer) => Promise<void>): Promise<void>;
  /** Returns the object in the export format of the system's own tool. Undefined if there is no such format. */
  exported?(): object | undefined;
  /** As in `WalkedObject`. */
  original?(): Buffer | undefined;
  /** That of its backup. */
  readonly model?: WalkSummary['model'];
}

export interface Content {
  bytes: Buffer;
  /** Secrets in it were masked. */
  masked?: boolean;
  /** Changes with the masked secrets. It could confirm a guess, so it is never shown. */
  secretsDigest?: string;
  /** The bytes are only a placeholder. */
  unreadable?: Unreadable;
  facts: ContentsObject['facts'];
}

/**
 * Temporary storage for plain bytes outside memory. It is encrypted, limited in size, and disappears with the process.
 */
export interface EncryptedTempFile {
  /**
   * Appends a copy synchronously. Don't call it after `append`, whose bytes may still be pending.
   * @throws `contents.noScratch`
   */
  write(bytes: Buffer): void;
  /**
   * Appends in the background. Resolves when more bytes can be accepted.
   *
   * @throws `contents.noScratch` if the disk is full; earlier bytes can still be read, but these can't
   */
  append(bytes: Buffer): Promise<void>;
  /** The returned buffer is never overwritten. */
  read(offset: number, length: number): Buffer;
  close(): void;
}

/** A buffer to fill with the backup's plain bytes, starting at `from`. */
export interface ReadRange {
  from: number;
  into: Buffer;
  /** `from` is a position in this piece's uncompressed bytes. Only `StoredFiles.read` accepts such a range. */
  piece?: GzipPiece | undefined;
}

/**
 * Fills the ranges one by one, and asks for the next only when one is full. They must be in the order of the backup.
 *
 * @param through for progress and cancellation, if nearly all of the backup is read
 */
export type ReadPlainRanges = (
  ranges: Iterable<ReadRange> | AsyncIterable<ReadRange>,
  through?: Pick<RunContext, 'signal' | 'progress'>,
) => Promise<void>;
