import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import type { ErrorFactory } from '../errors';
import { tryParse } from './catchErrors';

/** What a file's byte-order mark names. It is kept when the file is written back. */
export type ByteOrderMark = ReturnType<typeof getBOMEncoding>;

export interface DecodedText {
  /** Has no byte-order mark. */
  text: string;
  /** Null for UTF-8 without a mark. */
  mark: ByteOrderMark;
}

/** Continues a sentence that starts with a file's name. */
export const NOT_TEXT = 'is neither UTF-8 nor UTF-16 with a byte-order mark';

/** The "decode" of the WHATWG Encoding Standard: UTF-8, unless the first bytes are the mark of UTF-16. */
export function textDecoderFor(head: Uint8Array, options?: { fatal: boolean }) {
  return new TextDecoder(getBOMEncoding(head) ?? 'utf-8', options);
}

/**
 * Decodes a user's text file.
 *
 * @param subject begins the sentence of the error
 * @throws the error of `createError` for invalid bytes, and for zero bytes, which UTF-16 without a mark has
 */
export function decodeText(
  bytes: Uint8Array,
  subject: string,
  createError: ErrorFactory,
): DecodedText {
  const text = tryParse(() => textDecoderFor(bytes, { fatal: true }).decode(bytes));
  if (text !== undefined && !text.includes('\0')) return { text, mark: getBOMEncoding(bytes) };
  const [valid = ''] = skimText(bytes).split(/[\0\ufffd]/, 1);
  throw createError({
    message: `${subject} ${NOT_TEXT}: see line ${valid.split('\n').length}.`,
    next: 'Save it as UTF-8, and try again.',
  });
}

/**
 * Decodes bytes in which only known parts are looked for, such as a PEM block or the start of a file. Invalid bytes
 * become U+FFFD.
 */
export function skimText(bytes: Uint8Array): string {
  return textDecoderFor(bytes).decode(bytes);
}

/** Encodes a text in the original encoding of its file. */
export function encodeText({ text, mark }: DecodedText): Buffer {
  if (mark === null) return Buffer.from(text);
  const bytes = Buffer.from(`\ufeff${text}`, mark === 'utf-8' ? 'utf8' : 'utf16le');
  return mark === 'utf-16be' ? bytes.swap16() : bytes;
}
