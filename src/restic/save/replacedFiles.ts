import { textToRaw } from '../../core/util/fileName';
import type { ComparedPlace, DataEntry, SaveRequest } from '../../core/ports';
import type { WantedFile } from '../read/readFiles';

/** With more files, all of their content is read. */
const MAX_FILES = 100_000;

/** What has to be read back of a content. Without `files`, that is all of it. */
export interface Unverified {
  id: string;
  path: string;
  files: WantedFile[] | undefined;
}

/** Finds the files of a safety backup that its restore will replace or delete. Each state of a file is reported once. */
export class ReplacedFiles {
  /** By the IDs of the compared contents. */
  readonly #reported = new Map<string, Set<string>>();
  readonly #waiting = new Map<string, WantedFile[] | undefined>();

  constructor(
    private readonly contents: SaveRequest['contents'],
    private readonly compared: ReadonlyMap<string, ComparedPlace>,
  ) {
    for (const { id } of contents) {
      if (compared.has(id)) this.#reported.set(id, new Set());
      else this.#waiting.set(id, undefined);
    }
  }

  /** Gets each entry of a new snapshot. */
  readonly add = (id: string, { path, type, size, inode, ctime, links }: DataEntry): void => {
    const reported = this.#reported.get(id);
    if (reported === undefined || type !== 'file' || size === 0) return;
    const top = this.contents.find((content) => content.id === id)?.path ?? '';
    const name = textToRaw(path.slice(top.length + 1));
    const file = { name, inode, links, ctime: Math.floor(Date.parse(ctime) / 1000) };
    const state = `${ctime} ${name}`;
    if (reported.has(state) || this.compared.get(id)?.stays(file) === true) return;
    // The listing lacks the bytes of a name that is not UTF-8.
    if (path.includes('\uFFFD') || reported.size === MAX_FILES) {
      this.#reported.delete(id);
      this.#waiting.set(id, undefined);
      return;
    }
    reported.add(state);
    const waiting = this.#waiting.get(id) ?? [];
    waiting.push({ name, size });
    this.#waiting.set(id, waiting);
  };

  /** Returns what was found since the last call. */
  take(): Unverified[] {
    const found = this.contents
      .filter(({ id }) => this.#waiting.has(id))
      .map(({ id, path }) => ({ id, path, files: this.#waiting.get(id) }));
    this.#waiting.clear();
    return found;
  }
}
