/*
 * An engine can't list a folder, but only send it with all its content. So many paths of a folder are read with one
 * request, which is given up when the other files in it would cost more than a request for each path.
 */
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { parentFolders } from '../objects/folders/folder';

/** Four files with their SQLite logs. */
const MIN_PATHS = 16;
/** About what an engine sends in the time that it needs to mount a volume for one request. */
const BYTES_PER_REQUEST = 256 << 10;
const BYTES_PER_ENTRY = 8 << 10;

/** Returns the folders that are worth reading for these paths, with the bytes that their other entries may cost. */
export function folderBudgets(paths: Iterable<string>): Map<string, number> {
  const counts = new Map<string, number>();
  for (const path of paths)
    for (const folder of foldersAbove(path)) counts.set(folder, (counts.get(folder) ?? 0) + 1);
  const budgets = new Map<string, number>();
  for (const [folder, count] of counts)
    if (count >= MIN_PATHS) budgets.set(folder, count * BYTES_PER_REQUEST);
  // A subfolder that has all the paths is cheaper.
  for (const [folder, count] of counts) {
    const parent = parentFolders(folder)[0] ?? '';
    if (folder !== '' && counts.get(parent) === count) budgets.delete(parent);
  }
  return budgets;
}

export function costOf({ size }: Pick<TarEntry, 'size'>): number {
  return size + BYTES_PER_ENTRY;
}

/** Returns '', 'a' and 'a/b' for 'a/b/c'. */
export function foldersAbove(path: string): string[] {
  return path === '' ? [] : ['', ...parentFolders(path).reverse()];
}
