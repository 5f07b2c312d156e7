import {
  bytesToRaw,
  childName,
  EMPTY_NAME,
  latin1ToRaw,
  type RawName,
  rawToText,
} from '../../core/util/fileName';
import { defined } from '../../core/util/defined';
import { ACCESS_ACL, DEFAULT_ACL, parseAcl } from './extraAttributes';

export type TarEntryType =
  'file' | 'directory' | 'symlink' | 'hardlink' | 'character' | 'block' | 'fifo';

/** An entry of a tar, combined from all its headers. */
export interface TarEntry {
  /** As stored in the tar. A folder's path ends with a slash. */
  path: string;
  /** Use this for comparisons, because names need not be UTF-8. */
  rawPath: RawName;
  type: TarEntryType;
  /** The size of the restored file in bytes, including the holes of a sparse file. */
  size: number;
  /** Bytes of content in the archive. */
  stored: number;
  /** The content is stored without its holes, or with a map of them. */
  sparse?: true;
  mode: number;
  uid: number;
  gid: number;
  /** Seconds since 1970, with a fraction where the archive has one. */
  mtime: number;
  /** The target of a link. Empty for other types. */
  linkname: string;
  rawLink: RawName;
  /** For a device, `major:minor`. */
  device?: string;
  /** Extended attributes by name. */
  xattrs?: ReadonlyMap<string, Buffer>;
}

/** The size of a tar block. A header is one block, and contents are padded to whole blocks. */
export const TAR_BLOCK_BYTES = 512;

/** Whether the bytes start with the header of a POSIX or GNU tar. */
export function isTar(head: Buffer): boolean {
  return head.toString('latin1', 257, 262) === 'ustar';
}

/**
 * Reads a numeric header field: octal digits, or base 256 if the first bit is set (GNU; two's complement).
 *
 * @returns undefined if the field is not a number, or exceeds 2^53
 */
