import { assignedTo, type Name } from './assignments';
import { NAME_HINT, secrecyOf } from './names';
import { nestedEnd, nestedSecrets } from './nested';
import { matchAt, QuotedStrings, unescaped } from './quotes';
import { SHAPE_HINT, shapedSecrets } from './shapes';
import { secretStart, type Span } from './values';

/** A text without any of these has no secret that could be found. */
const HINT = new RegExp(`${NAME_HINT.source}|${SHAPE_HINT}`, 'gi');
/** How deep strings, objects and Base64 are looked into. Each level reads the text once more. */
const MAX_DEPTH = 5;
const MAX_NAME_LENGTH = 200;
const WORD_BEFORE = new RegExp(String.raw`(?<=([\w.-]{0,${MAX_NAME_LENGTH}}))`, 'y');
const WORD_AFTER = /[\w.-]*/y;
const QUOTED_NAME = /^[\w./:[\]-]+(?: \w+)?$/;

/** Returns the secrets in a text of any syntax, in order and without overlaps. The time is linear. */
export function findSecrets(text: string, depth = 0): Span[] {
  if (depth > MAX_DEPTH || matchAt(HINT, text, 0) === undefined) return [];
  const hasSecrets = (decoded: string) => findSecrets(decoded, depth + 1).length > 0;
  const all = [...shapedSecrets(text, hasSecrets), ...namedSecrets(text, depth)];
  const merged: Span[] = [];
  for (const span of all.sort((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last !== undefined && span[0] <= last[1]) last[1] = Math.max(last[1], span[1]);
    else if (span[0] < span[1]) merged.push(span);
  }
  return merged;
}

function* namedSecrets(text: string, depth: number): Generator<Span> {
  const strings = new QuotedStrings(text);
  /** The ends of the objects around the position that were already read. */
  let nestedEnds: number[] = [];
  for (let at = 0, hint; (hint = matchAt(HINT, text, at));) {
    const string = strings.around(hint.index);
    if (string !== undefined) yield* secretsInString(text, string, depth);
    const [from, to] = string ?? wordAround(text, hint.index);
    at = Math.max(to, hint.index + 1);
    const name = nameAt(text, from, to);
    const assigned = name && assignedTo(name, text);
    if (name === undefined || assigned === undefined) continue;
    if ('nested' in assigned) {
      nestedEnds = nestedEnds.filter((end) => end > from);
      if (name.secrecy !== 'secret' || nestedEnds.length >= MAX_DEPTH) continue;
      const end = nestedEnd(text, assigned.nested, name);
      nestedEnds.push(end);
      yield* nestedSecrets(text, [assigned.nested, end], name);
      continue;
    }
    const [start, end, needsQuotes = false] = assigned.value;
    const offset = secretStart(name.text, name.secrecy, text.slice(start, end));
    if (offset !== undefined) yield [start + offset, end, needsQuotes];
    else if (name.secrecy !== 'secret') continue;
    at = Math.max(at, assigned.end);
    strings.skipTo(at);
  }
}

/** A string can contain a whole file, or a command. */
function* secretsInString(text: string, [from, to]: Span, depth: number): Generator<Span> {
  const inner = unescaped(text.slice(from + 1, to - 1));
  for (const [start, end] of findSecrets(inner.text, depth + 1))
    yield [from + 1 + inner.positionOf(start), from + 1 + inner.positionOf(end)];
}

/** With its single quotes, if it has any. */
function wordAround(text: string, at: number): Span {
  const from = at - (matchAt(WORD_BEFORE, text, at)?.[1]?.length ?? 0);
  const to = at + (matchAt(WORD_AFTER, text, at)?.[0].length ?? 0);
  return text[from - 1] === "'" && text[to] === "'" ? [from - 1, to + 1] : [from, to];
}

function nameAt(text: string, from: number, to: number): Name | undefined {
  if (to - from > MAX_NAME_LENGTH) return undefined;
  const isQuoted = /["']/.test(text.charAt(from));
  const name = isQuoted ? text.slice(from + 1, to - 1) : text.slice(from, to);
  const secrecy = QUOTED_NAME.test(name) ? secrecyOf(name) : undefined;
  if (secrecy === undefined) return undefined;
  // An annotation such as `example.com/auth-secret` has the name of a secret, and `checksum/secret` its hash.
  const path = text.slice(Math.max(0, from - 'checksum/'.length), from) + name;
  if (path.includes('checksum/')) return undefined;
  const isAnnotation =
    (isQuoted ? name.includes('/') : text[from - 1] === '/') && /secrets?$/.test(name);
  return { text: name, secrecy: isAnnotation ? 'ifRandom' : secrecy, from, to };
}
