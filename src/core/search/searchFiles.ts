import { defined } from '../util/defined';
import type { Contents, RunContext, StoredFile, StoredFiles, ReadRange } from '../ports';
import { FileSearch, skipReasonOf } from './fileSearch';
import type { SearchMatch, SearchOutcome, SearchQuery } from './search';

export const FILE_BLOCK_BYTES = 256 * 1024;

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
  const left = { binary: 0, large: 0 };
  if (files === undefined || by === 'path') return { found: [], left };
  const lower = text.toLowerCase();
  const bytes = Buffer.from(text);
  const block = Buffer.allocUnsafe(FILE_BLOCK_BYTES);
  let next: string | undefined;
  /** The result for the last file that was read. Its hard links follow it in the list. */
  let seen: SearchOutcome | undefined;
  function* rangesToRead(stored: StoredFiles): Generator<ReadRange> {
    let rank = -1;
    for (const file of stored.list()) {
      const { path } = file;
      if (!file.isHardLink) seen = undefined;
      if (++rank < Number(from) || !path.startsWith(below)) continue;
      if (found.size === limit) {
        next = String(rank);
        return;
      }
      if (by !== 'value' && path.toLowerCase().includes(lower)) continue;
      if (!file.isCurrent()) continue;
      seen ??=
        skipReasonOf(file) ?? (yield* searchFile(file, new FileSearch(bytes, secrets), block));
      if (seen === 'binary' || seen === 'large') left[seen]++;
      if (seen === 'match') found.set(path, { path, kind: 'file', by: 'value' });
    }
  }
  await files.read(rangesToRead(files), context);
  return { found: [...found.values()], ...defined({ next }), left };
}

/** Reads a file block by block, until the result is known. */
function* searchFile(
  file: StoredFile,
  search: FileSearch,
  block: Buffer,
): Generator<ReadRange, SearchOutcome> {
  for (let at = 0; at < file.size && !search.isDecided; at += block.length) {
    const into = block.subarray(0, file.size - at);
    yield* file.ranges(at, into);
    // The buffer is full when the generator resumes.
    search.push(into);
  }
  return search.outcome;
}
