import { lacksValue } from '../contents/fingerprint';
import { isRawPath, RAW_FOLDER, RAW_KIND } from '../contents/rawRecords';
import { includesText } from '../contents/textSearch';
import { throwIfCancelled } from '../errors';
import type { Contents, ContentsObject, ContentsQuery } from '../ports';

/** An object that matches, and whether its path or its value does. */
export interface SearchMatch {
  path: string;
  kind: string;
  by: 'path' | 'value';
}

/**
 * Why a value was not searched. `masked`: it has secrets, and the text is not in the rest of it. `noValue`: it is a
 * secret whose value the backup does not contain. `undecoded`: it is encrypted or compressed inside the backup.
 */
export type SkipReason = 'binary' | 'large' | 'masked' | 'noValue' | 'undecoded';

/** The result of searching one value. */
export type SearchOutcome = 'match' | 'noMatch' | SkipReason;

export interface SearchQuery extends ContentsQuery {
  /** Searches only paths or only values. */
  by?: SearchMatch['by'] | undefined;
  /** Searches only below this folder. */
  below?: string | undefined;
  /** Also searches masked secrets. */
  secrets: boolean;
}

/** Searches a value that is not a file. */
export function searchValue(object: ContentsObject, text: Buffer, secrets: boolean): SearchOutcome {
  if (object.unreadable) return 'undecoded';
  if (object.contains(text, secrets)) return 'match';
  if (secrets) return lacksValue(object) ? 'noValue' : 'noMatch';
  return object.secret ? 'masked' : 'noMatch';
}

/**
 * Yields the raw records that match, or have secrets that were not searched. `isNew`: the search of the record's object
 * does not report the same.
 */
export async function* searchRaw(
  contents: Contents,
  text: string,
  { below = '', from, by, secrets }: Omit<SearchQuery, 'limit'>,
  signal: AbortSignal,
): AsyncGenerator<{ path: string; outcome: SearchOutcome; isNew: boolean }> {
  if (by === 'path' || text === '' || contents.raw === undefined) return;
  const bytes = Buffer.from(text);
  for await (const record of contents.raw.walk(from ?? RAW_FOLDER + below)) {
    throwIfCancelled(signal);
    const { path } = record;
    if (!path.startsWith(RAW_FOLDER + below)) return;
    const outcome = searchValue(record, bytes, secrets);
    if (outcome === 'noMatch') continue;
    const object = contents.find(path.slice(RAW_FOLDER.length));
    const isReported =
      object !== undefined &&
      (isInPath(object, text, by) ||
        ['match', outcome].includes(searchValue(object, bytes, secrets)));
    yield { path, outcome, isNew: !isReported };
  }
}

function isInPath({ path }: ContentsObject, text: string, by: SearchQuery['by']): boolean {
  return by !== 'value' && includesText(path, text);
}

interface FoundObjects {
  found: SearchMatch[];
  next?: string;
  /** How many objects have a secret that was not searched. Absent if none. */
  secretsLeft?: number;
  /** On the last page: as in `Contents`. Absent if none. */
  undecoded?: string[];
}

/**
 * Finds objects with a text in their path or in their value, and then raw records. Case is ignored. `next` continues
 * after the limit.
 */
export async function searchContents(
  contents: Contents,
  text: string,
  query: SearchQuery,
  signal: AbortSignal,
): Promise<FoundObjects> {
  const { below = '', from = below, limit, by, secrets } = query;
  const found: SearchMatch[] = [];
  let secretsLeft = 0;
  const result = () => ({ found, ...(secretsLeft > 0 && { secretsLeft }) });
  const bytes = Buffer.from(text);
  const rawFrom = isRawPath(from) ? from : undefined;
  for await (const object of rawFrom === undefined ? contents.walk(from) : []) {
    throwIfCancelled(signal);
    if (!object.path.startsWith(below)) break;
    const inPath = isInPath(object, text, by);
    if (!inPath) {
      const outcome = by === 'path' ? 'noMatch' : searchValue(object, bytes, secrets);
      if (outcome === 'masked' || outcome === 'noValue') secretsLeft++;
      if (outcome !== 'match') continue;
    }
    const { path, kind } = object;
    if (found.length === limit) return { ...result(), next: path };
    found.push({ path, kind, by: inPath ? 'path' : 'value' });
  }
  const records = searchRaw(contents, text, { ...query, from: rawFrom }, signal);
  for await (const { path, outcome, isNew } of records) {
    if (!isNew) continue;
    if (outcome !== 'match') secretsLeft++;
    else if (found.length === limit) return { ...result(), next: path };
    else found.push({ path, kind: RAW_KIND, by: 'value' });
  }
  const undecoded = contents.undecoded?.filter((path) => by !== 'path' && path.startsWith(below));
  return { ...result(), ...(undecoded !== undefined && undecoded.length > 0 && { undecoded }) };
}
