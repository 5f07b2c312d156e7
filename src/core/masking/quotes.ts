import type { Span } from './values';

/** Matches an expression with the flag `y` at a position. */
export function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | undefined {
  pattern.lastIndex = at;
  return pattern.exec(text) ?? undefined;
}

/** Returns the position of the quote that closes the one at `open`, or else the end of the line or the text. */
export function closingQuote(text: string, open: number, endsWithLine: boolean): number {
  const quote = text[open];
  for (let at = open + 1; at < text.length; at++) {
    const character = text[at];
    if (character === '\n' && endsWithLine) return at;
    if (character === '\\' && text[at + 1] !== '\n') at++;
    else if (character === quote) {
      // YAML and SQL escape a single quote with another.
      if (quote === '"' || text[at + 1] !== quote) return at;
      at++;
    }
  }
  return text.length;
}

/** Finds the strings in double quotes, each within a line. Positions must be asked for in ascending order. */
export class QuotedStrings {
  /** Everything before it was read. */
  #at = 0;

  constructor(private readonly text: string) {}

  /** Goes on at a position outside of any string. */
  skipTo(position: number): void {
    this.#at = Math.max(this.#at, position);
  }

  /** Returns the string that contains a position, with its quotes. */
  around(position: number): Span | undefined {
    const { text } = this;
    let at = position;
    while (at > this.#at && text[at - 1] !== '\n') at--;
    for (at = Math.max(at, this.#at); at <= position; at++) {
      if (text[at] !== '"' || /[\w\\]/.test(text[at - 1] ?? '')) continue;
      const open = at;
      at = closingQuote(text, open, true);
      if (at < position || text[at] !== '"') continue;
      this.#at = at + 1;
      return [open, at + 1];
    }
    this.#at = at;
    return undefined;
  }
}

const ESCAPE = /\\(?:u([\da-f]{4})|([^]))/gi;
const CONTROLS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/** Decodes the escapes of a string. `positionOf` leads back to the string, for positions in ascending order. */
export function unescaped(escaped: string): { text: string; positionOf(at: number): number } {
  /** For each escape: its position in the result, and how much longer it was. */
  const escapes: [at: number, extra: number][] = [];
  let removed = 0;
  const decode = (all: string, hex: string | undefined, letter: string, index: number) => {
    escapes.push([index - removed, all.length - 1]);
    removed += all.length - 1;
    return hex ? String.fromCharCode(parseInt(hex, 16)) : (CONTROLS[letter] ?? letter);
  };
  let next = 0;
  let added = 0;
  return {
    text: escaped.replace(ESCAPE, decode),
    positionOf(at) {
      for (let escape; (escape = escapes[next]) && escape[0] < at; next++) added += escape[1];
      return at + added;
    },
  };
}
