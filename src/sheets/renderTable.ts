import { sortRows, totalsOf, type Cell, type Column, type Table } from '../core/model/sheet';
import { bytesText, counted } from '../text/figures';
import { utcTimeText } from '../text/terminal';
import { columnWidth, maxTextLength, oneLine, type TextLayout, wrapText } from '../text/layout';

/** A narrower column would be harder to read than a list. */
const MIN_WRAPPED_WIDTH = 12;
const GAP = '  ';

/** A column with its title as the first text. */
interface TextColumn extends Column {
  texts: string[];
  width: number;
}

export function tableLines(table: Table, layout: TextLayout): string[] {
  if (table.rows.length === 0) return [];
  const head = [table.title, table.about].flatMap((text) => (text ? wrapText(text, layout) : []));
  return head.concat(tableBodyLines(table, layout));
}

/** Takes the first form that fits: the whole table, a narrowed table, or a list. */
export function tableBodyLines(table: Table, layout: TextLayout): string[] {
  const complete = textColumns(table, false);
  const lines = alignedLines(complete);
  if (fits(lines, layout)) return lines;
  const narrow = narrowLines(textColumns(table, true), layout);
  return fits(narrow, layout) ? narrow : listLines(complete, layout);
}

function fits(lines: string[], { width }: TextLayout): boolean {
  return maxTextLength(lines) <= width;
}

function textColumns(table: Table, isShort: boolean): TextColumn[] {
  const { columns, sortBy = -1 } = table;
  const rows = sortRows(table.rows, sortBy, columns[sortBy]?.figures !== undefined);
  if (table.total) {
    const label = `Total: ${counted(rows.length, ...table.noun)}`;
    rows.push({ cells: [label, ...totalsOf(table).slice(1)] });
  }
  return columns.map((column, at) => {
    const texts = rows.map(({ cells }) => cellText(cells[at] ?? '', column, isShort));
    texts.unshift(oneLine(column.title).toUpperCase());
    return { ...column, texts, width: columnWidth(texts) };
  });
}

function cellText(cell: Cell, { figures }: Column, isShort: boolean): string {
  if (typeof cell === 'number' && figures === 'bytes') return bytesText(cell);
  if (typeof cell !== 'object') return oneLine(String(cell));
  if (isShort && cell.short !== undefined) return oneLine(cell.short);
  const text = cell.as === 'time' ? utcTimeText(cell.text) : cell.text;
  return oneLine([text, ...(cell.lines ?? [])].filter(Boolean).join('; '));
}

function paddedLines(columns: readonly TextColumn[]): string[] {
  const padded = ({ texts, figures, width }: TextColumn, row: number) => {
    const text = texts[row] ?? '';
    return figures ? text.padStart(width) : text.padEnd(width);
  };
  const rows = columns[0]?.texts ?? [];
  return rows.map((_, row) => columns.map((column) => padded(column, row)).join(GAP));
}

function alignedLines(columns: readonly TextColumn[]): string[] {
  return paddedLines(columns).map((line) => line.trimEnd());
}

/** Drops columns by their `dropOrder` until the table fits, and then wraps the last one. The result may still be too wide. */
function narrowLines(columns: readonly TextColumn[], layout: TextLayout): string[] {
  const lines = alignedLines(columns);
  const last = columns.at(-1);
  if (last === undefined || fits(lines, layout)) return lines;
  const nextToDrop = Math.min(...columns.map(({ dropOrder = Infinity }) => dropOrder));
  if (nextToDrop < Infinity) {
    const kept = columns.filter(({ dropOrder }) => dropOrder !== nextToDrop);
    return narrowLines(kept, layout);
  }
  const starts = paddedLines(columns.slice(0, -1)).map((start) => start + GAP);
  const room = layout.width - maxTextLength(starts);
  if (starts.length === 0 || last.figures || room < MIN_WRAPPED_WIDTH) return lines;
  return starts.flatMap((start, row) => wrapText(last.texts[row] ?? '', layout, start));
}

/** Prints the first cell of each row, and below it the others with the titles of their columns. */
function listLines([first, ...others]: readonly TextColumn[], layout: TextLayout): string[] {
  return (first?.texts ?? []).flatMap((name, row) => {
    if (row === 0) return [];
    const cells = others.flatMap(({ title, texts }) => {
      const text = texts[row];
      if (!text) return [];
      return title ? `${title}: ${text}` : text;
    });
    return [name, ...wrapText(cells.join(', '), layout, '  ')];
  });
}
