// Finds the value that belongs to a name, in JSON, YAML, HCL, INI, XML, an environment or a command line.
import { NAME_HINT, type Secrecy } from './names';
import { closingQuote, matchAt } from './quotes';
import type { Span } from './values';

/** `from` and `to` include its quotes. */
export interface Name {
  text: string;
  secrecy: Secrecy;
  from: number;
  to: number;
}

/** `nested`: an object or a list begins at this position. `end`: after any closing quote. */
type Assigned = { value: Span; end: number } | { nested: number };

const STARTS_LINE = /(?<=(?:^|[\r\n\0])[ \t]{0,200}(?:[-#;]{1,3} ?)?(?:export |ENV |set )?)/y;
const SIGN = /\]?[ \t]{0,80}(?:=>|:=|=(?![=~])|:(?!:))[ \t]{0,80}/y;
/** `name: DB_PASSWORD`, and then `value: …`. */
const VALUE_FIELD =
  /(?:,?[ \t\r\n]{1,200}|,)["']?value["']?[ \t]{0,80}[:=][ \t]{0,80}|<\/\w{1,20}>\s{0,200}<value>/iy;
const NEXT_ARGUMENT =
  /(?:,[ \t\r\n]{0,200}|\r?\n[ \t]{0,200}- +|[ \t]{1,80}(?:\\\n[ \t]*)?)(?!["']?-)/y;
const DEFINED = /(?<=define\( ?)/y;
const SPACE = /[ \t]{1,80}/y;
/** `requirepass x` */
const ONLY_WORD = /[^\0-\x20]+(?=[ \t]*(?:[\r\n]|$))/y;
/** An expression of a program, in which the secret only passes through. */
const CODE =
  /^(?:(?:var|local|data|self|this|process|os|env|config|settings|req|request)\.[\w.[\]'"]+|\$?[A-Za-z_][\w.:>-]*[([].*[()\]])[,;]?$/;

const NEXT_OPTION = String.raw`(?<!,)(?:[,& ]|; ?(?:[A-Z][a-z]{1,20} )?)[A-Za-z]\w{1,30}=[^=]| --?[a-z]`;
const LINE_OF_OPTIONS = new RegExp(String.raw`[^\r\n\0]*?(?=${NEXT_OPTION}|[\r\n\0]|$)`, 'y');

const REST_OF_LINE = /[^\r\n\0]*/y;
const WORD = /\{\{[^{}\n]{0,200}\}\}|\$\([^()\n]{0,200}\)|[^\0-\x20]*[^\0-\x20'"`;]/y;
const RANDOM_WORD = /https?:\/\/[^\0-\x20"'=]{1,500}|(?:[a-z\d]{1,9}:)?[\w+/.~-]*=*/y;
const JSON_SCALAR = /[^\0-\x20,\]}]*/y;
/** By the character before the name. Two commas belong to a password of a mount (mount.cifs(8)). */
const IN_LIST: Readonly<Record<string, RegExp>> = {
  ';': /\{[^}\r\n]{0,500}\}|[^;\r\n\0]*/y,
  ',': /(?:,,|[^,\r\n\0]){0,4096}/y,
  '?': /[^&#\0-\x20"'<]*/y,
  '&': /[^&#\0-\x20"'<]*/y,
  '>': /[^<\r\n]*/y,
  "'": /[^'\r\n]*/y,
};

export function assignedTo(name: Name, text: string): Assigned | undefined {
  const { from, to } = name;
  const isQuoted = to - from > name.text.length;
  const startsLine = matchAt(STARTS_LINE, text, from) !== undefined;
  const after = (pattern: RegExp) => {
    const found = matchAt(pattern, text, to);
    return found && to + found[0].length;
  };

  const field = after(VALUE_FIELD);
  if (field !== undefined) {
    const bare = text[field - 1] === '>' ? IN_LIST['>'] : isQuoted ? JSON_SCALAR : REST_OF_LINE;
    const column = text.slice(to, field).split('\n').at(-1)?.search(/\S/);
    return valueAt(text, field, name, bare, column);
  }
  if (text[to] === '>' && text[from - 1] === '<') return valueAt(text, to + 1, name, IN_LIST['>']);
  if (text[from - 1] === '{' && text[from - 2] === '$')
    return text.startsWith(':-', to) ? valueAt(text, to + 2, name, /[^}\r\n]*/y) : undefined;

  const signed = after(SIGN);
  if (signed !== undefined) {
    // An image's tag, a port or a mount.
    const isAddress = text[signed - 1] === ':' && !isQuoted && /[^\r\n"']/.test(text[signed] ?? '');
    if (isAddress && !(startsLine && /password$/i.test(name.text))) return undefined;
    return valueAfterSign(text, signed, name, startsLine);
  }

  if (name.text.startsWith('-') || matchAt(DEFINED, text, from)) {
    const next = after(NEXT_ARGUMENT);
    if (next === undefined || (text[to] === ',' && !/["']/.test(text[next] ?? '')))
      return undefined;
    return valueAt(text, next, name, text.slice(to, next).includes('- ') ? REST_OF_LINE : WORD);
  }

  const spaced = after(SPACE);
  if (spaced === undefined) return undefined;
  if (text[spaced] === '{' && text[spaced + 1] !== '{') return { nested: spaced };
  // Without a sign, most uses of these words are prose.
  if (isQuoted || !/pass|pw|auth|_/i.test(name.text)) return undefined;
  if (/["']/.test(text[spaced] ?? '')) return valueAt(text, spaced, name);
  const word = startsLine ? matchAt(ONLY_WORD, text, spaced)?.[0] : undefined;
  const isProse = /^pass(?:words?)?$/i.test(name.text) && /^[a-z]+[.!?:]?$/i.test(word ?? '');
  return word === undefined || isProse ? undefined : valueAt(text, spaced, name, ONLY_WORD);
}

function valueAfterSign(text: string, at: number, name: Name, startsLine: boolean) {
  const { from, to } = name;
  const sign = text.slice(to, at);
  const isField = sign.includes(':') || sign.includes(' ');
  if (isField && /^(?:\[|\{(?!\{)|[\r\n])/.test(text.slice(at, at + 2))) return { nested: at };
  if (text[from] === '"' && sign.includes(':') && /[\d-]/.test(text[at] ?? '')) {
    const end = at + (matchAt(JSON_SCALAR, text, at)?.[0].length ?? 0);
    return { value: [at, end, true] satisfies Span, end };
  }
  // `PASSWORD= command` sets it to nothing.
  if (!startsLine && /^=[ \t]/.test(sign)) return undefined;
  const before = text[from - 1] === ' ' && text[from - 2] === ';' ? ';' : (text[from - 1] ?? '');
  const inLine = isField ? JSON_SCALAR : (IN_LIST[before] ?? WORD);
  // In a variable, the rest of the line is the value. Elsewhere, further options may follow.
  const line = isField || /^[A-Z\d_]+$/.test(name.text) ? REST_OF_LINE : LINE_OF_OPTIONS;
  const isLine = startsLine && text[from] !== '"';
  const found = valueAt(text, at, name, isLine ? line : inLine, columnOf(text, from));
  return isField && found.end - at < 200 && isCode(text.slice(at, found.end)) ? undefined : found;
}

/** A text in it must be the name of the secret, as in `getenv("DB_PASSWORD")`. */
function isCode(value: string): boolean {
  return (
    CODE.test(value) && (!/["']/.test(value) || NAME_HINT.test(value.slice(value.search(/["']/))))
  );
}

/** @param column of the name. The lines of a block of YAML are indented further. */
function valueAt(text: string, at: number, { secrecy }: Name, bare = WORD, column = 0) {
  const within = (from: number, to: number, end = to) => ({ value: [from, to] as Span, end });
  const first = text[at];
  if (first === '"' || first === "'") {
    const fence = first.repeat(3);
    if (secrecy === 'secret' && text.startsWith(fence, at)) {
      const close = text.indexOf(fence, at + 3);
      return close < 0 ? within(at + 3, text.length) : within(at + 3, close, close + 3);
    }
    const close = closingQuote(text, at, secrecy !== 'secret');
    return within(at + 1, close, close + 1);
  }
  if (secrecy === 'secret') {
    const block = matchAt(/[|>][+\d-]{0,2}[ \t]*\r?\n[ \t]*/y, text, at);
    if (block) {
      const end = indentedEnd(text, at, column);
      return within(Math.min(at + block[0].length, end), end);
    }
    const [opening, mark] = matchAt(/<<[-~]?["']?(\w{1,40})["']?\r?\n/y, text, at) ?? [];
    if (opening !== undefined) {
      const closing = new RegExp(String.raw`\r?\n[ \t]*${mark}\b|$`, 'g');
      return within(
        at + opening.length,
        matchAt(closing, text, at + opening.length - 1)?.index ?? at,
      );
    }
  }
  let end = at + (matchAt(secrecy === 'secret' ? bare : RANDOM_WORD, text, at)?.[0].length ?? 0);
  while (end > at && /[ \t]/.test(text[end - 1] ?? '')) end--;
  // A comment may follow a value that is no secret.
  const uncommented = /^(?:true|false|null|\$\{\w+\})?(?=(?:^| +)# )/.exec(text.slice(at, end));
  return within(at, uncommented ? at + uncommented[0].length : end);
}

export function columnOf(text: string, at: number): number {
  return matchAt(/(?<=([^\n]{0,200}))/y, text, at)?.[1]?.length ?? 0;
}

/** Returns the end of the lines after `at` that are indented further than a column, or are items of a list in it. */
export function indentedEnd(text: string, at: number, column: number, limit = Infinity): number {
  let end = at + (matchAt(REST_OF_LINE, text, at)?.[0].length ?? 0);
  while (end < limit) {
    const [gap = '', indent = ''] = matchAt(/[ \t\r\n]*\n([ \t]*)/y, text, end) ?? [];
    const start = end + gap.length;
    const isItem = indent.length === column && text.startsWith('- ', start);
    if (gap === '' || (indent.length <= column && !isItem)) break;
    end = start + (matchAt(REST_OF_LINE, text, start)?.[0].length ?? 0);
  }
  return end;
}
