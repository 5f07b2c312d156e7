import { printable } from '../../text/escape';
import { maxTextLength } from '../../text/terminal';
import type { Terminal } from './terminal';

export interface TerminalLayout {
  /** Columns of the terminal. `Infinity` for a pipe, where each fact stays on one line. */
  width: number;
  now: Date;
}

/** A longer text overflows its column. If 20,000 rows were padded to its length, they would not fit into a string. */
const MAX_COLUMN_WIDTH = 200;
/** A run of spaces, or a word. Text in quotes counts as part of one word. */
const SPACES_OR_WORD = / +|(?:"[^"]*"|[^ ])+/g;

export function columnWidth(texts: string[]): number {
  return maxTextLength(texts.filter(({ length }) => length <= MAX_COLUMN_WIDTH));
}

export function oneLine(text: string): string {
  return printable(text.includes('\n') ? text.replace(/\s+/g, ' ') : text);
}

/** Wraps at spaces, but not within quotes: they may contain a command to copy. */
export function wrapText(
  text: string,
  { width }: Pick<TerminalLayout, 'width'>,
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

/** Wraps the sentences of a message for a terminal. A command is never wrapped, so that it can be copied. */
export function wrapProse(
  text: string,
  terminal: Terminal,
  stream: 'stdout' | 'stderr' = 'stderr',
): string {
  if (!terminal.isTerminal[stream] || terminal.hasWidth !== true) return text;
  const width = terminal.columns();
  const wrapLine = (line: string): string[] => {
    // An indented line that is no sentence is a command, or data.
    if (line.length <= width || /^( +[^A-Z ]|cluster-backup )/.test(line)) return [line];
    const [, label, command] = /^([^"]*:) (cluster-backup .*)$/.exec(line) ?? [];
    if (label !== undefined) return [...wrapLine(label), `  ${command}`];
    const lines = wrapText(line, { width }, '', 2);
    // A prompt ends with a space.
    return line.endsWith(' ') ? lines.with(-1, `${lines.at(-1)} `) : lines;
  };
  return text.split('\n').flatMap(wrapLine).join('\n');
}
