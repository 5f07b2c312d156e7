import { defined } from '../defined';
import { throwIfCancelled } from '../errors';
import type { Contents, RunContext, StoredFile, StoredFiles, Stretch, Thing } from '../ports';
import { KEY_MARK, MOST_BYTES } from './notes';
import type { Found, SearchQuery } from './search';

export const FILE_BLOCK = 256 * 1024;
/** A zero byte within this many bytes marks a file as binary, as in git (xdiff-interface.c, buffer_is_binary). */
const TELLING = 8000;

/** How many files were not searched, because they are binary or larger than `MAX_FILE_BYTES`. */
export interface FilesLeft {
  binary: number;
  large: number;
}

/**
 * Searches the files of a backup for an exact text. It reads them once, in stored order and in constant memory. Files
 * that `searchContents` finds by path are skipped. `next` continues after the limit.
 */
export async function searchFiles(
  contents: Contents,
  text: string,
  { from = '0', limit, by, below = '', secrets }: SearchQuery,
  context: Pick<RunContext, 'signal' | 'progress'>,
): Promise<{ found: Found[]; next?: string; left: FilesLeft }> {
  const { files } = contents;
  const found = new Map<string, Found>();
  /** Matching files with a private key. The match may be inside the masked key. */
  const doubtful: Thing[] = [];
  const left = { binary: 0, large: 0 };
  if (files === undefined || by === 'path') return { found: [], left };
  const lower = text.toLowerCase();
  const search = new BlockSearch(text);
  let next: string | undefined;
  /** The result for the last file that was read. Its hard links follow it in the list. */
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

/** Searches a file block by block. Blocks overlap, so that a match can span two of them. */
class BlockSearch {
  /** The part of the last file that was read contains a private key. */
  sawKey = false;
  private readonly wanted: Buffer;
  private readonly overlap: number;
  private readonly window: Buffer;

  constructor(text: string) {
    this.wanted = Buffer.from(text);
    this.overlap = Math.max(this.wanted.length, KEY_MARK.length) - 1;
    this.window = Buffer.allocUnsafe(this.overlap + FILE_BLOCK);
  }

  /** Returns whether the file contains the text, or undefined if it is binary. */
  *in(file: StoredFile): Generator<Stretch, boolean | undefined> {
    const { window, wanted } = this;
    this.sawKey = false;
    let kept = 0;
    for (let at = 0; at < file.size; at += FILE_BLOCK) {
      const end = kept + Math.min(FILE_BLOCK, file.size - at);
      // Each buffer is full when the generator resumes.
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
