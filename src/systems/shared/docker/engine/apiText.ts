import { isInteger, isSafeNumber, parse, stringify } from 'lossless-json';
import { maskSharePasswords } from '../../../../core/util/redact';
import type { EngineRequest } from './engine';

/** Appends the query string to a path. */
export function withQuery(path: string, query: EngineRequest['query']): string {
  const parameters = Object.entries(query ?? {}).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)]],
  );
  if (parameters.length === 0) return path;
  return `${path}?${new URLSearchParams(parameters).toString()}`;
}

/**
 * Extracts the error message: usually `{"message": …}`, or plain text from a proxy. The result is one line of limited
 * length, without the password of a share that failed to mount.
 */
export function parseEngineMessage(text: string): string {
  let message = text;
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed === 'object' && parsed !== null && 'message' in parsed) {
      message = String(parsed.message);
    }
  } catch {
    // Not JSON.
  }
  const line = maskSharePasswords(message.replace(/\s+/g, ' ').trim());
  return line.slice(0, 2000).replace(/\.$/, '');
}

/** Whether one API version, such as 1.41, is older than another. */
export function isOlderApiVersion(a: string, b: string): boolean {
  const [majorA = 0, minorA = 0] = a.split('.').map(Number);
  const [majorB = 0, minorB = 0] = b.split('.').map(Number);
  return majorA < majorB || (majorA === majorB && minorA < minorB);
}

// Finds integers that may exceed 2^53. One ID in a hundred has as many consecutive digits, so digits inside words are
// excluded.
const LONG_NUMBER = /(?<![\w"])\d{16}\d*(?![\w"])/;

/**
 * Parses JSON. Integers that don't fit a number exactly become bigints.
 *
 * @throws SyntaxError
 */
export function parseExact(text: string): unknown {
  // `JSON.parse` is many times faster, and is enough for most responses.
  if (!LONG_NUMBER.test(text)) return JSON.parse(text);
  return parse(text, undefined, (digits) =>
    isInteger(digits) && !isSafeNumber(digits) ? BigInt(digits) : Number(digits),
  );
}

/** Writes JSON; bigints as integers. */
export function stringifyExact(value: unknown): string {
  return stringify(value) ?? 'null';
}
