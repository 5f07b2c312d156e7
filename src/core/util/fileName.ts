/*
 * A file's name is any bytes, and need not be UTF-8. It has three encodings as a string. For the bytes 63 C3 A9 0A:
 *
 *     TextName    "cé\n"
 *     RawName     "cÃ©\n"
 *     ShownPath   "cé%0A"
 *
 * Only this module converts them. The compiler accepts none of the three for another.
 */
import { posix } from 'node:path';

declare const encoding: unique symbol;

/**
 * Decoded as UTF-8, for messages, patterns and JSON. Other bytes have become U+FFFD, so it may not find its file again.
 * A plain string counts as one.
 */
export type TextName = string & { readonly [encoding]?: 'text' };

/** With one character for each byte. Use it to compare, find and write files. A plain string does not count as one. */
export type RawName = RawMethods & string & { readonly [encoding]: 'raw' };

/**
 * As `ls` prints it and a user types it: unique, with unsafe characters escaped as in a URL. A plain string counts as one,
 * because these paths arrive in arguments, plans and manifests.
 */
export type ShownPath = string & { readonly [encoding]?: 'shown' };

/** ASCII is the same in each encoding, so these separators need no conversion. */
type RawPart = RawName | '' | '.' | '..' | '/' | './' | '/.' | '\0' | '\x01' | '\x02' | '\n' | '\v';

/** The methods of a string whose result is a raw name again. */
interface RawMethods {
  slice(start?: number, end?: number): RawName;
  split(separator: string): RawName[];
  replace(pattern: RegExp | string, by: RawPart): RawName;
  replace(pattern: RegExp, by: (match: RawName, group: RawName) => RawPart): RawName;
  replaceAll(pattern: string, by: RawPart): RawName;
}

/** The name of the root of a volume, folder or claim. It also is the target of an entry that is no link. */
export const EMPTY_NAME = '' as RawName;

// eslint-disable-next-line no-control-regex
const NOT_ASCII = /[^\x00-\x7f]/;
/** Control characters, bidirectional controls, and a `%` that looks like an escape. */
const UNSAFE_CHARACTER = /[\p{Cc}\p{Bidi_Control}]|%(?=[0-9A-Fa-f]{2})/gu;
const UNSAFE_BYTE = /[^\x20-\x7e]|%(?=[0-9A-Fa-f]{2})/g;

export function bytesToRaw(bytes: Buffer, start?: number, end?: number): RawName {
  return bytes.toString('latin1', start, end) as RawName;
}

export function rawToBytes(name: RawName): Buffer {
  return Buffer.from(name, 'latin1');
}

export function textToRaw(name: TextName): RawName {
  return NOT_ASCII.test(name) ? bytesToRaw(Buffer.from(name)) : (name as string as RawName);
}

export function rawToText(name: RawName): TextName {
  return NOT_ASCII.test(name) ? rawToBytes(name).toString() : (name as string);
}

/** In a part of the path that is not UTF-8, everything but ASCII is escaped. The other parts are not affected. */
export function bytesToShown(name: Buffer): ShownPath {
  const text = name.toString('utf8');
  if (Buffer.from(text).equals(name)) {
    return text.replace(UNSAFE_CHARACTER, (character) => percentEncode(Buffer.from(character)));
  }
  const raw = bytesToRaw(name);
  if (raw.includes('/')) return raw.split('/').map(rawToShown).join('/');
  return raw.replace(UNSAFE_BYTE, (byte: string) => percentEncode(Buffer.from(byte, 'latin1')));
}

export function shownToBytes(path: ShownPath): Buffer {
  const parts = path.split(/(%[0-9A-F]{2})/);
  return Buffer.concat(
    parts.map((part, i) => (i % 2 === 1 ? Buffer.from(part.slice(1), 'hex') : Buffer.from(part))),
  );
}

export function rawToShown(name: RawName): ShownPath {
  return bytesToShown(rawToBytes(name));
}

export function shownToRaw(path: ShownPath): RawName {
  return bytesToRaw(shownToBytes(path));
}

export function textToShown(name: TextName): ShownPath {
  return bytesToShown(Buffer.from(name));
}

export function shownToText(path: ShownPath): TextName {
  return shownToBytes(path).toString();
}

/** Like `textToShown`, but for a single part of a path: `/` is escaped too. */
export function textToShownPart(name: TextName): ShownPath {
  return textToShown(name).replaceAll('/', '%2F');
}

/** For a request to an engine. `encodeURIComponent` would escape the UTF-8 of each character, and not its byte. */
export function rawToUrl(name: RawName): string {
  return name.replace(
    /[^\w./-]/g,
    (byte: string) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

export function urlToRaw(escaped: string): RawName {
  const byteOf = (_: string, hex: string) => String.fromCharCode(parseInt(hex, 16));
  return escaped.replace(/%(..)/g, byteOf) as RawName;
}

/** For a name that another reader has already decoded as Latin-1, such as `opendir` or a script in a helper. */
export function latin1ToRaw(value: string): RawName {
  return value as RawName;
}

/** Instead of `+`, which would also accept other encodings. */
export function concatRaw(...parts: RawPart[]): RawName {
  return parts.join('') as RawName;
}

/** The functions of `posix` look only at slashes and dots, so they keep the encoding. */
export const rawPosix = posix as unknown as {
  basename(path: RawName): RawName;
  dirname(path: RawName): RawName;
  join(...parts: RawPart[]): RawName;
  normalize(path: RawName): RawName;
  relative(from: RawName, to: RawName): RawName;
};

/** Returns `a/b`, or `b` in the root. */
export function childName(folder: RawName, name: RawName): RawName {
  return folder === '' ? name : (`${folder}/${name}` as RawName);
}

/** Returns `a` for `a/b`, and the root for `a`. */
export function parentName(name: RawName): RawName {
  return name.slice(0, Math.max(0, name.lastIndexOf('/')));
}

/** Returns `a/b` and `a` for `a/b/c`, in any encoding. */
export function parentFolders<Name extends string>(path: Name): Name[] {
  const found: Name[] = [];
  for (let at = path.lastIndexOf('/'); at > 0; at = path.lastIndexOf('/', at - 1))
    found.push(path.slice(0, at) as Name);
  return found;
}

function percentEncode(bytes: Buffer): string {
  return [...bytes].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('');
}
