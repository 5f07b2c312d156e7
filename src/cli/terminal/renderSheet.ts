import { factsWithValues, applicableEntries, sortRows, totalsOf } from '../../core/sheet';
import type { Cell, Column, Fact, List, Notice, Section, Sheet, Table } from '../../core/sheet';
import { resultLine } from '../../sheets/row';
import { printable } from '../../text/escape';
import { ageText, bytesText, counted } from '../../text/figures';
import { maxTextLength, utcTimeText } from '../../text/terminal';

export interface TerminalLayout {
  /** Columns of the terminal. `Infinity` for a pipe, where each fact stays on one line. */
  width: number;
  now: Date;
}

/** A longer text overflows its column. If 20,000 rows were padded to its length, they would not fit into a string. */
const MAX_COLUMN_WIDTH = 200;
const columnWidth = (texts: string[]) =>
  maxTextLength(texts.filter(({ length }) => length <= MAX_COLUMN_WIDTH));
const oneLine = (text: string) => printable(text.includes('\n') ? text.replace(/\s+/g, ' ') : text);

/** Renders a sheet, or a part of one, as text for a terminal. */
export function renderSheet(sheet: Partial<Sheet>, layout: TerminalLayout): string {
  const figures = applicableEntries(sheet.figures).map((figure) => figure.join(' '));
  const blocks = [
    applicableEntries([sheet.title, sheet.subtitle]).flatMap((text) => wrapText(text, layout)),
    factLines([...applicableEntries(sheet.facts), ['Contents', figures.join(', ')]], layout),
    ...applicableEntries(sheet.tables).map((table) => tableLines(table, layout)),
    ...applicableEntries(sheet.sections).map((section) => sectionLines(section, layout)),
    applicableEntries(sheet.notices).flatMap((notice) => noticeLines(notice, layout)),
    // Last, because a terminal shows the end of a long output.
    [...(sheet.verdict ? noticeLines(sheet.verdict, layout) : []), ...optionLines(sheet)],
  ];
  return blocks.flatMap((lines) => (lines.length ? `${lines.join('\n')}\n` : [])).join('\n');
}

/**
 * Renders the result of a command, without warnings. It is never wrapped, because scripts search in it.
 *
 * @returns `lines` for stdout: one line, and the names and paths to copy; `remarks` for stderr
 */
export function renderResult(sheet: Sheet): { lines: string[]; remarks: string[] } {
  const codes = factsWithValues(sheet.facts).filter(([, , { as, row }]) => as === 'code' && !row);
  const notes = applicableEntries(sheet.notices).flatMap(({ tone, badge, title }) =>
    tone === 'info' ? applicableEntries([badge, title]).join(': ') : [],
  );
  const line = applicableEntries([sheet.verdict?.badge, resultLine(sheet)]).join('  ');
  return {
    lines: [line, ...codes.map(([, value]) => String(value))],
    remarks: [...notes, ...optionLines(sheet).map((option) => option.trimStart())],
  };
}

