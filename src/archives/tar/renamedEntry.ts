import { headerBlock } from './headerBlock';
import { type RawName, rawToBytes, textToRaw } from '../../core/util/fileName';
import {
  TAR_BLOCK_BYTES,
  numberField,
  paddingOf,
  parsePaxRecords,
  writeHeaderChecksum,
  textField,
  XATTR,
} from './tarHeaders';

/** New names for a tar entry. */
export interface EntryNames {
  path?: RawName;
  /** The target of a hard link. */
  link?: RawName;
  owner?: { uid: number; gid: number };
  /** Its content does not follow. */
  isEmptied?: boolean;
  /** Extended attributes to add. */
  attributes?: ReadonlyMap<string, Buffer>;
  /** Says which extended attributes to remove. */
  isLeftOut?: ((attribute: string) => boolean) | undefined;
}

/** Maps the pax keys for names to the equivalent GNU header types. */
const GNU_NAME_TYPES = { path: 'L', linkpath: 'K' } as const;
const PAX_HEADER_NAME = textToRaw('PaxHeaders.0/entry');
const SPARSE_NAME = 'GNU.sparse.name';
const PREFIX_OFFSET = 345;

/**
 * Returns the headers of an entry with new names and everything else unchanged.
 *
 * @param head all headers of the entry: the extended ones with their contents, then the main header
 */
export function renameTarEntry(head: Buffer, names: EntryNames): Buffer {
  const { path, link, owner, isEmptied, attributes, isLeftOut } = names;
  const isOnlyPath = path !== undefined && (link ?? owner ?? isEmptied ?? attributes) === undefined;
  // An extended header for each entry would double the tar of small files.
  if (isOnlyPath && fitsInPlace(head, path)) {
    const renamed = Buffer.from(head);
    renamed.write(path, 0, 'latin1');
    writeHeaderChecksum(renamed);
    return renamed;
  }
  const records = new Map<string, Buffer>();
  const mainHeader = head.subarray(head.length - TAR_BLOCK_BYTES);
  for (let at = 0; at < head.length - TAR_BLOCK_BYTES;) {
    const size = numberField(head.subarray(at, at + TAR_BLOCK_BYTES), 124, 12) ?? 0;
    const type = String.fromCharCode(head[at + 156] ?? 0);
    const content = head.subarray(at + TAR_BLOCK_BYTES, at + TAR_BLOCK_BYTES + size);
    if (type === 'x') {
      for (const { key, value } of parsePaxRecords(content) ?? []) records.set(key, value);
    }
    for (const [key, long] of Object.entries(GNU_NAME_TYPES)) {
      if (type === long) records.set(key, rawToBytes(textField(content, 0, size)));
    }
    at += TAR_BLOCK_BYTES + size + paddingOf(size);
  }
  if (path !== undefined) records.set('path', rawToBytes(path));
  // Readers prefer this name to `path`.
  if (path !== undefined && records.has(SPARSE_NAME)) records.set(SPARSE_NAME, rawToBytes(path));
  if (link !== undefined) records.set('linkpath', rawToBytes(link));
  for (const [key, id] of Object.entries(owner ?? {})) records.set(key, Buffer.from(String(id)));
  if (isEmptied === true) records.set('size', Buffer.from('0'));
  for (const [name, value] of attributes ?? []) records.set(XATTR + name, value);
  for (const key of records.keys())
    if (key.startsWith(XATTR) && isLeftOut?.(key.slice(XATTR.length))) records.delete(key);
  return withPaxRecords(mainHeader, records);
}

function fitsInPlace(head: Buffer, path: string): boolean {
  const isPlain = head.length === TAR_BLOCK_BYTES && head[PREFIX_OFFSET] === 0;
  return isPlain && textField(head, 0, 100).length === path.length;
}

/** Puts an extended header before an entry's main header. */
export function withPaxRecords(mainHeader: Buffer, records: ReadonlyMap<string, Buffer>): Buffer {
  const content = Buffer.concat([...records].map(([key, value]) => paxRecord(key, value)));
  const padding = Buffer.alloc(paddingOf(content.length));
  const header = headerBlock({
    name: PAX_HEADER_NAME,
    typeFlag: 'x',
    mode: 0o644,
    size: content.length,
  });
  return Buffer.concat([header, content, padding, mainHeader]);
}

/** Builds `<length> <key>=<value>\n`. The length includes its own digits. */
function paxRecord(key: string, value: Buffer): Buffer {
  const rest = Buffer.concat([Buffer.from(` ${key}=`, 'latin1'), value, Buffer.from('\n')]);
  let length = rest.length;
  while (String(length).length + rest.length > length) length++;
  return Buffer.concat([Buffer.from(String(length)), rest]);
}

/** Returns the header, the content and the padding of a file that only its owner may read. */
export function plainMember(name: string, parts: readonly Buffer[], time: number): Buffer[] {
  const size = parts.reduce((sum, { length }) => sum + length, 0);
  const header = headerBlock({
    name: textToRaw(name),
    typeFlag: '0',
    mode: 0o600,
    size,
    mtime: time,
  });
  return [header, ...parts, Buffer.alloc(paddingOf(size))].filter(({ length }) => length > 0);
}
