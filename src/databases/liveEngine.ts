import type { RowChanges } from '../core/model/changeTypes';
import type { TableFormat } from '../core/model/tableFormats';
import type { DumpContents, StoredDatabase } from './record';
import type { DumpStream, ServerConnection } from './serverConnection';

/** Some tables of a database, named as in `Table`, or the whole database. */
export interface Selection {
  database: string;
  tables?: readonly string[] | undefined;
}

/** What the vendor's programs have printed of a selection. Safety backups store it, so its pieces are a format. */
export interface Extract extends Selection {
  /** The names of the pieces, which the engine chooses. */
  pieces: readonly string[];
  /** The chunks stay valid, and end only if they are those that were stored. */
  read(piece: string): DumpStream;
}

/** Stores one piece of an extract. */
export type StorePiece = (piece: string, chunks: AsyncIterable<Buffer> | Buffer[]) => Promise<void>;

/** Stores the pieces of an extract, and returns the tables that it has read. */
export type ReadExtract = (store: StorePiece) => Promise<{ name: string; rows: number }[]>;

/** What happens to one table of an extract, or to its whole database. */
export interface Load {
  table?: string | undefined;
  /**
   * `create` needs an unused name, and fails if that is taken by then. `add` inserts the rows whose keys are missing,
   * and is only for tables.
   */
  mode: 'create' | 'replace' | 'add';
  /** The name of a table's copy, in the same schema. It has the columns, rows and key, but no ties to other objects. */
  copyAs?: string | undefined;
  /**
   * The extract has only some of the table's rows, as `RelatedRows` describes. They are added, and those that a foreign
   * key has set to NULL get their references back. The finding counts the latter as `changed`.
   */
  isRelated?: boolean;
}

/** Loads that succeed or fail together. They may be for only some of the extract's tables. */
export interface LoadRequest {
  extract: Extract;
  /** The database on the target. */
  database: string;
  loads: readonly Load[];
  /** The target is not the server of the backup, so it may have other accounts. No account is ever changed. */
  isOtherServer: boolean;
  /** The target has had this state, so it goes back even with broken keys or programs. */
  isSafetyBackup?: boolean;
  /** Selected tables that need no load. */
  intactTables?: readonly string[];
  /** How long to wait for a lock. */
  lockSeconds: number;
  /** A whole database may be loaded in spite of errors, which become its `problem`. */
  isLenient?: boolean;
  /**
   * Makes the safety backup of `overwrittenBy`. A load calls it when its data is staged and the writers are held, and
   * releases them only after the change. Absent if nothing is overwritten, or the user wants no safety backup.
   */
  save?: ((read: ReadExtract) => Promise<Extract>) | undefined;
}

/** Returns what exists of a request's tables, under the names on the target. */
export function overwrittenBy({ database, loads }: LoadRequest): Selection | undefined {
  const existing = loads.filter(({ mode }) => mode !== 'create');
  if (existing.length === 0) return undefined;
  const tables = existing.flatMap(({ table }) => table ?? []);
  return tables.length > 0 ? { database, tables } : { database };
}

/** Why a load is not possible. */
export interface Obstacle {
  /**
   * `lacks`: the server lacks an extension, a privilege or the like. `needsStop`: a stopped server
   * could load the whole database. `definition`: a table needs a type or the like, which comes only with its database.
   */
  code:
    | 'foreignKeys'
    | 'columnsChanged'
    | 'noDatabase'
    | 'noKey'
    | 'duplicates'
    | 'lacks'
    | 'needsStop'
    | 'definition';
  /** A sentence with names and numbers, but no values of rows. */
  text: string;
  /** The tables that would remove it, if they were restored too. */
  tables?: string[];
}

/** What a running server says about one load. */
export interface Finding {
  /** Whether the name that is written is in use. */
  exists: boolean;
  rows: RowChanges;
  obstacles: Obstacle[];
  /** Sentences about what else changes. */
  notes: string[];
  /** Sentences about saved values that do not come back, with the restore that has them. The user must accept them. */
  losses?: string[];
  /** Sentences about what happens during the load, or should come back too. The result does not repeat them. */
  promises?: string[];
  /** An interrupted load has left work, so equal rows do not mean that it is restored. */
  isUnfinished?: boolean;
}

export interface Loaded {
  /** What the server has counted afterwards. */
  rows: number;
  /** What does not work, although the rows are there. */
  problem?: string | undefined;
  /** What else the result has to say. */
  note?: string;
}

/** The running server that lacks some rows of a selection. */
export interface PresentDatabase {
  connection: ServerConnection;
  database: string;
  /** Stores output of that server, and returns the function that reads it as the input of another. */
  keep(chunks: AsyncIterable<Buffer>): Promise<() => DumpStream>;
}

/** The saved rows of other tables that refer to the lacking rows, directly or through each other. */
export interface RelatedRows {
  tables: string[];
  /** The tables of other databases whose keys refer to the tables that have lost rows, as `DATABASE.TABLE`. */
  elsewhere?: string[];
  /** Reads the selection, and these rows. */
  read: ReadExtract;
}

/**
 * Returns undefined if there are no such rows.
 *
 * @param from a temporary server, which it may change
 */
export type FindRelated = (
  from: ServerConnection,
  selection: { database: string; tables: readonly string[] },
  present: PresentDatabase,
) => Promise<RelatedRows | undefined>;

export type { TableFormat };

/** The files with which a temporary server starts. */
export interface FileChoice {
  /** An estimate of their size. */
  bytes: number;
  /** @param path of a file or folder, below the data folder */
  isLeftOut(path: string, size: number): boolean;
}

/** Lets a temporary server start with only the files that a selection needs. */
export interface SomeFiles {
  /** Returns what to try before all files are restored, the smallest first. */
  choices(
    server: StoredDatabase,
    contents: DumpContents | undefined,
    selections: readonly Selection[],
  ): FileChoice[];
  /** Writes all that the server's recovery has changed to its files. */
  flush(server: ServerConnection): Promise<void>;
  /** Asks the server whether it has all files of the selections. */
  hasSelected(server: ServerConnection, selections: readonly Selection[]): Promise<boolean>;
}

/** Moves tables and databases between running servers of one type. Its methods throw `database.*`. */
export interface LiveEngine {
  /** Absent if the server needs all of its files. */
  someFiles?: SomeFiles;
  /**
   * Reads a selection, and does not change the server.
   *
   * @returns the tables that it has read
   * @throws `database.notFound` if the server lacks a part of the selection
   */
  extract(
    from: ServerConnection,
    selection: Selection,
    store: StorePiece,
  ): Promise<{ name: string; rows: number }[]>;
  /** Absent if the type has no foreign keys. */
  findRelated?: FindRelated;
  /**
   * Returns a finding for each load. It leaves nothing behind, and makes no writer wait. It examines a load whose name is
   * unused as `create`, whatever its mode is.
   */
  examine(to: ServerConnection, request: LoadRequest): Promise<Finding[]>;
  /**
   * Looks for obstacles again under its locks. An input that ends early leaves the old state.
   *
   * @throws `database.outcomeUnknown` if data may have changed. After any other `database.*`, it has not
   */
  load(to: ServerConnection, request: LoadRequest): Promise<Loaded[]>;
  /** Prints one table of a temporary server, as a file for other programs. */
  print(
    from: ServerConnection,
    table: { database: string; name: string },
    format: TableFormat,
  ): AsyncIterable<Buffer>;
}
