import { posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { pack, type Pack } from 'tar-stream';
import type { RunContext } from '../../core/ports';
import { messageOf, throwIfCancelled } from '../../core/errors';
import { asError } from '../../core/util/catchErrors';
import { withoutComments } from '../../text/script';
import { databaseErrors } from '../errors';
import { logRecord } from '../load/loadScript';
import { LOG_ENDINGS, LOG_TYPES, type StoredDatabase } from '../record';
import { ScriptOutput } from '../scripts';
import beginBackup from '../engines/postgres/beginBackup.sql';
import endBackup from '../engines/postgres/endBackup.sql';
import readSegment from '../engines/postgres/readSegment.sh';
import saveUnlogged from '../engines/postgres/saveUnlogged.sql';
import {
  type ServerAccess,
  ServerSession,
  callCommand,
  commandOutput,
  serverCommand,
} from '../serverCommands';
import { hasUnloggedRows, UNLOGGED_FOLDER, wantsUnloggedRows } from '../unloggedRows';

/** The server ends a session that is silent for five minutes, for example because this machine sleeps. */
const HEARTBEAT_MS = 30_000;
/** A tar needs the size of a file before its bytes, so rows are stored in parts. */
const PART_BYTES = 4 << 20;

/** A backup leaves out what these contain ("Backing Up the Data Directory"). */
const EMPTY_FOLDERS = [
  'pg_dynshmem',
  'pg_notify',
  'pg_replslot',
  'pg_serial',
  'pg_snapshots',
  'pg_subtrans',
];
const DATA_FOLDER_FILES = [
  ...EMPTY_FOLDERS,
  'backup_label',
  'tablespace_map',
  'postmaster.pid',
  'postmaster.opts',
  UNLOGGED_FOLDER,
];
/** The names of segments and of the histories of timelines begin with zeros. */
const LOG_FOLDER_FILES = ['0000*', 'archive_status', 'xlogtemp.*'];

/** Where a server has its log. */
export interface LogFolder {
  folder: string;
  /** Set if that is a backed-up folder of its own, instead of a plain `pg_wal`. */
  apart?: Pick<StoredDatabase, 'place' | 'mount'> | undefined;
}

/** A tar that is laid over one folder. */
export interface LogPart {
  /** One of `LOG_ENDINGS`. */
  ending: string;
  database: StoredDatabase;
  read: () => AsyncIterable<Buffer>;
}

type AddEntries = (tar: Pack) => Promise<void> | void;

/**
 * PostgreSQL's backup protocol. Files that are read between `begin` and `end` become consistent with the `parts`, which
 * are read before `close`. No write waits for it.
 */
export class PostgresBackup {
  readonly parts: readonly LogPart[];
  hasReadUnlogged = false;
  #session: ServerSession | undefined;
  #heartbeat: NodeJS.Timeout | undefined;
  #start = 0n;
  #ended = new ScriptOutput();

  constructor(
    private readonly access: ServerAccess,
    private readonly server: StoredDatabase,
    private readonly log: LogFolder,
    private readonly context: RunContext,
  ) {
    const { folder, apart } = log;
    const { inDataFolder, elsewhere } = LOG_ENDINGS;
    const addAll: AddEntries = (tar) => {
      this.#addLabel(tar);
      this.#addFolder(tar, 'pg_wal');
      return this.#addSegments(tar, 'pg_wal');
    };
    this.parts = apart
      ? [
          this.#part(inDataFolder, server, DATA_FOLDER_FILES, (tar) => this.#addLabel(tar)),
          this.#part(elsewhere, { ...apart, folder }, LOG_FOLDER_FILES, (tar) =>
            this.#addSegments(tar, ''),
          ),
        ]
      : [this.#part(inDataFolder, server, [...DATA_FOLDER_FILES, 'pg_wal'], addAll)];
  }

  async begin(context: RunContext): Promise<void> {
    const session = (this.#session = new ServerSession(this.access, context));
    session.send(withoutComments(beginBackup, '--'));
    this.#start = BigInt((await session.readUntil('start')).first('start') ?? '');
    this.#heartbeat = setInterval(() => session.send('SELECT WHERE false;'), HEARTBEAT_MS);
  }

  /** The server's moment is now. */
  async end(): Promise<void> {
    this.#session?.send(withoutComments(endBackup, '--'));
    this.#ended = (await this.#session?.readUntil('end')) ?? new ScriptOutput();
  }

  close(): void {
    clearInterval(this.#heartbeat);
    this.#session?.close();
  }

  #part(
    ending: string,
    where: Pick<StoredDatabase, 'place' | 'mount' | 'folder'>,
    files: string[],
    addEntries: AddEntries,
  ): LogPart {
    const database = logRecord(LOG_TYPES.postgres, { ...this.server, ...where }, files, {
      withUnlogged: wantsUnloggedRows(this.server),
    });
    const addAll: AddEntries = async (tar) => {
      if (hasUnloggedRows({ database })) await this.#addUnlogged(tar);
      await addEntries(tar);
    };
    return { ending, database, read: () => streamTar(addAll) };
  }

  /** A failure must not cost the log. A restore notices that `complete` is missing. */
  async #addUnlogged(tar: Pack): Promise<void> {
    const add = (name: string, bytes: Buffer) =>
      pipeline(
        [bytes],
        tar.entry({ ...this.#header(`${UNLOGGED_FOLDER}/${name}`), size: bytes.length }),
      );
    const chunks: Buffer[] = [];
    let [parts, bytes] = [0, 0];
    const addPart = () => {
      bytes = 0;
      return add(`part-${String(parts++).padStart(8, '0')}`, Buffer.concat(chunks.splice(0)));
    };
    this.#addFolder(tar, UNLOGGED_FOLDER);
    const unlogged_sql = withoutComments(saveUnlogged, '--');
    const command = callCommand(this.access, 'save_unlogged', { unlogged_sql });
    try {
      for await (const chunk of commandOutput(this.access, command, this.context)) {
        chunks.push(Buffer.from(chunk));
        if ((bytes += chunk.length) >= PART_BYTES) await addPart();
      }
      await addPart();
      this.#addFile(tar, `${UNLOGGED_FOLDER}/complete`, '');
      this.hasReadUnlogged = true;
    } catch (error) {
      throwIfCancelled(this.context.signal);
      this.context.log.warn(
        `${this.access.name}: only a dump has its unlogged tables. ${messageOf(error)}`,
      );
    }
  }

  #addLabel(tar: Pack): void {
    this.#addFile(tar, 'backup_label', this.#required('label'));
    this.#addFile(tar, 'global/pg_control', this.#required('control'));
    for (const name of EMPTY_FOLDERS) this.#addFolder(tar, name);
    for (const [name = '', hex = ''] of this.#ended.rows('slot')) {
      this.#addFolder(tar, `pg_replslot/${name}`);
      this.#addFile(tar, `pg_replslot/${name}/state`, hex);
    }
  }

  async #addSegments(tar: Pack, folder: string): Promise<void> {
    const size = Number(this.#required('segmentBytes'));
    const range = { start: this.#start, end: BigInt(this.#required('end')), segmentBytes: size };
    // Otherwise the restored server would archive them a second time.
    const markArchived = (name: string) =>
      this.#addFile(tar, posix.join(folder, 'archive_status', `${name}.done`), '');
    this.#addFolder(tar, posix.join(folder, 'archive_status'));
    for (const [name = '', hex = ''] of this.#ended.rows('history')) {
      this.#addFile(tar, posix.join(folder, name), hex);
      markArchived(name);
    }
    for (const name of neededSegments(this.#ended.all('segment'), range)) {
      const segment = posix.join(this.log.folder, name);
      const command = serverCommand(this.access, readSegment, { segment });
      const entry = tar.entry({ ...this.#header(posix.join(folder, name)), size });
      await pipeline(commandOutput(this.access, command, this.context), entry);
      markArchived(name);
    }
  }

  #addFile(tar: Pack, name: string, hex: string): void {
    tar.entry(this.#header(name), Buffer.from(hex, 'hex')).on('error', () => undefined);
  }

  #addFolder(tar: Pack, name: string): void {
    tar
      .entry({ ...this.#header(name), type: 'directory', mode: 0o700 })
      .on('error', () => undefined);
  }

  #header(name: string) {
    return { name, mode: 0o600, uid: this.server.uid, gid: this.server.gid };
  }

  #required(key: string): string {
    const value = this.#ended.first(key);
    if (value) return value;
    throw databaseErrors.failed({ message: 'PostgreSQL did not confirm the end of the backup.' });
  }
}

async function* streamTar(addEntries: AddEntries): AsyncGenerator<Buffer> {
  const tar = pack();
  Promise.resolve(tar)
    .then(addEntries)
    .then(
      () => tar.finalize(),
      (error: unknown) => tar.destroy(asError(error)),
    );
  yield* tar as AsyncIterable<Buffer>;
}

/**
 * Selects the segments with a range of the log, of all timelines. A name has the timeline, the upper half of a position,
 * and the number of the segment within that half.
 *
 * @throws `database.failed` if one is missing
 */
export function neededSegments(
  names: readonly string[],
  { start, end, segmentBytes }: { start: bigint; end: bigint; segmentBytes: number },
): string[] {
  const size = BigInt(segmentBytes);
  const numberOf = (name: string) =>
    (BigInt(`0x${name.slice(8, 16)}`) << 32n) / size + BigInt(`0x${name.slice(16)}`);
  const [first, last] = [start / size, (end - 1n) / size];
  const needed = names.filter((name) => numberOf(name) >= first && numberOf(name) <= last).sort();
  if (needed.length > 0 && new Set(needed.map(numberOf)).size === Number(last - first) + 1)
    return needed;
  throw databaseErrors.failed({
    message: 'PostgreSQL has deleted a part of its log during the backup.',
    next: 'Raise max_slot_wal_keep_size or max_replication_slots, and back up again.',
  });
}
