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
/** A narrower column would be harder to read than a list. */
const MIN_WRAPPED_WIDTH = 12;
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

function cellText(cell: Cell, { figures }: Column, isShort: boolean): string {
  if (typeof cell === 'number' && figures === 'bytes') return bytesText(cell);
  if (typeof cell !== 'object') return oneLine(String(cell));
  if (isShort && cell.short !== undefined) return oneLine(cell.short);
  const text = cell.as === 'time' ? utcTimeText(cell.text) : cell.text;
  return oneLine([text, ...(cell.lines ?? [])].filter(Boolean).join('; '));
}

/**
 * A table that is too wide gets its short cells, loses its less important columns, and wraps its last column. If that is
 * not enough, it becomes a list: the first cell of each row, and the others below it.
 */
function tableLines(table: Table, layout: TerminalLayout): string[] {
  const { columns, sortBy = -1 } = table;
  if (table.rows.length === 0) return [];
  const sorted = sortRows(table.rows, sortBy, columns[sortBy]?.figures !== undefined);
  const total = `Total: ${counted(sorted.length, ...table.noun)}`;
  if (table.total) sorted.push({ cells: [total, ...totalsOf(table).slice(1)] });
  const textColumns = (isShort: boolean) =>
    columns.map((column, at): TextColumn => {
      const texts = sorted.map(({ cells }) => cellText(cells[at] ?? '', column, isShort));
      texts.unshift(oneLine(column.title).toUpperCase());
      return { ...column, texts, width: columnWidth(texts) };
    });
  const fits = (lines: string[]) => maxTextLength(lines) <= layout.width;
  const head = [table.title, table.about].flatMap((text) => (text ? wrapText(text, layout) : []));
  const complete = textColumns(false);
  const lines = alignedLines(complete);
  if (fits(lines)) return head.concat(lines);
  const narrow = narrowLines(textColumns(true), layout);
  if (fits(narrow)) return head.concat(narrow);
  const [first, ...others] = complete;
  const entries = (first?.texts ?? []).slice(1).flatMap((name, row) => {
    const named = others.flatMap(({ title, texts }) =>
      texts[row + 1] ? [title, texts[row + 1]].filter(Boolean).join(': ') : [],
    );
    return [name, ...wrapText(named.join(', '), layout, '  ')];
  });
  return head.concat(entries);
}

/** A column with its title as the first text. */
interface TextColumn extends Column {
  texts: string[];
  width: number;
}

function paddedLines(columns: readonly TextColumn[]): string[] {
  return (columns[0]?.texts ?? []).map((_, row) =>
    columns
      .map(({ texts, figures, width }) =>
        (texts[row] ?? '')[figures ? 'padStart' : 'padEnd'](width),
      )
      .join('  '),
  );
}

const alignedLines = (columns: readonly TextColumn[]) =>
  paddedLines(columns).map((line) => line.trimEnd());

function narrowLines(columns: readonly TextColumn[], layout: TerminalLayout): string[] {
  const lines = alignedLines(columns);
  const last = columns.at(-1);
  if (last === undefined || maxTextLength(lines) <= layout.width) return lines;
  const next = Math.min(...columns.map(({ dropOrder = Infinity }) => dropOrder));
  if (next < Infinity) {
    const kept = columns.filter(({ dropOrder }) => dropOrder !== next);
    return narrowLines(kept, layout);
  }
  const starts = paddedLines(columns.slice(0, -1));
  if (starts.length === 0 || last.figures) return lines;
  if (maxTextLength(starts) + 2 + MIN_WRAPPED_WIDTH > layout.width) return lines;
  return starts.flatMap((start, row) => wrapText(last.texts[row] ?? '', layout, `${start}  `));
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
    command ? `${buttonAsLabel(title)}: ${command}` : [],
  );
  return [...questionLines, ...actionLines].map((line) => `  ${printable(line)}`);
}

/** A button has title case, and a terminal has sentence case. Words such as "ID" keep their capitals. */
function buttonAsLabel(title: string): string {
  return title.replace(/…$/, '').replace(/ [A-Z](?=[a-z])/g, (initial) => initial.toLowerCase());
}