/** Wraps at spaces, but not within quotes: they may contain a command to copy. */
function wrapText(
  text: string,
  { width }: TerminalLayout,
  firstPrefix = '',
  indent = firstPrefix.length,
): string[] {
  const lines: string[] = [];
  const start = () => (lines.length === 0 ? firstPrefix : ' '.repeat(indent));
  for (const paragraph of printable(text.trimEnd()).split('\n')) {
    let line = '';
    for (const word of paragraph.match(/ +|(?:"[^"]*"|[^ ])+/g) ?? []) {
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

function factLines(facts: List<Fact>, layout: TerminalLayout, indent = ''): string[] {
  const known = factsWithValues(facts);
  const width = columnWidth(known.map(([name]) => oneLine(name)));
  return known.flatMap(([name, value, { as, detail }]) => {
    let text = String(value);
    if (as === 'time') text = `${utcTimeText(text)} (${ageText(text, layout.now)})`;
    if (as === 'bytes') text = `${bytesText(Number(value))} (${value} bytes)`;
    text = oneLine(detail ? `${text}; ${detail}` : text);
    const head = `${indent}${oneLine(name).padEnd(width)}  `;
    if (as !== 'code') return wrapText(text, layout, head);
    return (head + text).length > layout.width
      ? [head.trimEnd(), `${indent}  ${text}`]
      : head + text;
  });
}

function cellText(cell: Cell, { figures }: Column): string {
  if (typeof cell === 'number' && figures === 'bytes') return bytesText(cell);
  if (typeof cell !== 'object') return oneLine(String(cell));
  const text = cell.as === 'time' ? utcTimeText(cell.text) : cell.text;
  return oneLine([text, ...(cell.lines ?? [])].filter(Boolean).join('; '));
}

/** A table that is too wide becomes a list: the first cell of each row, and the others below it. */
function tableLines(table: Table, layout: TerminalLayout): string[] {
  const { columns, sortBy = -1 } = table;
  if (table.rows.length === 0) return [];
  const sorted = sortRows(table.rows, sortBy, columns[sortBy]?.figures !== undefined);
  const total = `Total: ${counted(sorted.length, ...table.noun)}`;
  if (table.total) sorted.push({ cells: [total, ...totalsOf(table).slice(1)] });
  const rows = sorted.map(({ cells }) =>
    columns.map((column, at) => cellText(cells[at] ?? '', column)),
  );
  const all = [columns.map(({ title }) => oneLine(title).toUpperCase()), ...rows];
  const widths = columns.map((_, at) => columnWidth(all.map((row) => row[at] ?? '')));
  const pad = (cell: string, at: number) =>
    columns[at]?.figures ? cell.padStart(widths[at] ?? 0) : cell.padEnd(widths[at] ?? 0);
  const lines = all.map((row) => row.map(pad).join('  ').trimEnd());
  const head = [table.title, table.about].flatMap((text) => (text ? wrapText(text, layout) : []));
  if (maxTextLength(lines) <= layout.width) return head.concat(lines);
  const entryLines = ([name = '', ...cells]: string[]) => {
    const named = cells.flatMap((cell, at) =>
      cell ? [columns[at + 1]?.title, cell].filter(Boolean).join(': ') : [],
    );
    return [name, ...wrapText(named.join(', '), layout, '  ')];
  };
  return head.concat(rows.flatMap(entryLines));
}

function sectionLines(section: Section, layout: TerminalLayout): string[] {
  const lines = [
    ...(section.text ? wrapText(section.text, layout) : []),
    ...factLines(section.facts, layout),
    ...applicableEntries(section.notices).flatMap((notice) => noticeLines(notice, layout)),
    ...optionLines(section),
  ];
  return lines.length === 0 ? [] : [...wrapText(`${section.title}:`, layout), ...lines];
}

function noticeLines(notice: Notice, layout: TerminalLayout): string[] {
  const { tone, badge, title, text, next, code } = notice;
  const word = tone === 'bad' || tone === 'warning' ? badge?.toUpperCase() : badge?.toLowerCase();
  return [
    ...wrapText(`${word ? `${word}: ` : ''}${title}${code ? ` [${code}]` : ''}`, layout, '', 2),
    ...(text ? wrapText(text, layout, '  ') : []),
    ...applicableEntries(notice.groups).flatMap((group) => [
      ...(group.title ? wrapText(`${group.title}:`, layout, '  ') : []),
      ...group.lines.flatMap((line) => wrapText(line, layout, '  - ')),
    ]),
    ...factLines(notice.facts, layout, '  '),
    ...(next ? wrapText(next, layout, '  Next: ') : []),
    ...applicableEntries(notice.commands).map((command) => `    ${printable(command)}`),
    ...optionLines(notice),
  ];
}

/** Renders questions and actions as the options or commands to type. */
function optionLines({ questions, actions }: Pick<Notice, 'questions' | 'actions'>): string[] {
  const questionLines = applicableEntries(questions).flatMap(({ title, options = [], flag }) => {
    const values = options.flatMap(({ value }) => value || []).join(', ');
    return flag ? `${title}${values && ` (${values})`}: ${flag}` : [];
  });
  const actionLines = applicableEntries(actions).flatMap(({ title, command }) =>
    command ? `${title.replace(/…$/, '')}: ${command}` : [],
  );
  return [...questionLines, ...actionLines].map((line) => `  ${printable(line)}`);
}
