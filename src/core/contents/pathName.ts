/** Control characters, bidirectional controls, and a `%` that looks like an escape. */
const UNSAFE_CHARACTER = /[\p{Cc}\p{Bidi_Control}]|%(?=[0-9A-Fa-f]{2})/gu;
const UNSAFE_BYTE = /[^\x20-\x7e]|%(?=[0-9A-Fa-f]{2})/g;

/**
 * Turns a name of any bytes into a unique path that can be printed and typed. Unsafe characters are escaped as in a
 * URL. In a part that is not UTF-8, everything but ASCII is escaped; the other parts are not affected.
 */
export function pathName(name: Buffer): string {
  const text = name.toString('utf8');
  if (Buffer.from(text).equals(name)) {
    return text.replace(UNSAFE_CHARACTER, (character) => percentEncode(Buffer.from(character)));
  }
  const parts = name.toString('latin1').split('/');
  if (parts.length > 1) return parts.map((part) => pathName(Buffer.from(part, 'latin1'))).join('/');
  return parts.join().replace(UNSAFE_BYTE, (byte) => percentEncode(Buffer.from(byte, 'latin1')));
}

/** Reverses `pathName`. */
export function pathBytes(path: string): Buffer {
  const parts = path.split(/(%[0-9A-F]{2})/);
  return Buffer.concat(
    parts.map((part, i) => (i % 2 === 1 ? Buffer.from(part.slice(1), 'hex') : Buffer.from(part))),
  );
}

/** Like `pathName`, but for a single part of a path: `/` is escaped too. */
export function pathPart(name: string): string {
  return pathName(Buffer.from(name)).replaceAll('/', '%2F');
}

function percentEncode(bytes: Buffer): string {
  return [...bytes].map((byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('');
}
