import { logRecord } from '../load/loadScript';
import { type DumpContents, LOG_ENDINGS, LOG_TYPES, type StoredDatabase } from '../record';
import { throwIfCancelled } from '../../core/errors';
import type { DatabaseState } from '../../core/model/inventory';
import type { RunContext } from '../../core/ports';
import { asError } from '../../core/util/catchErrors';
import type { DatabaseType } from '../databaseType';
import { scannedDump } from '../dumpContents';
import type { FoundServer } from './findServers';
import { PostgresBackup } from './postgresBackup';
import { callCommand, commandOutput } from '../serverCommands';
import { losesRows } from '../unloggedRows';
import { databaseTypeOf } from '../engines/types';

const NO_BINARY_LOGS = 'Its binary logs do not come back. If it has replicas, clone them again.';
const SMALL_SERVER_BYTES = 200e6;

/** A dump or a log, which a backup stores as one file. */
export class DatabaseStream {
  /** Set when all of it was read. */
  contents: DumpContents | undefined;
  failure: Error | undefined;

  /** @param ending what its ID and its name add to those of its server */
  constructor(
    readonly server: ServerBackup,
    readonly ending: string,
    readonly database: StoredDatabase,
    private readonly open: (context: RunContext) => AsyncIterable<Buffer>,
  ) {}

  get id(): string {
    return this.server.id + this.ending;
  }

  get isStored(): boolean {
    return this.contents !== undefined && this.failure === undefined;
  }

  /** Ends only if the stream is complete. Whoever stores it sets `failure`. */
  async *read(context: RunContext): AsyncGenerator<Buffer> {
    if (this.failure !== undefined) throw this.failure;
    const phase = `Reading ${this.id}`;
    context.progress({ phase });
    const type = databaseTypeOf(this.database);
    let done = 0;
    try {
      for await (const chunk of scannedDump(
        type,
        this.open(context),
        (all) => (this.contents = all),
      )) {
        context.progress({ phase, done: (done += chunk.length), unit: 'bytes' });
        yield chunk;
      }
    } catch (error) {
      // A second try would come after the files, whose moment must be the later one.
      if (this.ending === LOG_ENDINGS.withFiles) this.failure = asError(error);
      throw error;
    }
  }
}

/** How a server comes back from a finished backup. */
export interface ServerOutcome {
  server: ServerBackup;
  state: Extract<DatabaseState, 'logged' | 'paused' | 'dumped' | 'live'>;
  /** What a restore loads into the server's places, after it has written their files. */
  loads: DatabaseStream[];
}

interface PauseChoices {
  /** The user has asked for a pause or a stop, which gives the server's files the same moment as the others. */
  isPausedAnyway: boolean;
  /** The field `pause`. */
  mayPause: boolean;
}

/** One running server during a backup. It decides how the server is read, and how it comes back. */
export class ServerBackup {
  readonly type: DatabaseType;
  readonly database: StoredDatabase;
  readonly dump: DatabaseStream | undefined;
  /** What PostgreSQL's protocol gives after the files were read. */
  readonly logs: readonly DatabaseStream[];
  /** A copy of its files that the server makes before they would be read. It may be the dump. */
  readonly copy: DatabaseStream | undefined;
  readonly #protocol: PostgresBackup | undefined;
  #standIns: readonly DatabaseStream[] = [];

  /** @param id that of its dump, also if none is made */
  constructor(
    readonly id: string,
    readonly found: FoundServer,
    { isPausedAnyway, mayPause }: PauseChoices,
    context: RunContext,
  ) {
    const { access, log, wantsDump, dumpProblem } = found;
    this.type = access.type;
    this.database = { ...found.database, hasFiles: isPausedAnyway || !this.type.dumpsOwnFiles };
    const outputOf = (call: string) => (run: RunContext) =>
      commandOutput(access, callCommand(access, call), run);
    if (wantsDump && dumpProblem === undefined)
      this.dump = new DatabaseStream(this, '', this.database, outputOf('dump'));
    if (!this.database.hasFiles) this.copy = this.dump;
    // MariaDB's copy delays commits.
    else if (found.canCopy && !isPausedAnyway && (log ? found.sharesPlace : mayPause)) {
      // The image looks at this file before it starts the server, and not every copy has it.
      const files = this.database.files.filter((name) => !name.endsWith('_upgrade_info'));
      const record = logRecord(log ? LOG_TYPES.postgres : LOG_TYPES.mariadb, this.database, files);
      if (this.database.settings['binlog']) record.warnings = [NO_BINARY_LOGS];
      this.copy = new DatabaseStream(this, LOG_ENDINGS.withFiles, record, outputOf('copy_files'));
    } else if (log && !isPausedAnyway && !found.sharesPlace) {
      // The server's moment comes after the files of its place, so a row could name an upload there that was not read.
      this.#protocol = new PostgresBackup(access, this.database, log, context);
    }
    this.logs = (this.#protocol?.parts ?? []).map(
      ({ ending, database, read }) => new DatabaseStream(this, ending, database, read),
    );
  }

