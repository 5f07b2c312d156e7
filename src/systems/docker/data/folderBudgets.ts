/*
 * An engine can't list a folder, but only send it with all its content. So many paths of a folder are read with one
 * request, which is given up when the other files in it would cost more than a request for each path.
 */
import { EMPTY_NAME, parentFolders, parentName, type RawName } from '../../../core/util/fileName';
import type { TarEntry } from '../../../archives/tar/tarHeaders';

/** Four files with their SQLite logs. */
const MIN_PATHS = 16;
/** About what an engine sends in the time that it needs to mount a volume for one request. */
const BYTES_PER_REQUEST = 256 << 10;
const BYTES_PER_ENTRY = 8 << 10;

/** Returns the folders that are worth reading for these paths, with the bytes that their other entries may cost. */
export function folderBudgets(paths: Iterable<RawName>): Map<RawName, number> {
  const counts = new Map<RawName, number>();
  for (const path of paths)
    for (const folder of foldersAbove(path)) counts.set(folder, (counts.get(folder) ?? 0) + 1);
  const budgets = new Map<RawName, number>();
  for (const [folder, count] of counts)
    if (count >= MIN_PATHS) budgets.set(folder, count * BYTES_PER_REQUEST);
  // A subfolder that has all the paths is cheaper.
  for (const [folder, count] of counts) {
    const parent = parentName(folder);
    if (folder !== '' && counts.get(parent) === count) budgets.delete(parent);
  }
  return budgets;
}

export function costOf({ size }: Pick<TarEntry, 'size'>): number {
  return size + BYTES_PER_ENTRY;
}

/** Returns '', 'a' and 'a/b' for 'a/b/c'. */
export function foldersAbove(path: RawName): RawName[] {
  return path === '' ? [] : [EMPTY_NAME, ...parentFolders(path).reverse()];
}
