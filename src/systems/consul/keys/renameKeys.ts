import type { RestoreChoices } from '../../../core/model/model';
import { selectorsOf } from '../../../core/operations/undo/selection';
import { KV_FOLDER } from '../contents/records';

/** Returns the path that a key or a folder is written to. A new name for a folder moves all keys in it. */
export function renamedPath(path: string, choices: RestoreChoices): string {
  const { target = path, rest = '' } = findRename(path, choices) ?? {};
  return target + rest;
}

/** For the result. The keys of a renamed folder have the same text, so they share a line. */
export function renamedText(path: string, choices: RestoreChoices): string | undefined {
  const found = findRename(path, choices);
  return found && (found.rest ? `Written below ${found.target}/.` : `Written as ${found.target}.`);
}

/** The longest renamed path decides. `rest` is what follows it, beginning with a slash. */
function findRename(path: string, { rename }: RestoreChoices) {
  if (rename === undefined) return undefined;
  for (const selector of selectorsOf(path).toReversed()) {
    const saved = selector.replace(/\/$/, '');
    const name = rename[selector] ?? rename[saved];
    if (name === undefined) continue;
    // People also type the whole path, as on the other side of the "=".
    const target = name.startsWith(KV_FOLDER) ? name : KV_FOLDER + name.replace(/^\//, '');
    if (saved === path && !target.endsWith('/')) return { target, rest: '' };
    // A key that is given a folder goes into it, as with `mv`.
    const rest = path.slice(saved === path ? path.lastIndexOf('/') : saved.length);
    return { target: target.replace(/\/$/, ''), rest };
  }
  return undefined;
}
