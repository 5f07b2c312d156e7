import { lacksValue } from '../contents/fingerprint';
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
 * secret whose value the backup does not contain.
 */
export type SkipReason = 'binary' | 'large' | 'masked' | 'noValue';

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
  if (object.contains(text, secrets)) return 'match';
  if (secrets) return lacksValue(object) ? 'noValue' : 'noMatch';
  return object.secret ? 'masked' : 'noMatch';
}

/**
 * Finds objects with a text in their path (ignoring case) or in their value (exactly). `next` continues after the
 * limit.
 *
 * @returns `secretsLeft`: how many objects have a secret that was not searched; absent if none
 */
export async function searchContents(
  contents: Contents,
  text: string,
  { below = '', from = below, limit, by, secrets }: SearchQuery,
  signal: AbortSignal,
): Promise<{ found: SearchMatch[]; next?: string; secretsLeft?: number }> {
  const found: SearchMatch[] = [];
  let secretsLeft = 0;
  const result = () => ({ found, ...(secretsLeft > 0 && { secretsLeft }) });
  const lower = text.toLowerCase();
  const bytes = Buffer.from(text);
  for await (const object of contents.walk(from)) {
    throwIfCancelled(signal);
    if (!object.path.startsWith(below)) break;
    const inPath = by !== 'value' && object.path.toLowerCase().includes(lower);
    if (!inPath) {
      const outcome = by === 'path' ? 'noMatch' : searchValue(object, bytes, secrets);
      if (outcome === 'masked' || outcome === 'noValue') secretsLeft++;
      if (outcome !== 'match') continue;
    }
    const { path, kind } = object;
    if (found.length === limit) return { ...result(), next: path };
    found.push({ path, kind, by: inPath ? 'path' : 'value' });
  }
  return result();
}
