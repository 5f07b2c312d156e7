import { defined } from '../util/defined';
import { throwIfCancelled } from '../errors';
import type {
  Contents,
  RunContext,
  StoredFile,
  StoredFiles,
  ReadRange,
  ContentsObject,
} from '../ports';
import { PRIVATE_KEY_MARK, MAX_FILE_BYTES } from './objectRecords';
import type { SearchMatch, SearchQuery } from './search';

export const FILE_BLOCK_BYTES = 256 * 1024;
/** A zero byte within this many bytes marks a file as binary, as in git (xdiff-interface.c, buffer_is_binary). */
const BINARY_PROBE_BYTES = 8000;

/** How many files were not searched, because they are binary or larger than `MAX_FILE_BYTES`. */
export interface SkippedFiles {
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
): Promise<{ found: SearchMatch[]; next?: string; left: SkippedFiles }> {
  const { files } = contents;
  const found = new Map<string, SearchMatch>();
  /** Matching files with a private key. The match may be inside the masked key. */
  const filesWithKeys: ContentsObject[] = [];
  const left = { binary: 0, large: 0 };
  if (files === undefined || by === 'path') return { found: [], left };
  const lower = text.toLowerCase();
  const search = new BlockSearch(text);
  let next: string | undefined;
  /** The result for the last file that was read. Its hard links follow it in the list. */
  let seen: { matches: boolean | undefined; key: boolean } | undefined;
  function* rangesToRead(stored: StoredFiles): Generator<ReadRange> {
    let rank = -1;
    for (const file of stored.list()) {
      const { path, size } = file;
      if (!file.isHardLink) seen = undefined;
      if (++rank < Number(from) || !path.startsWith(below)) continue;
      if (found.size === limit) {
        next = String(rank);
        return;
      }
      if (by !== 'value' && path.toLowerCase().includes(lower)) continue;
      if (!file.isCurrent()) continue;
      const isLarge = size > MAX_FILE_BYTES;
      const isRead = !isLarge && !file.sparse;
      seen ??= { matches: isRead ? yield* search.searchFile(file) : undefined, key: search.sawKey };
      const { matches, key } = seen;
      if (matches === undefined) left[isLarge ? 'large' : 'binary']++;
      if (matches !== true) continue;
      found.set(path, { path, kind: 'file', by: 'value' });
      const object = key && !secrets ? contents.find(path) : undefined;
      if (object !== undefined) filesWithKeys.push(object);
    }
  }
  await files.read(rangesToRead(files), context);
  for (const object of filesWithKeys) {
    throwIfCancelled(context.signal);
    const { bytes } = await object.content(false);
    if (!bytes.includes(text)) found.delete(object.path);
  }
  return { found: [...found.values()], ...defined({ next }), left };
}

/** Searches a file block by block. Blocks overlap, so that a match can span two of them. */
class BlockSearch {
  /** The part of the last file that was read contains a private key. */
  sawKey = false;
  private readonly needle: Buffer;
  private readonly overlap: number;
  private readonly window: Buffer;

  constructor(text: string) {
    this.needle = Buffer.from(text);
    this.overlap = Math.max(this.needle.length, PRIVATE_KEY_MARK.length) - 1;
    this.window = Buffer.allocUnsafe(this.overlap + FILE_BLOCK_BYTES);
  }

  /** Returns whether the file contains the text, or undefined if it is binary. */
  *searchFile(file: StoredFile): Generator<ReadRange, boolean | undefined> {
    const { window, needle } = this;
    this.sawKey = false;
    let kept = 0;
    for (let at = 0; at < file.size; at += FILE_BLOCK_BYTES) {
      const end = kept + Math.min(FILE_BLOCK_BYTES, file.size - at);
      // Each buffer is full when the generator resumes.
      yield* file.ranges(at, window.subarray(kept, end));
      const seen = window.subarray(0, end);
      if (at === 0 && seen.subarray(0, BINARY_PROBE_BYTES).includes(0)) return undefined;
      this.sawKey ||= seen.includes(PRIVATE_KEY_MARK);
      if (seen.includes(needle)) return true;
      kept = Math.min(end, this.overlap);
      window.copyWithin(0, end - kept, end);
    }
    return false;
  }
}
