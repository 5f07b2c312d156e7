import type { Readable } from 'node:stream';
import type { DatabaseSource, RunContext, TerminalSize } from '../../core/ports';
import type { ServerSettings } from '../field';
import type { StoredDatabase } from '../record';
import type { TemporaryContainer } from '../load/temporaryServer';

/*
 * What a cluster type provides, so that its databases can be rehearsed, opened, listed and compared:
 *
 * 1. Its checker sets `SnapshotReport.databases` and `tables`, its walker adds `serverRules`, and its adapter has `databaseQuestions`.
 * 2. Its definition has `loadDatabases`, which returns `temporaryDatabases(openSite)`. To rehearse more, such as other
 *    claims, wrap its `rehearse`.
 */

/** A database server in a backup. */
export interface SavedDatabase {
  /** Of its dump, as in `SnapshotReport.databases`. */
  id: string;
  /** Of its container or workload. */
  name: string;
  /** Whether the user means it with another name, such as that of its pod. */
  isCalled?(name: string): boolean;
  server: StoredDatabase;
  /** From today's configuration. */
  settings: ServerSettings | undefined;
  dumpBytes: number;
  /** The size of its place. Set only if a restore uses the server's files. */
  fileBytes: number | undefined;
  /** What such a restore lays over the files. */
  logs: readonly { database: StoredDatabase; bytes: number; read: () => AsyncIterable<Buffer> }[];
  /** The chunks stay valid. It fails if they are not the verified ones. */
  readDump(): AsyncIterable<Buffer>;
}

export interface TerminalRequest {
  command: readonly string[];
  /** `UID:GID`, as for `shellOf`. */
  user: string;
  size: TerminalSize;
  /** It does not end. */
  input: Readable;
  signal: AbortSignal;
}

/** Read `output` completely, then call `end`. */
export interface RunningTerminal {
  output: AsyncIterable<Buffer>;
  resize(size: TerminalSize): Promise<void>;
  end(): Promise<{ code: number }>;
}

/** Says whether a file or folder is not needed. Its path is relative to its place. */
export type LeftOutTest = (path: string, size: number) => boolean;

/** A container with the database's image, no network, and an empty volume that nothing else uses. */
export interface ScratchContainer extends TemporaryContainer {
  /** Where it has that volume. */
  volume: string;
  /** Writes one of the database's places to the top of the volume. Owners are kept where possible. */
  restoreFiles(place: string, signal: AbortSignal, isLeftOut?: LeftOutTest): Promise<void>;
  terminal(request: TerminalRequest): Promise<RunningTerminal>;
}

/** The databases of one backup, and the machines that can start them. */
export interface DatabaseSite<Saved extends SavedDatabase = SavedDatabase> {
  /** Also those without a complete dump. */
  databases: readonly Saved[];
  /**
   * Removes the container and its volume afterwards, also if this process is killed. No backup may store either.
   *
   * @param bytes the free space that the volume must have. The work checks it
   */
  withContainer<T>(
    database: Saved,
    bytes: number,
    work: (container: ScratchContainer) => Promise<T>,
  ): Promise<T>;
  close(): Promise<void>;
}

/** It is called only if the report has `databases`. */
export type OpenDatabaseSite = (
  source: DatabaseSource,
  context: RunContext,
) => Promise<DatabaseSite>;
