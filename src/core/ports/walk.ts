import type { RawName } from '../util/fileName';
import type { DataContent } from '../model/incrementalData';
import type { DataEntry } from './repositories';

/**
 * Finds the objects of a backup while its bytes pass by, and reports them to a visitor, in any order. Of two objects with
 * the same path, the later one counts. A checker gets the same bytes, so a walker need not look for damage. It throws if
 * it does not understand the bytes; the backup can then be kept and restored, but not browsed.
 */
export interface ObjectWalker {
  push(chunk: Buffer): Promise<void> | void;
  /** Reports the objects that were held back. It is also called for a damaged backup, and after a failure. */
  finish(): Promise<WalkSummary> | WalkSummary;
  /** Frees all resources. Safe to call at any time. */
  destroy?(): void;
}

/** Runs one step of a walk. After a step has failed, it skips the others, so that the verification goes on. */
export type WalkStep = (step: () => void) => void;

/** Returns the function that ends the walk, as `ObjectWalker.finish`. */
export type WalkAlong = (visitor: ObjectVisitor, step: WalkStep) => ObjectWalker['finish'];

/** The buffers that it gets are valid only during the call. */
export interface ObjectVisitor extends FileVisitor {
  object(object: WalkedObject): void;
}

/** Gets the objects that may be too large for memory. They are not copied, but read from the backup when needed. */
export interface FileVisitor {
  /**
   * The next bytes of the current file.
   * @param at their position in the backup; undefined for zeros that are not stored
   * @param piece the compressed piece that contains them; `at` is then their position in its uncompressed bytes
   */
  fileBytes(bytes: Buffer, at: number | undefined, piece?: GzipPiece): void;
  /** Ends the current file. */
  file(file: WalkedFile): void;
  /** Forgets all files so far, because the backup is read from its start. */
  restart?(): void;
  /** Set if the backup may be searched. It gets all that the backup stores and no object or file shows. */
  readonly raw?: ((record: RawRecord) => void) | undefined;
}

/**
 * A part of a backup that is searched, but neither listed nor compared, such as a status or an earlier version. If it
 * belongs to an object, it follows that object directly, has its path, and may repeat its value.
 */
export interface RawRecord extends Pick<WalkedObject, 'path' | 'value' | 'isSecret' | 'masked'> {
  /** The backup has more of it, encrypted or compressed. A search names it as not searched. */
  isUndecoded?: boolean;
}

/** A gzip member in a backup, which can be unpacked on its own. */
export interface GzipPiece {
  /** Its position in the backup. */
  at: number;
  /** Its compressed size. */
  length: number;
}

/** An object with its value. */
export interface WalkedObject {
  /** Unique, with `/` after each folder. `bytesToShown` makes a path of any name. */
  path: string;
  /** The cluster type's word for it: `key`, `policy`. */
  kind: string;
  value: Buffer;
  /** The part of the value that decides whether the object has changed. Default: all of it. */
  compared?: string;
  /** The value is what a user has stored, and not the type's description. Default: true for the kind `key`. */
  isVerbatim?: boolean;
  /** The whole value is a secret. The core finds the secrets that a name or a form gives away. */
  isSecret?: boolean;
  /** The value as it is shown, if that differs. It must have passed the core's masker: see `textValue`. */
  masked?: Buffer | undefined;
  /** The object as it is stored, for the type's `Undoer`. It is never shown, searched or compared. */
  original?: Buffer;
  /** The bytes to show as its size. Default: those of the value. */
  size?: number;
  /**
   * For an object whose secret only some backups contain: `value` as it is in the others. If both are equal, the secret
   * is not known.
   */
  base?: Buffer | undefined;
  /** Set if the value can't be decrypted or decoded. `value` is then only a placeholder for the editor. */
  unreadable?: Unreadable | undefined;
  /** What makes the object count as changed besides its value, such as flags. Diffs show it. */
  attributes?: ObjectFacts | undefined;
  /** Metadata to show. It does not count as a change. */
  facts?: ObjectFacts;
  /** When it was last changed: a time in ISO 8601, or a number that grows with time. */
  changed?: string | number | undefined;
}

/** Whole sentences. */
export interface Unreadable {
  reason: string;
  next: string;
}

export type ObjectFacts = Readonly<Record<string, string | number>>;

export interface WalkedFile extends Pick<
  WalkedObject,
  'path' | 'kind' | 'attributes' | 'facts' | 'changed'
> {
  size: number;
  /** The SHA-256 of its bytes, in base64. */
  checksum: string;
  /** Its bytes came without its holes, so they are not its content. */
  isSparse?: boolean;
  /** For a hard link: the path of the earlier file that has the content. */
  sameAs?: string;
}

/** The first rule that applies to a path decides. */
export interface CoverageRule {
  prefix: string;
  /** The minimum number of parts in the path. */
  depth: number;
  /** The rest of the path must also match these patterns, as in `.gitignore`. */
  patterns?: readonly string[] | undefined;
  /** The rule does not apply to these paths. */
  except?: readonly string[] | undefined;
  isCovered: boolean;
  /** Such a rule only says how a database server is compared: by its tables, and not by the bytes of these paths. */
  server?: { part: 'files' | 'dump'; digest?: string | undefined; hasDump: boolean } | undefined;
  /** Such a rule only says that `prefix` is a share, and has its paths on the nodes that have not read it. */
  sharedAs?: readonly string[] | undefined;
}

/** A volume, mounted folder or dump in a repository. */
export interface WalkedContent {
  stored: DataContent;
  /** Its path among the objects, without a final `/`. */
  name: string;
  /** A stream is a file without an owner, a mode or a time. */
  form: 'folder' | 'file' | 'stream';
  /** Whether an entry of its snapshot is not a part of the backup. */
  isLeftOut?: (entry: DataEntry) => boolean;
}

export interface TarFile {
  rawPath: RawName;
  bytes: AsyncIterable<Buffer>;
}

/** What an incremental backup has outside of its file. */
export interface WalkedData {
  contents: readonly WalkedContent[];
  /** Splits what `DataReader.dump` returns for a folder. */
  filesOfTar(tar: AsyncIterable<Buffer>): AsyncIterable<TarFile>;
}

/** What a walker adds to the objects. */
export interface WalkSummary {
  /** Which objects the backup would contain, if the cluster had them. Default: all. */
  coverage?: readonly CoverageRule[] | undefined;
  /** The walker has not reported these files, although `coverage` includes them. */
  data?: WalkedData | undefined;
  /** The type's own view of the backup, for its `Undoer`. It stays in memory. */
  model?: unknown;
  /** Makes the value of a raw record readable. Returns undefined if it needs no change. */
  rawText?: (value: Buffer) => string | undefined;
  /** Converts an object for the import of the vendor's tool. Returns undefined if the tool can't import it. */
  exportObject?: (
    object: Required<Pick<WalkedObject, 'path' | 'kind' | 'value' | 'facts'>>,
  ) => object | undefined;
}
