import { defined } from '../defined';
import { throwIfCancelled } from '../errors';
import type { Contents, RunContext, StoredFile, StoredFiles, Stretch, Thing } from '../ports';
import { KEY_MARK, MOST_BYTES } from './notes';
import type { Found, SearchQuery } from './search';

/** What is read of a file at once. */
export const FILE_BLOCK = 256 * 1024;
/** Where a zero byte tells that a file is binary: as far as git looks for one (xdiff-interface.c, buffer_is_binary). */
const TELLING = 8000;

/** How many files were not looked into: they are no text, or longer than `MOST_BYTES`. */
export interface FilesLeft {
  binary: number;
  large: number;
}

/**
 * Looks for a text in the files of a backup, exactly so, in the order in which they lie there: all are read once, in
 * constant memory. What `search` finds by its path is left out. `next` goes on behind the limit.
 */
export async function searchFiles(
  contents: Contents,
  text: string,
  { from = '0', limit, by, below = '', secrets }: SearchQuery,
  context: Pick<RunContext, 'signal' | 'progress'>,
): Promise<{ found: Found[]; next?: string; left: FilesLeft }> {
  const { files } = contents;
  const found = new Map<string, Found>();
  /** Have a private key, in which the text may stand. */
  const doubtful: Thing[] = [];
  const left = { binary: 0, large: 0 };
  if (files === undefined || by === 'path') return { found: [], left };
  const lower = text.toLowerCase();
  const search = new BlockSearch(text);
  let next: string | undefined;
  /** Of the last file that was read: its further names follow it in the list. */
  let seen: { holds: boolean | undefined; key: boolean } | undefined;
  function* reading(stored: StoredFiles): Generator<Stretch> {
    let rank = -1;
    for (const file of stored.list()) {
      const { path, size } = file;
      if (!file.isFurtherName) seen = undefined;
      if (++rank < Number(from) || !path.startsWith(below)) continue;
      if (found.size === limit) {
        next = String(rank);
        return;
      }
      if (by !== 'value' && path.toLowerCase().includes(lower)) continue;
      if (!file.isCurrent()) continue;
      const isLarge = size > MOST_BYTES;
      const isRead = !isLarge && !file.sparse;
      seen ??= { holds: isRead ? yield* search.in(file) : undefined, key: search.sawKey };
      const { holds, key } = seen;
      if (holds === undefined) left[isLarge ? 'large' : 'binary']++;
      if (holds !== true) continue;
      found.set(path, { path, kind: 'file', by: 'value' });
      const thing = key && !secrets ? contents.find(path) : undefined;
      if (thing !== undefined) doubtful.push(thing);
    }
  }
  await files.read(reading(files), context);
  for (const thing of doubtful) {
    throwIfCancelled(context.signal);
    const { bytes } = await thing.content(false);
    if (!bytes.includes(text)) found.delete(thing.path);
  }
  return { found: [...found.values()], ...defined({ next }), left };
}

/** Looks for a text in a file that comes block by block: each is seen with the end of the one before. */
class BlockSearch {
  /** A private key stands in what was seen of the last file. */
  sawKey = false;
  private readonly wanted: Buffer;
  private readonly overlap: number;
  private readonly window: Buffer;

  constructor(text: string) {
    this.wanted = Buffer.from(text);
    this.overlap = Math.max(this.wanted.length, KEY_MARK.length) - 1;
    this.window = Buffer.allocUnsafe(this.overlap + FILE_BLOCK);
  }

  /** Whether the text is there; undefined for a binary file. */
  *in(file: StoredFile): Generator<Stretch, boolean | undefined> {
    const { window, wanted } = this;
    this.sawKey = false;
    let kept = 0;
    for (let at = 0; at < file.size; at += FILE_BLOCK) {
      const end = kept + Math.min(FILE_BLOCK, file.size - at);
      // Each buffer is full when this goes on.
      yield* file.stretches(at, window.subarray(kept, end));
      const seen = window.subarray(0, end);
      if (at === 0 && seen.subarray(0, TELLING).includes(0)) return undefined;
      this.sawKey ||= seen.includes(KEY_MARK);
      if (seen.includes(wanted)) return true;
      kept = Math.min(end, this.overlap);
      window.copyWithin(0, end - kept, end);
    }
    return false;
  }
}
