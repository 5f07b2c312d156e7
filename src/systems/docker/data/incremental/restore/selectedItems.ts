import {
  childName,
  EMPTY_NAME,
  parentName,
  type RawName,
  rawPosix,
  rawToText,
} from '../../../../../core/util/fileName';
import { mainFileOf } from '../../../../../core/operations/replace/relatedFiles';
import type { ContentReader } from './contentReader';
import { linkKeyOf, type DataItem, type DataItems } from './dataItem';

/** restic reads about this much in the time that it needs to look up one more path. */
const BYTES_FOR_A_LOOKUP = 64 << 20;
/** So many paths are always looked up one by one. */
const FEW_PATHS = 2;

/** A path that is read with everything below it. */
interface Root {
  parents: DataItem[];
  /** Undefined if it does not exist. */
  item: DataItem | undefined;
}

/**
 * Reads some paths of a content, the folders above them, and the first names of their hard links. It may read more.
 *
 * @param names as in `DataItem`
 */
export async function* selectedItems(reader: ContentReader, names: readonly RawName[]): DataItems {
  const known = new Map<RawName, Root>();
  let roots = await findRoots(reader, names, known);
  if (roots !== undefined)
    roots = await findRoots(reader, [...names, ...(await firstNames(reader, roots))], known);
  if (roots === undefined) {
    yield* reader.whole();
    return;
  }
  const passed = new Set<RawName>();
  for (const { parents, item } of roots) {
    yield* parents.filter(({ name }) => !passed.has(name));
    for (const { name } of parents) passed.add(name);
    if (item?.type === 'directory')
      yield* reader.folder(item.name, () => Promise.resolve(item.xattrs));
    else if (item !== undefined) yield item;
    if (item?.type === 'file' && item.size > 0) yield* reader.bytes(item.name, item.size);
  }
}

/** Returns undefined if the whole content has to be read. */
async function findRoots(
  reader: ContentReader,
  names: readonly RawName[],
  known: Map<RawName, Root>,
): Promise<Root[] | undefined> {
  const paths = pathsToRead(names, reader.content.bytes);
  if (paths.includes(EMPTY_NAME)) return undefined;
  const unknown = paths.filter((path) => !known.has(path));
  for (const folder of new Set(unknown.map(parentName))) {
    const siblings = unknown.filter((path) => parentName(path) === folder);
    for (const [name, root] of await lookUp(reader, folder, siblings)) known.set(name, root);
  }
  return paths.flatMap((path) => known.get(path) ?? []);
}

/** Returns paths that contain all of these names and that restic can be asked for, in the order of a walk. */
export function pathsToRead(names: readonly RawName[], contentBytes: number): RawName[] {
  const sorted = names
    .map((name) => name.split('/'))
    .filter((parts) => !parts.some((part) => /^\.\.?$|\0/.test(part)))
    .map((parts) => {
      const end = parts.findIndex((part) => rawToText(part).includes('\uFFFD'));
      const legible = end < 0 ? parts : parts.slice(0, end);
      return legible.filter((part) => part !== '').reduce(childName, EMPTY_NAME);
    })
    .map((name) => name.replaceAll('/', '\0'))
    .sort()
    .map((name) => name.replaceAll('\0', '/'));
  const paths: RawName[] = [];
  for (const name of sorted) if (!contains(paths.at(-1), name)) paths.push(name);
  // A file's logs are looked up with it, and rarely exist.
  const lookups = new Set(paths.map(mainFileOf)).size;
  if (lookups <= FEW_PATHS + contentBytes / BYTES_FOR_A_LOOKUP) return paths;
  let [common = EMPTY_NAME] = paths;
  while (!contains(common, paths.at(-1) ?? EMPTY_NAME)) common = parentName(common);
  return [common];
}

function contains(folder: RawName | undefined, name: RawName): boolean {
  return folder === '' || (folder !== undefined && `${name}/`.startsWith(`${folder}/`));
}

async function lookUp(
  reader: ContentReader,
  folder: RawName,
  names: readonly RawName[],
): Promise<[RawName, Root][]> {
  const baseNames = names.map((name) => rawPosix.basename(name));
  const both = [reader.foldersDownTo(folder), reader.childrenNamed(folder, baseNames)] as const;
  await Promise.allSettled(both);
  const parents = await both[0];
  // restic fails to look into a folder that does not exist.
  const children = (parents.at(-1)?.name ?? '') === folder ? await both[1] : [];
  return names.map((name) => {
    const child = children.find((one) => one.name === rawPosix.basename(name));
    return [name, { parents, item: child && { ...child, name } }];
  });
}

async function firstNames(reader: ContentReader, roots: readonly Root[]): Promise<RawName[]> {
  const keys = new Set<string | undefined>();
  for (const item of roots.flatMap((root) => root.item ?? [])) {
    if (item.type !== 'directory') keys.add(linkKeyOf(item));
    else for await (const one of reader.list(item.name)) keys.add(linkKeyOf(one));
  }
  keys.delete(undefined);
  const names: RawName[] = [];
  if (keys.size === 0) return names;
  for await (const item of reader.list(EMPTY_NAME)) {
    if (keys.delete(linkKeyOf(item))) names.push(item.name);
    if (keys.size === 0) break;
  }
  return names;
}
