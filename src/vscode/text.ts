import { escapeMarkdown } from '../text/escape';

export { escapeMarkdown };

export { localTimeText as timeText, momentText } from '../text/localTime';

/** A kind of objects as words: `marathonApp` is a "marathon app". */
export function kindText(kind: string): string {
  return kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

/** Markdown that is ready to be shown. Only the functions below make it, so no text from outside gets into it as syntax. */
class Markdown {
  constructor(readonly source: string) {}
}

export type { Markdown };

/** Markdown in which inserted texts stay text: formatted`**${name}**`. */
export function formatted(
  parts: TemplateStringsArray,
  ...inserted: readonly (string | Markdown)[]
): Markdown {
  const shown = inserted.map((one) => (typeof one === 'string' ? escapeMarkdown(one) : one.source));
  return new Markdown(String.raw({ raw: parts }, ...shown));
}

/** An icon of the editor, by its name. */
export function iconMarkdown(name: string): Markdown {
  return new Markdown(`$(${name})`);
}

/** A link that runs a command; the tooltip has to allow it. */
export function commandLink(title: string, command: string): Markdown {
  return new Markdown(`[${escapeMarkdown(title)}](command:${command})`);
}

type Cells = readonly (string | Markdown)[];

/** Rows as a table, by default without titles. */
export function markdownTable(rows: readonly Cells[], titles: Cells = ['', '']): Markdown {
  const line = (cells: Cells) =>
    `| ${cells.map((cell) => formatted`${cell}`.source).join(' | ')} |`;
  return new Markdown(
    [line(titles), `|${':--|'.repeat(titles.length)}`, ...rows.map(line)].join('\n'),
  );
}
