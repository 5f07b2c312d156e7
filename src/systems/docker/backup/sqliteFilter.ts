import type { Readable } from 'node:stream';
import { type RawName, rawToText } from '../../../core/util/fileName';
import { mainFileOf, relatedFiles } from '../../../core/operations/replace/relatedFiles';
import {
  type NoticedDatabase,
  plainPath,
  SQLITE_HEADER,
} from '../../../databases/files/noticedDatabases';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { TarReader } from '../../../archives/tar/tarReader';
import type { ContentWriter } from '../archive/archiveWriter';
import type { Definition } from '../archive/layout';
import { renamedFile } from '../data/folders/backup/folderFilter';
import { entryPathOf } from '../data/folders/backup/folderSource';
import { isPlannedFolder } from '../data/folders/backup/planFolders';
import type { ContentSpool } from '../data/pause/contentSpool';
import { BYTES_PER_SECOND } from '../data/pause/pauseLimit';
import type { SqlitePause } from '../data/pause/sqlitePause';
import { isLeftOutOf } from '../objects/folders/pathRules';

const MAX_PASSED_LOGS = 10_000;

/** Notices the databases in a place's tar, and takes out the SQLite files that are to be read in a pause. */
export class SqliteFilter {
  /** The files that were taken out. */
  readonly #files: NoticedDatabase[] = [];
  /** The names to read in the pause. Logs may appear or vanish until then. */
  readonly #names = new Set<RawName>();
  readonly #scout: TarReader;
  readonly #picker: EntryPicker | undefined;
  /** The picker stays this far behind, so that a file's header is known when its entry is decided on. */
  #ahead: Buffer = Buffer.alloc(0);
  /** The main files of the logs that are in the tar already. */
  readonly #passedLogs = new Set<RawName>();

  /** @param isPaused all of the place is read in a pause, so its tar stays as it is */
  constructor(
    private readonly place: Definition,
    private readonly pause: SqlitePause,
    isPaused: boolean,
  ) {
    const options = { what: `The tar of ${place.id}`, allowTrailingZeros: true };
    this.#scout = new TarReader(pause.noticed.tarListener(place.id), options);
    if (!isPaused && pause.appliesTo(place))
      this.#picker = new EntryPicker((entry) => this.#keeps(entry), options.what);
  }

  get hasTaken(): boolean {
    return this.#files.length > 0;
  }

  /** Returns the bytes to store, which share memory with `chunk`. */
  push(chunk: Buffer): Buffer[] {
    this.#scout.push(chunk);
    const picker = this.#picker;
    if (picker === undefined) return [chunk];
    const { length } = SQLITE_HEADER;
    const isShort = chunk.length < length;
    const out = isShort ? [] : picker.pushShared(this.#ahead);
    const rest = isShort ? Buffer.concat([this.#ahead, chunk]) : chunk;
    this.#ahead = Buffer.from(rest.subarray(-length));
    return [...out, ...picker.pushShared(rest.subarray(0, -length))];
  }

  /** Returns the bytes that are still held back. */
  flush(): Buffer[] {
    const rest = this.#picker?.push(this.#ahead);
    this.#ahead = Buffer.alloc(0);
    return rest === undefined ? [] : [rest];
  }

  /**
   * Reads the files that were taken out, in a pause.
   *
   * @param spool writes to `content`
   * @param read returns undefined if a file does not exist
   */
  async addTaken(
    content: ContentWriter,
    spool: ContentSpool | undefined,
    read: (rawPath: RawName) => Promise<Readable | undefined>,
  ): Promise<void> {
    const { place, pause } = this;
    try {
      const liveReason = await pause.read(place, async (_, isPaused) => {
        const target = spool?.whilePaused(isPaused)?.content(place.id) ?? content;
        for (const name of this.#names) {
          const body = isExcluded(place, name) ? undefined : await read(name);
          if (body === undefined) continue;
          for await (const bytes of renamedFile(body, name)) await target.write(bytes);
        }
      });
      pause.record(this.#files, liveReason);
    } finally {
      await spool?.flush().finally(() => spool.close());
    }
  }

  /** Returns the end of the tar, if `push` has left it out. */
  end(): Buffer[] {
    return this.#picker === undefined ? [] : [this.#picker.end()];
  }

  #keeps(entry: TarEntry): boolean {
    const { place, pause } = this;
    const { rawPath, type } = entry;
    if (type === 'hardlink' && this.#names.has(entry.rawLink)) this.#take(rawPath);
    if (this.#names.has(rawPath)) return false;
    const main = mainFileOf(rawPath);
    if (main !== rawPath && this.#passedLogs.size < MAX_PASSED_LOGS) this.#passedLogs.add(main);
    const file = type === 'file' && pause.noticed.sqliteFile(place.id, plainPath(entry.path));
    // A stale log would damage the file from the pause.
    if (!file || this.#passedLogs.has(rawPath)) return true;
    const total = this.#files.reduce((sum, { bytes }) => sum + bytes, file.bytes);
    if (!pause.accepts(place, file, total / BYTES_PER_SECOND)) return true;
    this.#files.push(file);
    this.#take(rawPath);
    return false;
  }

  #take(rawPath: RawName): void {
    for (const name of [rawPath, ...relatedFiles(rawPath)]) this.#names.add(name);
  }
}

function isExcluded(place: Definition, rawPath: RawName): boolean {
  if (!isPlannedFolder(place)) return false;
  const { folder } = place.source;
  return isLeftOutOf(folder)(entryPathOf(folder, rawToText(rawPath)), false);
}
