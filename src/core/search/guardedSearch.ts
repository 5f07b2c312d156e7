import { isUtf8 } from 'node:buffer';
import { includesText } from '../contents/textSearch';
import { maskText } from '../masking/mask';
import type { ContentsObject } from '../ports';
import type { SearchOutcome } from './search';

const SECRET_WORD =
  /pass(?:w|phrase|(?![a-z]))|pwd|(?<![a-z])pw(?![a-z])|hook|secret|token|credential|bearer|authorization|(?:api|access|private|signing|encryption|license|unlock)[-_. ]?key|[-_.]key(?![a-z])/i;
/** `user:password@host`, also without a scheme. The limit keeps the time linear. */
const LOGIN_IN_ADDRESS = /:[^\s@]{1,500}@/;

/** Whether a text mentions a secret. It errs on the side of yes, much more than masking does. */
export function suggestsSecret(text: string): boolean {
  return SECRET_WORD.test(text) || LOGIN_IN_ADDRESS.test(text) || maskText(text) !== text;
}

/**
 * Searches a value for somebody who must not learn it. Only whole words match, so that repeated searches can't spell it
 * out. Files, and values that have or suggest a secret, are `masked` whatever the text is.
 */
export async function searchGuarded(object: ContentsObject, text: string): Promise<SearchOutcome> {
  if (object.secret || object.stream !== undefined || suggestsSecret(object.path)) return 'masked';
  const { bytes } = await object.content(false);
  if (!isUtf8(bytes) || bytes.includes(0)) return 'binary';
  const value = bytes.toString();
  if (suggestsSecret(value)) return 'masked';
  return containsWords(value, text) ? 'match' : 'noMatch';
}

function containsWords(value: string, words: string): boolean {
  if (!includesText(value, words)) return false;
  const literal = words.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
  // In JSON, a word can follow an escaped line break.
  const start = String.raw`(?:(?<![\p{L}\p{N}])|(?<=\\[nrt]))`;
  return new RegExp(String.raw`${start}${literal}(?![\p{L}\p{N}])`, 'iu').test(value);
}
