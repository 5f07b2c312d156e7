// An object or a list with the name of a secret, such as `tokens` or `credentials`, also has values that are no secrets.
import { columnOf, indentedEnd, type Name } from './assignments';
import { namesFact } from './names';
import { closingQuote } from './quotes';
import { secretStart, type Span } from './values';

/** Beyond it, only the names of the fields count. */
const MAX_LENGTH = 16 * 1024;
/** With these, or with a plain list, Compose and Kubernetes refer to secrets. */
const REFERENCE_FIELD = /^(?:environment|gid|key|target|uid)$/i;

const QUOTED = String.raw`"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?`;
const QUOTED_FIELD = String.raw`"(?:[^"\\\n]|\\.)*"|'[^'\n]*'`;
const SCALAR = String.raw`${QUOTED}|(?!- )[^\0-\x20"',:[\]{}#][^\r\n,\]}]*`;
const ENTRY = new RegExp(
  String.raw`#.*|(?:(${QUOTED_FIELD})[ \t]{0,80}[:=]|([\w./-]+)(?:[ \t]{0,80}[={]|:(?!\S)))[ \t]*(${SCALAR})?|(${SCALAR})`,
  'g',
);

/** @param at its opening bracket, or the end of its name's line */
export function nestedEnd(text: string, at: number, name: Name): number {
  const limit = Math.min(text.length, at + MAX_LENGTH);
  if (text[at] !== '[' && text[at] !== '{')
    return Math.min(limit, indentedEnd(text, at, columnOf(text, name.from), limit));
  const part = text.slice(at, limit);
  let depth = 0;
  for (let next = 0; next < part.length; next++) {
    const character = part.charAt(next);
    if (character === '"') next = closingQuote(part, next, true);
    else if ('[{'.includes(character)) depth++;
    else if (']}'.includes(character) && --depth === 0) return at + next;
  }
  return limit;
}

/** Yields all values, except facts such as `ttl`. A reference to a secret counts only if it looks random. */
export function* nestedSecrets(text: string, [from, to]: Span, name: Name): Generator<Span> {
  const hasReferences = /secrets?$/i.test(name.text);
  for (const entry of text.slice(from, to).matchAll(ENTRY)) {
    const field = (entry[1] ?? entry[2])?.replace(/["']/g, '').slice(0, 200);
    const scalar = entry[3] ?? entry[4];
    if (scalar === undefined || /^[\d.eE+-]+[ \t]*$/.test(scalar)) continue;
    if (field !== undefined && namesFact(field)) continue;
    const isQuoted = /^["']/.test(scalar);
    const start = from + entry.index + entry[0].length - scalar.length + Number(isQuoted);
    // The limit may have cut it.
    if (isQuoted && closingQuote(scalar, 0, true) !== scalar.length - 1) continue;
    const value = isQuoted ? scalar.slice(1, -1) : scalar.trimEnd();
    const isReference = hasReferences && (field === undefined || REFERENCE_FIELD.test(field));
    const offset = secretStart(name.text, isReference ? 'ifRandom' : 'secret', value);
    if (offset !== undefined) yield [start + offset, start + value.length];
  }
}
