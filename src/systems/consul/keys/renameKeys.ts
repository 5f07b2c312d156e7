import type { RestoreChoices } from '../../../core/model/model';
import { selectorsOf } from '../../../core/operations/undo/selection';
import { KV_FOLDER } from '../contents/records';

/**
 * Returns the path that a key or a folder is written to. A new name for a folder moves all keys in it, and the longest
 * renamed path decides.
 */
export function renamedPath(path: string, { rename }: RestoreChoices): string {
  if (rename === undefined) return path;
  for (const selector of selectorsOf(path).toReversed()) {
    const saved = selector.replace(/\/$/, '');
    const name = rename[selector] ?? rename[saved];
    if (name === undefined) continue;
    // People also type the whole path, as on the other side of the "=".
    const target = name.startsWith(KV_FOLDER) ? name : KV_FOLDER + name.replace(/^\//, '');
    const rest = path.slice(saved.length);
    if (rest !== '') return target.replace(/\/$/, '') + rest;
    // A key that is given a folder goes into it, as with `mv`.
    return target.endsWith('/') ? target + path.slice(path.lastIndexOf('/') + 1) : target;
  }
  return path;
}
