import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { type RawName, rawToText } from '../../../../../core/util/fileName';
import { isRestorableTime, normalizeEntryPath } from '../../../../../archives/tar/entryStates';
import type { TarEntry } from '../../../../../archives/tar/tarHeaders';
import { TarReader } from '../../../../../archives/tar/tarReader';
import { legiblePart, secondsOf } from './dataItem';
import type { RepositoryContent } from './repositoryContent';

type Typed = Pick<TarEntry, 'type'>;

/**
 * Whether the names, times or total size of existing files show that they differ from a content. If not, only reading
 * the content can tell.
 *
 * @param live the engine's tar of the existing files
 */
export async function differsFromListing(
  content: RepositoryContent,
  live: Readable,
  reportProgress: (bytes: number) => void,
  isCounted: (name: RawName, entry: Typed) => boolean = () => true,
): Promise<boolean> {
  // What both sides have cancels out.
  const found = { difference: 0n, bytes: 0 };
  const add = (name: RawName, entry: Typed, time: number): boolean => {
    if (!['file', 'hardlink', 'symlink'].includes(entry.type) || !isCounted(name, entry))
      return false;
    const text = `${isRestorableTime(time) ? time : 0} ${legiblePart(rawToText(name))}`;
    found.difference ^= createHash('sha256').update(text).digest().readBigUInt64BE();
    return true;
  };
  const onEntry = (entry: TarEntry) => {
    if (add(normalizeEntryPath(entry.rawPath), entry, Math.floor(entry.mtime)))
      found.bytes += entry.size;
  };
  const { id, bytes, special } = content.stored;
  const what = `The tar of ${id}`;
  const reader = new TarReader({ entry: onEntry }, { what, allowTrailingZeros: true });
  for await (const chunk of live as AsyncIterable<Buffer>) {
    reader.push(chunk);
    if (found.bytes > bytes) return true;
    reportProgress(found.bytes);
  }
  reader.finish();
  // A tar shows the second name of a pipe or a device like that of a file.
  if (special > 1) return false;
  for await (const item of content.list()) add(item.name, item, secondsOf(item.mtime));
  return found.difference !== 0n;
}
