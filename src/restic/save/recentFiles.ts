import { DATA_ROOT, type DataEntry, type SaveRequest } from '../../core/ports';
import { isExact } from '../../core/incremental/parent';
import { isSettled } from '../../core/incremental/settled';
import type { DataContent } from '../../core/model/incrementalData';
import { isWithin } from '../../core/util/posixPaths';
import { listEntries } from '../read/entries';
import type { Repository } from '../repository';

/** The patterns become arguments of one command, so their number is limited. */
const MAX_PATTERNS = 100;

/** The files of a snapshot that may hide a write: see `isSettled`. */
export class RecentFiles {
  /** The IDs of their contents. */
  readonly contents = new Set<string>();
  /** Patterns of restic that match at least these files. Too many files are replaced by their folders. */
  patterns = new Set<string>();
  #depth = 32;

  /** @param flushedAt when the flush of a content began, in milliseconds by the node's clock */
  constructor(private readonly flushedAt: (id: string) => number) {}

  add(id: string, { type, path, ctime }: Pick<DataEntry, 'type' | 'path' | 'ctime'>): void {
    if (type !== 'file' || isSettled(Date.parse(ctime), this.flushedAt(id))) return;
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

interface Parent {
  snapshot: string;
  /** What earlier backups say about the snapshot. It can contain more than they name. */
  inParent: readonly DataContent[];
  /** What is about to be read. */
  contents: SaveRequest['contents'];
}

/**
 * Returns the `patterns` of an earlier snapshot. They are not stored, because a manifest is not encrypted. Without a
 * recorded flush, any file of a content may hide a write.
 */
export async function findRecentFiles(
  repository: Repository,
  { snapshot, inParent, contents }: Parent,
  signal: AbortSignal,
): Promise<string[]> {
  const known = new Map(inParent.map((content) => [content.id, content]));
  const exact = new Set(inParent.filter(isExact).map(({ id }) => id));
  const doubtful = contents.filter(({ id }) => !exact.has(id));
  const [first, second] = doubtful;
  if (first === undefined) return [];
  const recent = new RecentFiles((id) => known.get(id)?.flushedAt ?? 0);
  const path = second === undefined ? first.path : DATA_ROOT;
  for await (const entry of listEntries(repository, { snapshot, path }, signal)) {
    const content = doubtful.find((candidate) => isWithin(entry.path, candidate.path));
    if (content !== undefined) recent.add(content.id, entry);
  }
  return [...recent.patterns];
}
