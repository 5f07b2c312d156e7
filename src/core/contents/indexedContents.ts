import { defined } from '../util/defined';
import type {
  Contents,
  ContentsEntry,
  ContentsListQuery,
  ContentsPage,
  ContentsSort,
  ContentsObject,
} from '../ports';
import type { PathIndex, EntryLocation } from './pathIndex';
import { withPauses } from './withPauses';

const SLASH = 0x2f;

type ListedObject = Pick<ContentsObject, 'path' | 'kind' | 'size' | 'secret' | 'facts' | 'changed'>;

/** An object or a folder in the index. */
interface IndexEntry {
  /** The position of its first path in the index. */
  rank: number;
  /** The offset of the slash that ends the folder's name. Negative for an object. */
  slash: number;
  objectCount: number;
  size: number;
}

/**
 * Presents an index of paths as a tree.
 *
 * @param loadObject returns the object at a location
 */
export function indexedContents<T extends ListedObject>(
  index: PathIndex,
  loadObject: (path: string, location: EntryLocation) => T,
): Pick<Contents, 'list'> & {
  find(path: string): T | undefined;
  walk(from?: string): AsyncIterable<T, undefined>;
} {
  const hasChildren = (folder: string) =>
    index.from(Buffer.from(folder)).startsWith(Buffer.from(folder));

  /** Returns the direct children of a folder, in order. Only their positions are read, because there may be many. */
  const childrenOf = (prefix: Buffer, from: Buffer, limit: number): IndexEntry[] => {
    const lines: IndexEntry[] = [];
    let cursor = index.from(from);
    while (lines.length < limit && cursor.isValid && cursor.startsWith(prefix)) {
      const { rank, sum } = cursor;
      const slash = cursor.path.subarray(0, cursor.length).indexOf(SLASH, prefix.length);
      if (slash < 0) cursor.next();
      else {
        const end = Buffer.from(cursor.path.subarray(0, slash + 1));
        end[slash] = SLASH + 1;
        cursor = index.from(end);
      }
      lines.push({ rank, slash, objectCount: cursor.rank - rank, size: cursor.sum - sum });
    }
    return lines;
  };

  const objectAt = ({ rank }: IndexEntry): T => {
    const cursor = index.at(rank);
    return loadObject(cursor.text(), cursor.location);
  };

  /** Equal entries stay in path order. */
  const sorted = (lines: IndexEntry[], { by, descending }: ContentsSort): IndexEntry[] => {
    if (by === 'name') return descending ? lines.reverse() : lines;
    const sign = descending ? -1 : 1;
    if (by === 'size') return lines.sort((a, b) => sign * (a.size - b.size));
    const times = new Map(
      lines.map((line) => [line, line.slash < 0 ? objectAt(line).changed : undefined]),
    );
    return lines.sort((a, b) => {
      const one = times.get(a);
      const other = times.get(b);
      if (one === undefined || other === undefined) {
        return Number(one !== undefined) - Number(other !== undefined);
      }
      return one === other ? 0 : one < other ? -sign : sign;
    });
  };

  const folder = (path: string, { from, limit, sort, facts }: ContentsListQuery): ContentsPage => {
    const prefix = Buffer.from(path);
    const entry = (line: IndexEntry): ContentsEntry => {
      const { rank, slash, objectCount, size } = line;
      if (slash < 0) return entryOf(objectAt(line), facts);
      const name = index.at(rank).path.toString('utf8', 0, slash + 1);
      return { path: name, kind: 'folder', objectCount, size };
    };
    if (sort !== undefined && (sort.by !== 'name' || sort.descending)) {
      const lines = sorted(childrenOf(prefix, prefix, Infinity), sort);
      const begin = Number(from ?? 0);
      const end = Number(from ?? 0) + limit;
      const next = end < lines.length ? { next: String(end) } : {};
      return { entries: lines.slice(begin, end).map(entry), ...next };
    }
    const entries = childrenOf(prefix, Buffer.from(from ?? path), limit + 1).map(entry);
    const next = entries[limit]?.path;
    return next === undefined ? { entries } : { entries: entries.slice(0, limit), next };
  };

  const find = (path: string): T | undefined => {
    const location = index.find(path);
    return location && loadObject(path, location);
  };

  function* objectsFrom(path: string): Generator<T> {
    const cursor = index.from(Buffer.from(path));
    while (cursor.isValid) {
      yield loadObject(cursor.text(), cursor.location);
      cursor.next();
    }
  }

  return {
    list(path, query) {
      if (path === '' || path.endsWith('/')) return folder(path, query);
      if (hasChildren(`${path}/`)) return folder(`${path}/`, query);
      const only = find(path);
      return { entries: only === undefined ? [] : [entryOf(only)] };
    },
    find,
    walk: (from = '') => withPauses(objectsFrom(from)),
  };
}

function entryOf(object: ListedObject, withFacts = false): ContentsEntry {
  const { path, kind, size, secret } = object;
  const entry = { path, kind, size, ...(secret && { secret }) };
  if (!withFacts) return entry;
  const { facts, changed } = object;
  return { ...entry, facts, ...defined({ changed }) };
}
