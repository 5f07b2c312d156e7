import { createHash } from 'node:crypto';
import type { StoredEntry } from '../../../core/ports';
import { shortPath } from './entryList';
import { entryKind } from './entrySummary';

const hashOf = (bytes: Buffer | string) => createHash('sha256').update(bytes).digest('base64');

/** @param value undefined if it is large. Such an entry is compared by its size */
export function storedEntry(key: string, size: number, value: Buffer | undefined): StoredEntry {
  return {
    id: hashOf(key),
    // A hash or an encrypted name means nothing to a person.
    path: shortPath(key.replace(/\b([0-9A-Za-z]{8})[0-9A-Za-z]{32,}/g, '$1…')),
    kind: entryKind(key),
    digest: value === undefined ? String(size) : hashOf(value),
  };
}
