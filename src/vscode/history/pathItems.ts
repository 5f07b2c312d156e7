import { textToShown } from '../../core/util/fileName';
import { countText } from '../../text/figures';
import type { PickItem } from '../ui/quickPickItems';

/** A longer list would make typing slow. */
const MAX_ITEMS = 200;

export interface PathItem extends PickItem {
  /** Absent in the row that counts the other matches. */
  value?: { path: string };
}

/** Returns the paths that contain every typed word, in any case. The exact path and the deleted objects come first. */
export function pathItems(
  { existing, deleted }: { existing: readonly string[]; deleted: readonly string[] },
  text: string,
): PathItem[] {
  const words = text.toLowerCase().split(' ').filter(Boolean);
  // A name like `a%2Fb` is escaped in its path.
  const spellings = words.map((word) => [word, textToShown(word).toLowerCase()]);
  const matching = (paths: readonly string[]) =>
    paths.filter((path) => {
      const lower = path.toLowerCase();
      return spellings.every((forms) => forms.some((word) => lower.includes(word)));
    });
  const present = matching(existing);
  const gone = matching(deleted);
  const presentItem = (path: string): PathItem => ({ icon: 'file', label: path, value: { path } });
  const goneItem = (path: string): PathItem => ({
    icon: 'diff-removed',
    label: path,
    description: 'deleted',
    value: { path },
  });
  const others = (paths: string[], count: number) =>
    paths.filter((path) => path !== text).slice(0, count);
  // Many deleted objects must not hide all others.
  const goneItems = others(gone, Math.max(MAX_ITEMS / 2, MAX_ITEMS - present.length)).map(goneItem);
  const items = [
    ...(present.includes(text) ? [presentItem(text)] : gone.includes(text) ? [goneItem(text)] : []),
    ...goneItems,
    ...others(present, MAX_ITEMS - goneItems.length).map(presentItem),
  ];
  const more = present.length + gone.length - items.length;
  if (more === 0) return items;
  const description = 'type more of the path';
  return [...items, { icon: 'ellipsis', label: `${countText(more)} more`, description }];
}
