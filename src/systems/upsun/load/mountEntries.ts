import { type RawName, rawToShown } from '../../../core/util/fileName';
import type { EnvironmentDataChange } from '../../../core/model/changeTypes';
import { EntryChecker } from '../../../archives/tar/entryChecker';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import type { EntryNames } from '../../../archives/tar/renamedEntry';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { isWithin } from '../../../core/util/posixPaths';

export type LinkedContents = NonNullable<EnvironmentDataChange['linkedContents']>;

const pathOf = (raw: RawName) => rawToShown(raw.replace(/^\.\//, ''));

/** Returns those of the paths that a mount's tar has, each with the contents that its hard links need. */
export async function findPaths(
  id: string,
  tar: AsyncIterable<Buffer>,
  paths: readonly string[],
): Promise<Map<string, LinkedContents>> {
  const found = new Map<string, LinkedContents>();
  await drain(
    copyEntries(id, tar, (path, { type, rawLink, rawPath }) => {
      if (paths.includes(path)) found.set(path, []);
      if (type !== 'hardlink') return false;
      for (const [chosen, linked] of found)
        if (isWithin(path, chosen) && !isWithin(pathOf(rawLink), chosen))
          linked.push([rawLink, rawPath]);
      return false;
    }),
  );
  return found;
}

/**
 * Passes on the chosen entries of a mount's tar. A tar has the content of hard links only under their first name. If
 * that is not chosen, a chosen link gets the content.
 *
 * @param isChosen gets the path in the mount, as `ls` prints it
 */
export function pickEntries(
  id: string,
  tar: AsyncIterable<Buffer>,
  isChosen: (path: string) => boolean,
  linked: LinkedContents = [],
): AsyncGenerator<Buffer> {
  const moved = new Map(linked.filter(([firstName]) => !isChosen(pathOf(firstName))));
  return copyEntries(id, tar, (path, { type, rawPath, rawLink }) => {
    const newName = moved.get(type === 'hardlink' ? rawLink : rawPath);
    if (newName === undefined) return isChosen(path);
    if (type !== 'hardlink') return { path: newName };
    return isChosen(path) && rawPath !== newName && { link: newName };
  });
}

/** Rejects any entry that leads out of the mount. The top folder is left out, because it belongs to the platform. */
async function* copyEntries(
  id: string,
  tar: AsyncIterable<Buffer>,
  choose: (path: string, entry: TarEntry) => boolean | EntryNames,
): AsyncGenerator<Buffer> {
  const checker = new EntryChecker(id);
  const picker = new EntryPicker((entry) => {
    const path = pathOf(checker.check(entry));
    return path !== '' && choose(path, entry);
  }, `The tar of ${id}`);
  for await (const chunk of tar) {
    const picked = picker.push(chunk);
    if (picked.length > 0) yield picked;
  }
  yield picker.end();
}

export async function drain(bytes: AsyncIterator<Buffer>): Promise<void> {
  while (!(await bytes.next()).done);
}
