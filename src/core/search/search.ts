import { throwIfCancelled } from '../errors';
import type { Contents, ContentsQuery } from '../ports';

/** An object that matches, and whether its path or its value does. */
export interface SearchMatch {
  path: string;
  kind: string;
  by: 'path' | 'value';
}

/** Why a value was not searched. `masked`: it has secrets, and the text is not in the rest of it. */
export type SkipReason = 'binary' | 'large' | 'masked';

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

/**
 * Finds objects with a text in their path (ignoring case) or in their value (exactly). `next` continues after the
 * limit.
 */
export async function searchContents(
  contents: Contents,
  text: string,
  { below = '', from = below, limit, by, secrets }: SearchQuery,
  signal: AbortSignal,
): Promise<{ found: SearchMatch[]; next?: string }> {
  const found: SearchMatch[] = [];
  const lower = text.toLowerCase();
  const bytes = Buffer.from(text);
  for await (const object of contents.walk(from)) {
    throwIfCancelled(signal);
    if (!object.path.startsWith(below)) break;
    const inPath = by !== 'value' && object.path.toLowerCase().includes(lower);
    if (!inPath && (by === 'path' || !object.contains(bytes, secrets))) continue;
    const { path, kind } = object;
    if (found.length === limit) return { found, next: path };
    found.push({ path, kind, by: inPath ? 'path' : 'value' });
  }
  return { found };
}