  get streams(): DatabaseStream[] {
    return [...new Set([this.dump, this.copy, ...this.logs])].filter(
      (stream) => stream !== undefined,
    );
  }

  /** The streams that only work together with the server's places. */
  get supplements(): DatabaseStream[] {
    return this.streams.filter((stream) => stream !== this.dump);
  }

  /** Whether a pause is what makes its files safe. That ends when a copy stands for them. */
  get needsPause(): boolean {
    return (
      this.logs.length + this.#standIns.length === 0 &&
      !this.type.dumpsOwnFiles &&
      this.found.hasAllFiles
    );
  }

  /** Whether its dump may run while its files are read, and wait in a temporary file. A pause would stop a dump. */
  get dumpsBesideFiles(): boolean {
    return this.logs.length > 0 && (this.found.bytes ?? Infinity) <= SMALL_SERVER_BYTES;
  }

  /** Whether its lock makes all of a place safe to read. */
  isStillUnderLock(place: string): boolean {
    return (
      this.type.hasExactLock === true && place === this.database.place && !this.found.sharesPlace
    );
  }

  /** Whether its image can start it without its container. What prevents a dump often prevents that too. */
  get canStartAlone(): boolean {
    return this.found.log !== undefined || this.found.dumpProblem === undefined;
  }

  /** Whether it has rows that neither its files nor its log bring back. Ask at the end. */
  get needsDump(): boolean {
    return (
      !this.#protocol?.hasReadUnlogged && this.database.catalog?.tables.some(losesRows) === true
    );
  }

  /** Returns the records whose `files` are left out of a place, because a stream has them. Ask after `beforeFiles`. */
  leftOutOf(place: string): StoredDatabase[] {
    return this.#standIns
      .map(({ database }) => database)
      .filter((record) => record.place === place);
  }

  /** Files are left out only for what has worked so far, so that a failure costs as little as possible. */
  async beforeFiles(context: RunContext): Promise<void> {
    if (this.copy?.isStored) this.#standIns = [this.copy];
    if (this.#protocol === undefined) return;
    context.progress({ phase: `Waiting for a checkpoint of ${this.found.access.name}` });
    await this.#protocol.begin(context).then(
      () => (this.#standIns = this.logs),
      (error: unknown) => this.#failLogs(error, context),
    );
  }

  async afterFiles(context: RunContext): Promise<void> {
    if (this.#standIns !== this.logs) return;
    await this.#protocol?.end().catch((error: unknown) => this.#failLogs(error, context));
  }

  /** Call it in any case, as soon as the logs are stored. */
  close(): void {
    this.#protocol?.close();
  }

  /** @param wasStill whether nothing could write to a place while it was read */
  outcome(wasStill: (place: string) => boolean): ServerOutcome {
    const { dump, supplements, found } = this;
    const outcome = (state: ServerOutcome['state'], ...loads: DatabaseStream[]) => ({
      server: this,
      state,
      loads,
    });
    if (supplements.length > 0 && supplements.every(({ isStored }) => isStored))
      return outcome('logged', ...supplements);
    const hasFiles = found.hasAllFiles && this.#standIns.length === 0;
    const isSaved = dump?.isStored === true || !this.type.hasUnsavedData?.(this.database.settings);
    if (hasFiles && isSaved && found.places.every(wasStill)) return outcome('paused');
    return dump?.isStored ? outcome('dumped', dump) : outcome('live', ...this.#standIns);
  }

  #failLogs(error: unknown, { signal }: RunContext): void {
    throwIfCancelled(signal);
    for (const log of this.logs) log.failure = asError(error);
  }
}

/** Sorts the failed streams. One makes the backup incomplete only if its server has no other way back. */
export function streamFailures(outcomes: readonly ServerOutcome[]) {
  const missing = new Map<string, Error>();
  const warnings: string[] = [];
  for (const { server, state } of outcomes) {
    for (const { id, failure } of server.streams) {
      if (failure === undefined) continue;
      if (state === 'live' || (id === server.id && server.needsDump)) missing.set(id, failure);
      else
        warnings.push(
          `${id} has failed. ${failure.message} ${insteadText(state, id === server.id)}`,
        );
    }
  }
  return { missing, warnings };
}

function insteadText(state: ServerOutcome['state'], isDump: boolean): string {
  if (state === 'dumped') return 'A restore loads the dump instead.';
  return isDump
    ? "A restore uses the server's files, so it does not need this."
    : "The server's files were read in a pause instead.";
}

/** Returns the IDs of the streams that a restore loads into the places. */
export function loadedIds(outcomes: readonly ServerOutcome[]): string[] {
  return outcomes.flatMap(({ loads }) => loads.map(({ id }) => id));
}
