import { headerBlock } from './headerBlock';
import { type RawName, textToRaw } from '../../core/util/fileName';
import { renameTarEntry } from './renamedEntry';
import { paddingOf, TAR_BLOCK_BYTES, type TarEntry } from './tarHeaders';

/** A folder, or a link if it has a `link`. */
export interface EmptyEntry extends Partial<Pick<TarEntry, 'mode' | 'uid' | 'gid' | 'mtime'>> {
  path: RawName;
  link?: RawName;
  isSymbolic?: boolean;
}

/** Builds a tar of entries without content. */
export function tarOfEmptyEntries(entries: readonly EmptyEntry[]): Buffer {
  return Buffer.concat([
    ...entries.map((one) => headersOf(one)),
    Buffer.alloc(2 * TAR_BLOCK_BYTES),
  ]);
}

/** Builds the tar of one regular file. */
export function tarOfSmallFile(entry: Omit<EmptyEntry, 'link'>, bytes: Buffer): Buffer {
  const end = Buffer.alloc(paddingOf(bytes.length) + 2 * TAR_BLOCK_BYTES);
  return Buffer.concat([headersOf(entry, bytes.length), bytes, end]);
}

/** @param size only for a regular file */
function headersOf(entry: EmptyEntry, size?: number): Buffer {
  const { mode = 0, uid = 0, gid = 0, mtime = 0, link } = entry;
  const linkFlag = entry.isSymbolic === true ? '2' : '1';
  const header = headerBlock({
    name: textToRaw('entry'),
    typeFlag: size !== undefined ? '0' : link === undefined ? '5' : linkFlag,
    mode: mode & 0o7777,
    uid,
    gid,
    size: size ?? 0,
    mtime: Math.floor(mtime),
  });
  return renameTarEntry(header, entry);
}
