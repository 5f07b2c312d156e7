import { posix } from 'node:path';
import { mainFileOf } from '../../../../../core/operations/replace/relatedFiles';
import { decodeRawName } from '../../../../../archives/tar/tarHeaders';
import type { ContentReader } from './contentReader';
import { linkKeyOf, parentNameOf, type DataItem, type DataItems } from './dataItem';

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
export async function* selectedItems(reader: ContentReader, names: readonly string[]): DataItems {
  const known = new Map<string, Root>();
  let roots = await findRoots(reader, names, known);
  if (roots !== undefined)
    roots = await findRoots(reader, [...names, ...(await firstNames(reader, roots))], known);
  if (roots === undefined) {
    yield* reader.whole();
    return;
  }
  const passed = new Set<string>();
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
  names: readonly string[],
  known: Map<string, Root>,
): Promise<Root[] | undefined> {
  const paths = pathsToRead(names, reader.content.bytes);
  if (paths.includes('')) return undefined;
  const unknown = paths.filter((path) => !known.has(path));
  for (const folder of new Set(unknown.map(parentNameOf))) {
    const siblings = unknown.filter((path) => parentNameOf(path) === folder);
    for (const [name, root] of await lookUp(reader, folder, siblings)) known.set(name, root);
  }
  return paths.flatMap((path) => known.get(path) ?? []);
}

/** Returns paths that contain all of these names and that restic can be asked for, in the order of a walk. */
export function pathsToRead(names: readonly string[], contentBytes: number): string[] {
  const sorted = names
    .map((name) => name.split('/'))
    .filter((parts) => !parts.some((part) => /^\.\.?$|\0/.test(part)))
    .map((parts) => {
      const end = parts.findIndex((part) => decodeRawName(part).includes('\uFFFD'));
      return (end < 0 ? parts : parts.slice(0, end)).filter((part) => part !== '').join('\0');
    })
    .sort()
    .map((name) => name.replaceAll('\0', '/'));
  const paths: string[] = [];
  for (const name of sorted) if (!contains(paths.at(-1), name)) paths.push(name);
  // A file's logs are looked up with it, and rarely exist.
  const lookups = new Set(paths.map(mainFileOf)).size;
  if (lookups <= FEW_PATHS + contentBytes / BYTES_FOR_A_LOOKUP) return paths;
  let [common = ''] = paths;
  while (!contains(common, paths.at(-1) ?? '')) common = parentNameOf(common);
  return [common];
}

function contains(folder: string | undefined, name: string): boolean {
  return folder === '' || (folder !== undefined && `${name}/`.startsWith(`${folder}/`));
}

async function lookUp(
  reader: ContentReader,
  folder: string,
  names: readonly string[],
): Promise<[string, Root][]> {
  const baseNames = names.map((name) => posix.basename(name));
  const both = [reader.foldersDownTo(folder), reader.childrenNamed(folder, baseNames)] as const;
  await Promise.allSettled(both);
  const parents = await both[0];
  // restic fails to look into a folder that does not exist.
  const children = (parents.at(-1)?.name ?? '') === folder ? await both[1] : [];
  return names.map((name) => {
    const child = children.find((one) => one.name === posix.basename(name));
    return [name, { parents, item: child && { ...child, name } }];
  });
}

async function firstNames(reader: ContentReader, roots: readonly Root[]): Promise<string[]> {
  const keys = new Set<string | undefined>();
  for (const item of roots.flatMap((root) => root.item ?? [])) {
    if (item.type !== 'directory') keys.add(linkKeyOf(item));
    else for await (const one of reader.list(item.name)) keys.add(linkKeyOf(one));
  }
  keys.delete(undefined);
  const names: string[] = [];
  if (keys.size === 0) return names;
  for await (const item of reader.list('')) {
    if (keys.delete(linkKeyOf(item))) names.push(item.name);
    if (keys.size === 0) break;
  }
  return names;
}
