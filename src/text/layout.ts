import { printable } from './escape';

export interface TextLayout {
  /** Columns of the terminal. `Infinity` for a pipe or a document, where each fact stays on one line. */
  width: number;
}

/** A longer text overflows its column. If 20,000 rows were padded to its length, they would not fit into a string. */
const MAX_COLUMN_WIDTH = 200;
/** A run of spaces, or a word. Text in quotes counts as part of one word. */
const SPACES_OR_WORD = / +|(?:"[^"]*"|[^ ])+/g;

/** Returns the length of the longest text. `Math.max(...)` would fail with a hundred thousand arguments. */
export function maxTextLength(texts: readonly string[]): number {
  return texts.reduce((max, { length }) => Math.max(max, length), 0);
}

export function columnWidth(texts: string[]): number {
  return maxTextLength(texts.filter(({ length }) => length <= MAX_COLUMN_WIDTH));
}

export function oneLine(text: string): string {
  return printable(text.includes('\n') ? text.replace(/\s+/g, ' ') : text);
}

/** Wraps at spaces, but not within quotes: they may contain a command to copy. */
export function wrapText(
  text: string,
  { width }: TextLayout,
  firstPrefix = '',
  indent = firstPrefix.length,
): string[] {
  const lines: string[] = [];
  const start = () => (lines.length === 0 ? firstPrefix : ' '.repeat(indent));
  for (const paragraph of printable(text.trimEnd()).split('\n')) {
    let line = '';
    for (const word of paragraph.match(SPACES_OR_WORD) ?? []) {
      const fits = start().length + line.length + word.length <= width;
      if (!fits && !word.startsWith(' ') && line.trim() !== '') {
        lines.push(start() + line.trimEnd());
        line = '';
      }
      line += word;
    }
    lines.push((start() + line).trimEnd());
  }
  return lines;
}
