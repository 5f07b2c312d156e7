import { wrapText } from '../../text/layout';
import type { Terminal } from './terminal';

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