export function numberField(block: Buffer, start: number, length: number): number | undefined {
  const first = block[start] ?? 0;
  if ((first & 0x80) !== 0) return base256(block, start, length);
  let at = start;
  const end = start + length;
  while (at < end && block[at] === 0x20) at++;
  let value = 0;
  for (; at < end; at++) {
    const digit = (block[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 7) break;
    value = value * 8 + digit;
  }
  for (; at < end; at++) if (block[at] !== 0 && block[at] !== 0x20) return undefined;
  return Number.isSafeInteger(value) ? value : undefined;
}

function base256(block: Buffer, start: number, length: number): number | undefined {
  const isNegative = block[start] === 0xff;
  if (!isNegative && block[start] !== 0x80) return undefined;
  let value = 0;
  for (let i = start + 1; i < start + length; i++) {
    const byte = block[i] ?? 0;
    value = value * 256 + (isNegative ? 255 - byte : byte);
  }
  if (isNegative) value = -1 - value;
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Reads a text field up to its NUL. */
export function textField(block: Buffer, start: number, length: number): RawName {
  const zero = block.indexOf(0, start);
  const end = zero < 0 || zero > start + length ? start + length : zero;
  return bytesToRaw(block, start, end);
}

/** Reads the name of a header. Only POSIX ustar has a prefix field; GNU stores times there. */
export function nameField(block: Buffer): RawName {
  const name = textField(block, 0, 100);
  const isPosix = block.toString('latin1', 257, 263) === 'ustar\0';
  const prefix = isPosix ? textField(block, 345, 155) : EMPTY_NAME;
  return childName(prefix, name);
}

export function hasValidChecksum(block: Buffer): boolean {
  let sum = 8 * 0x20;
  for (let i = 0; i < 148; i++) sum += block[i] as number;
  for (let i = 156; i < TAR_BLOCK_BYTES; i++) sum += block[i] as number;
  return sum === numberField(block, 148, 8);
}

export function writeHeaderChecksum(block: Buffer): void {
  block.fill(0x20, 148, 156);
  let sum = 0;
  for (const byte of block) sum += byte;
  block.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
}

/** True for a block of zeros; two of them end an archive. */
export function isEmptyBlock(block: Buffer): boolean {
  for (let i = 0; i < TAR_BLOCK_BYTES; i++) if (block[i] !== 0) return false;
  return true;
}

/** Returns the number of bytes that pad a content to a whole block. */
export function paddingOf(size: number): number {
  return (TAR_BLOCK_BYTES - (size % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES;
}

/**
 * Parses the records of a pax extended header: `<length> <key>=<value>\n`, where the length includes its own digits.
 *
 * @returns undefined if they are malformed
 */
export function parsePaxRecords(bytes: Buffer): { key: string; value: Buffer }[] | undefined {
  const records: { key: string; value: Buffer }[] = [];
  let at = 0;
  while (at < bytes.length) {
    const space = bytes.indexOf(0x20, at);
    const digits = space < 0 ? '' : bytes.toString('latin1', at, space);
    const length = /^[1-9]\d{0,8}$/.test(digits) ? Number(digits) : NaN;
    const end = at + length - 1;
    if (!(end < bytes.length) || bytes[end] !== 0x0a) return undefined;
    const equals = bytes.indexOf(0x3d, space);
    if (equals < 0 || equals >= end || equals === space + 1) return undefined;
    records.push({
      key: bytes.toString('latin1', space + 1, equals),
      value: bytes.subarray(equals + 1, end),
    });
    at = end + 1;
  }
  return records;
}

const TYPES: Readonly<Record<string, TarEntryType>> = {
  '\0': 'file',
  '0': 'file',
  '1': 'hardlink',
  '2': 'symlink',
  '3': 'character',
  '4': 'block',
  '5': 'directory',
  '6': 'fifo',
  '7': 'file',
  S: 'file',
};

/** Begins the key of an extended attribute. */
export const XATTR = 'SCHILY.xattr.';
/** The keys under which restic writes ACLs, as text. */
const ACL_KEYS = new Map([
  ['SCHILY.acl.access', ACCESS_ACL],
  ['SCHILY.acl.default', DEFAULT_ACL],
]);
/** Keys that a global header may set, because they do not affect the following entries. */
const HARMLESS_GLOBAL_KEYS = /^(comment|mtime|atime|ctime|uname|gname)$/;

/** The extended headers before an entry: pax records and GNU long names. */
export class ExtendedHeaders {
  /** The total size of their contents. */
  bytes = 0;
  private type = '';
  private longName: RawName | undefined;
  private longLink: RawName | undefined;
  private readonly records = new Map<string, Buffer>();

  /** Whether a type flag marks a header that describes the next entry or all entries. */
  static isExtension(type: string): boolean {
    return type === 'x' || type === 'g' || type === 'L' || type === 'K';
  }

  /** Whether the most recent header applies to all following entries. */
  get isGlobal(): boolean {
    return this.type === 'g';
  }

  get isEmpty(): boolean {
    return this.bytes === 0;
  }

  begin(type: string, size: number): void {
    this.type = type;
    this.bytes += size;
  }

  /** Adds a complete extended header. Returns what is wrong with it, if anything. */
  end(content: Buffer): string | undefined {
    if (this.type === 'L') this.longName = textField(content, 0, content.length);
    else if (this.type === 'K') this.longLink = textField(content, 0, content.length);
    else {
      const records = parsePaxRecords(content);
      if (records === undefined) return 'an extended header is malformed';
      for (const { key, value } of records) {
        if (this.type === 'x') this.records.set(key, value);
        else if (!HARMLESS_GLOBAL_KEYS.test(key))
          return `a global header sets ${JSON.stringify(key)}`;
      }
    }
    return undefined;
  }

  text(key: string): RawName | undefined {
    const value = this.records.get(key);
    return value && bytesToRaw(value);
  }

  /** Returns the integer in a record: NaN if it is invalid, undefined if the record is missing. */
  count(key: string): number | undefined {
    const text = this.text(key);
    if (text === undefined) return undefined;
    const value = /^\d{1,16}$/.test(text) ? Number(text) : NaN;
    return Number.isSafeInteger(value) ? value : NaN;
  }

  get path(): RawName | undefined {
    return this.text('GNU.sparse.name') ?? this.text('path') ?? this.longName;
  }

  get link(): RawName | undefined {
    return this.text('linkpath') ?? this.longLink;
  }

  get isSparse(): boolean {
    for (const key of this.records.keys()) if (key.startsWith('GNU.sparse.')) return true;
    return false;
  }

  get xattrs(): ReadonlyMap<string, Buffer> | undefined {
    let found: Map<string, Buffer> | undefined;
    for (const [key, value] of this.records) {
      const aclName = ACL_KEYS.get(key);
      const acl = aclName && parseAcl(value.toString());
      if (aclName && acl) (found ??= new Map<string, Buffer>()).set(aclName, acl);
      if (!key.startsWith(XATTR)) continue;
      const name = rawToText(latin1ToRaw(key.slice(XATTR.length)));
      (found ??= new Map<string, Buffer>()).set(name, value);
    }
    return found;
  }
}

/** Parses an entry from its header and extended headers. Returns a description of the problem if they are invalid. */
export function parseTarEntry(block: Buffer, extensions: ExtendedHeaders): TarEntry | string {
  const flag = String.fromCharCode(block[156] ?? 0);
  const kind = TYPES[flag];
  if (kind === undefined) return `an entry of the unknown type ${JSON.stringify(flag)}`;
  const rawPath = extensions.path ?? nameField(block);
  if (rawPath === '') return 'an entry has no name';
  // Before POSIX, a trailing slash marked a folder.
  const isFolder = kind === 'file' && flag !== 'S' && rawPath.endsWith('/');
  const type = isFolder ? 'directory' : kind;
  const stored = extensions.count('size') ?? numberField(block, 124, 12) ?? NaN;
  const numbers = {
    stored,
    size: sparseFileSize(flag, block, extensions) ?? stored,
    mode: numberField(block, 100, 8) ?? NaN,
    uid: extensions.count('uid') ?? numberField(block, 108, 8) ?? NaN,
    gid: extensions.count('gid') ?? numberField(block, 116, 8) ?? NaN,
    mtime: parsePaxTime(extensions.text('mtime')) ?? numberField(block, 136, 12) ?? NaN,
  };
  if (Object.values(numbers).some((n) => Number.isNaN(n)) || numbers.size < 0 || stored < 0) {
    return 'a header contains an invalid number';
  }
  // Rejected, because tar readers disagree on whether content follows such a header.
  if (type !== 'file' && stored > 0) return `a ${type} has content`;
  const rawLink =
    type === 'symlink' || type === 'hardlink'
      ? (extensions.link ?? textField(block, 157, 100))
      : EMPTY_NAME;
  const { xattrs } = extensions;
  const isSparse = flag === 'S' || extensions.isSparse;
  const isDevice = type === 'character' || type === 'block';
  const device = isDevice ? `${numberField(block, 329, 8)}:${numberField(block, 337, 8)}` : '';
  return {
    path: rawToText(rawPath),
    rawPath,
    type,
    ...numbers,
    linkname: rawToText(rawLink),
    rawLink,
    ...(isSparse && { sparse: true }),
    ...(isDevice && { device }),
    ...defined({ xattrs }),
  };
}

/** Returns the full size of a sparse file, in GNU's old and new formats. */
function sparseFileSize(
  flag: string,
  block: Buffer,
  extensions: ExtendedHeaders,
): number | undefined {
  if (flag === 'S') return numberField(block, 483, 12) ?? NaN;
  return extensions.count('GNU.sparse.realsize') ?? extensions.count('GNU.sparse.size');
}

function parsePaxTime(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  return /^-?\d{1,15}(\.\d*)?$/.test(text) ? Number(text) : NaN;
}
