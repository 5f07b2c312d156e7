import { Readable } from 'node:stream';
import type { RawName } from '../../../core/util/fileName';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import type { EntryNames } from '../../../archives/tar/renamedEntry';
import { TAR_BLOCK_BYTES, type TarEntry } from '../../../archives/tar/tarHeaders';
import { TarReader } from '../../../archives/tar/tarReader';

const WHAT = 'The tar of Podman';
/** How much of a folder is read to find one of its entries. */
const MAX_SEARCH_BYTES = 256 << 20;

/**
 * Streams a tar with other names, and without the entries for which `rename` returns false.
 *
 * @param isLast ends the tar after this entry
 */
export function renamedTar(
  source: Readable | Buffer,
  rename: (entry: TarEntry) => EntryNames | false,
  isLast: (entry: TarEntry) => boolean = () => false,
): Readable {
  const input = Buffer.isBuffer(source) ? Readable.from([source]) : source;
  async function* pick() {
    const progress = { isAtLast: false, isDone: false };
    const picker = new EntryPicker((entry) => {
      progress.isDone ||= progress.isAtLast;
      progress.isAtLast = isLast(entry);
      return !progress.isDone && rename(entry);
    }, WHAT);
    for await (const chunk of input as AsyncIterable<Buffer>) {
      const picked = picker.push(chunk);
      if (picked.length > 0) yield picked;
      if (progress.isDone) break;
    }
    yield progress.isDone ? Buffer.alloc(2 * TAR_BLOCK_BYTES) : picker.end();
  }
  input.on('error', () => undefined);
  return Readable.from(pick(), { objectMode: false }).once('close', () => input.destroy());
}

/** Returns what follows a path's first name: `/a/b` for `top/a/b`. */
export function belowTop(path: RawName): RawName {
  return path.replace(/^[^/]*/, '');
}

/** Reads a tar up to the first entry that matches, or until `isPast`, and aborts the transfer. */
export async function findEntry(
  body: Readable,
  matches: (entry: TarEntry) => boolean,
  isPast: (entry: TarEntry) => boolean = () => false,
): Promise<TarEntry | undefined> {
  const last: TarEntry[] = [];
  const reader = new TarReader(
    {
      entry: (entry) => {
        if (matches(entry) || isPast(entry)) last.push(entry);
      },
    },
    { what: WHAT, allowTrailingZeros: true },
  );
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    reader.push(chunk);
    bytes += chunk.length;
    if (last.length > 0 || bytes > MAX_SEARCH_BYTES) break;
  }
  return last.find(matches);
}

/** Finds a name in the tar of a folder's content, which is sorted. */
export function findName(body: Readable, name: string): Promise<TarEntry | undefined> {
  const topOf = ({ rawPath }: TarEntry) => rawPath.replace(/\/.*/s, '');
  return findEntry(
    body,
    (entry) => topOf(entry) === name,
    (entry) => topOf(entry) > name,
  );
}
