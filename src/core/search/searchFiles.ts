import { isInRepository } from '../contents/data/lookUp';
import { defined } from '../util/defined';
import type {
  Contents,
  ContentsData,
  RunContext,
  StoredFile,
  StoredFiles,
  ReadRange,
} from '../ports';
import { FileSearch, searchDataFile, skipReasonOf } from './fileSearch';
import type { SearchMatch, SearchOutcome, SearchQuery } from './search';

export const FILE_BLOCK_BYTES = 256 * 1024;

/** How many files were not searched, because they are binary or larger than `MAX_FILE_BYTES`. */
export interface SkippedFiles {
  binary: number;
  large: number;
}

interface FoundFiles {
  found: SearchMatch[];
  next?: string;
  left: SkippedFiles;
  /** How many files have a secret that was not searched. Absent if none. */
  secretsLeft?: number;
}

/**
 * Searches the files of a backup for an exact text. It reads them once, in stored order and in constant memory. Files
 * that `searchContents` finds by path are skipped. `next` continues after the limit.
 */
export async function searchFiles(
  contents: Contents,
  text: string,
  query: SearchQuery,
  context: Pick<RunContext, 'signal' | 'progress'>,
): Promise<FoundFiles> {
  const { from = '0', limit, by, below = '', secrets } = query;
  const { files, data } = contents;
  if (data !== undefined && by !== 'path') return searchData(contents, data, text, query, context);
  const found = new Map<string, SearchMatch>();
  const left = { binary: 0, large: 0 };
  if (files === undefined || by === 'path') return { found: [], left };
  const lower = text.toLowerCase();
  const bytes = Buffer.from(text);
  const block = Buffer.allocUnsafe(FILE_BLOCK_BYTES);
  let next: string | undefined;
  let secretsLeft: number | undefined;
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
        skipReasonOf(file, secrets) ??
        (yield* searchFile(file, new FileSearch(bytes, secrets), block));
      if (seen === 'binary' || seen === 'large') left[seen]++;
      if (seen === 'masked') secretsLeft = (secretsLeft ?? 0) + 1;
      if (seen === 'match') found.set(path, { path, kind: 'file', by: 'value' });
    }
  }
  await files.read(rangesToRead(files), context);
  return { found: [...found.values()], ...defined({ next, secretsLeft }), left };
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
  return search.finish();
}

/** As `searchFiles`, for an incremental backup. */
async function searchData(
  contents: Contents,
  data: ContentsData,
  text: string,
  { from = '0', limit, by, below = '', secrets }: SearchQuery,
  context: Pick<RunContext, 'signal' | 'progress'>,
): Promise<FoundFiles> {
  const found: SearchMatch[] = [];
  const left = { binary: 0, large: 0 };
  const lower = text.toLowerCase();
  let secretsLeft: number | undefined;
  async function* paths() {
    for await (const object of contents.walk(below)) {
      const { path } = object;
      if (!path.startsWith(below)) break;
      if (!isInRepository(object) || (by !== 'value' && path.toLowerCase().includes(lower)))
        continue;
      const reason = skipReasonOf(object, secrets);
      if (reason === undefined) yield path;
      else if (from !== '0') continue;
      else if (reason === 'masked') secretsLeft = (secretsLeft ?? 0) + 1;
      else left.large++;
    }
  }
  await data.list(below, context);
  let rank = -1;
  for await (const file of data.read(paths(), context)) {
    if (++rank < Number(from)) continue;
    if (found.length === limit)
      return { found, next: String(rank), left, ...defined({ secretsLeft }) };
    const outcome = await searchDataFile(file, Buffer.from(text), secrets);
    if (outcome === 'binary') left.binary++;
    if (outcome === 'masked') secretsLeft = (secretsLeft ?? 0) + 1;
    if (outcome === 'match') found.push({ path: file.path, kind: 'file', by: 'value' });
  }
  return { found, left, ...defined({ secretsLeft }) };
}
