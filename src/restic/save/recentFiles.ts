import type { DataEntry } from '../../core/ports';

/** The patterns become arguments of one command, so their number is limited. */
const MAX_PATTERNS = 100;
/** A file system may round times down to a second. */
const TIME_MARGIN_MS = 1000;

/**
 * The files of a snapshot that may hide a write. Only the first write to a memory-mapped page after a flush changes the
 * file's time, so a file that has changed since the flush can change again unnoticed.
 */
export class RecentFiles {
  /** The IDs of their contents. */
  readonly contents = new Set<string>();
  /** Patterns of restic that match at least these files. Too many files are replaced by their folders. */
  patterns = new Set<string>();
  #depth = 32;

  /** @param flushedAt when the flush began, in milliseconds by the node's clock */
  constructor(private readonly flushedAt: number) {}

  add(id: string, { type, path, ctime }: Pick<DataEntry, 'type' | 'path' | 'ctime'>): void {
    if (type !== 'file' || Date.parse(ctime) < this.flushedAt - TIME_MARGIN_MS) return;
    this.contents.add(id);
    this.patterns.add(this.#shortened(path.replace(/[^\w./-]+/g, '*')));
    while (this.patterns.size > MAX_PATTERNS) {
      this.#depth--;
      this.patterns = new Set([...this.patterns].map((one) => this.#shortened(one)));
    }
  }

  #shortened(path: string): string {
    return path.split('/', this.#depth).join('/');
  }
}
