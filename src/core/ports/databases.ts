import type { Readable } from 'node:stream';
import type { StartedDatabase } from '../model/manifest';
import type { RestoreChoices } from '../model/model';
import type { TableFormat } from '../model/tableFormats';
import type { Adapter, ItemisedAdapter } from './adapter';
import type { BackupRequest } from './backup';
import type { DataReader } from './repositories';
import type { RunContext } from '../model/run';
import type { SnapshotReport } from '../model/snapshot';

/** A verified backup, and where its databases may be started. */
export interface DatabaseSource {
  report: SnapshotReport;
  /** Returns the plain bytes of the backup's file. Destroy a stream that is not read to its end. */
  open: () => Promise<Readable>;
  /** The repositories of an incremental backup. */
  data: DataReader | undefined;
  /** The cluster's entry, parsed by its schema, and its `policy.rehearse.host`. */
  cluster: { name: string; system: string; connection: unknown; host: string | undefined };
  env: Readonly<Record<string, string | undefined>>;
  /** The user's state folder. */
  state: string;
  /** The dump's ID of the running server that gets the data, if any does. */
  target?: string;
}

/** Where a cluster's temporary databases are started. */
export type DatabaseHost = Pick<DatabaseSource, 'cluster' | 'env' | 'state'>;

/** A restore that may select tables or single databases. */
export interface LiveRestore extends DatabaseHost {
  /** The cluster's own. */
  adapter: Adapter;
  content: SnapshotReport;
  choices: RestoreChoices;
  isOtherCluster: boolean;
  readKnownFolders: () => Promise<BackupRequest['knownFolders']>;
  /** Call it after a whole database was loaded. */
  endMarks: (loaded: LoadedDatabase) => Promise<void>;
}

/** With the IDs of the target's dump and place. */
export interface LoadedDatabase {
  dump: string;
  place: string;
  database: string;
}

export interface TerminalSize {
  columns: number;
  rows: number;
}

/** A person or a script that uses the vendor's client of a database. */
export interface DatabaseUser {
  /** The dump's ID, or the name of its container or workload. Needed if the backup has several. */
  dump?: string | undefined;
  /** Default: the largest. */
  database?: string | undefined;
  /** Set if the client gets a terminal. Otherwise it is a filter, and starts when the input has ended. */
  size?: TerminalSize | undefined;
  /** Resolves with input, a new size, or undefined at the end. It is first called when the database is ready. */
  read: () => Promise<Uint8Array | TerminalSize | undefined>;
  write: (bytes: Uint8Array, to: 'output' | 'errors') => Promise<void>;
}

/** A table that is saved as a file for other programs. */
export interface PrintedTable {
  path: string;
  /** Default: the first of `tableFormatsOf`. */
  format?: TableFormat | undefined;
  write: (bytes: Uint8Array) => Promise<void>;
}

export interface DatabaseRehearsal {
  databases: StartedDatabase[];
  /** Sentences about what was not proved. They are stored unencrypted. */
  notes: string[];
  /** Other data that was restored on the way, by kind. */
  restored?: Record<string, number>;
}

/** Starts the databases of a backup in temporary containers. `databases/rehearse/site.ts` has the shared part. */
export interface TemporaryDatabases {
  /**
   * Is called for each backup, also for one without databases.
   *
   * @throws `database.notRestorable` or `core.checkAfterRestore` if the backup is at fault
   */
  rehearse(source: DatabaseSource, context: RunContext): Promise<DatabaseRehearsal>;
  /** Returns the adapter that loads the selection into running servers, or undefined if it has nothing for them. */
  liveAdapter?(restore: LiveRestore): ItemisedAdapter | undefined;
  /** @throws `contents.notThere` */
  printTable?(source: DatabaseSource, table: PrintedTable, context: RunContext): Promise<void>;
  /** Resolves when the client has ended, and the database is removed. */
  open(source: DatabaseSource, user: DatabaseUser, context: RunContext): Promise<void>;
}
