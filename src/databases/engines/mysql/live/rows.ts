/* Rows are read with the client, because the dump program rounds FLOAT values, and can't write to another table. */
import type { Extract } from '../../../liveEngine';
import type { DumpStream } from '../../../serverConnection';
import type { Column, Rows } from './format';
import { step } from './session';
import { quoted, quotedList } from './sql';

const LINE_BYTES = 256 << 10;

type Typed = Pick<Column, 'type' | 'collation'>;

export function isBinary({ type }: Typed): boolean {
  return /^\w*(binary|blob|geom|point|linestring|polygon|vector)/.test(type);
}

/** Its values are stored as their numbers, because the catalog can't print each label. */
export function hasLabels({ type }: Typed): boolean {
  return /^(enum|set)\(/.test(type);
}

function isReadAsNumber(column: Typed): boolean {
  return hasLabels(column) || column.type.startsWith('bit');
}

/** Returns an expression that prints all of a value. */
export function exactValue(column: Column): string {
  const name = quoted(column.name);
  if (isReadAsNumber(column)) return `CAST(${name} AS UNSIGNED)`;
  return column.type.startsWith('float') ? `${name} + 0e0` : name;
}

/** Returns an expression for the text of a label's number. */
export function labelText({ type, exactType = type }: Column, number: string): string {
  const labels = exactType.slice(exactType.indexOf('(') + 1, -1);
  const text = type.startsWith('set')
    ? `MAKE_SET(${number}, ${labels})`
    : `ELT(${number} + 1, '', ${labels})`;
  return `CONVERT(${text} USING utf8mb4)`;
}

/** The client prints NULL like the text "NULL", so a first field tells them apart. */
export function selectRows(
  columns: readonly Column[],
  source: string,
  valueOf = exactValue,
): string {
  const flags = columns.map(({ name }) => `${quoted(name)} <=> NULL`);
  return `SELECT CONCAT(${flags.join(', ')}), ${columns.map(valueOf).join(', ')} FROM ${source}`;
}

/** Splits a line of `selectRows`. The fields are still escaped, in a way that SQL reads too. */
export function fieldsOf(line: string): (string | undefined)[] {
  const [flags = '', ...fields] = line.split('\t');
  return fields.map((field, at) => (flags[at] === '1' ? undefined : field));
}

function literalsFor(column: Typed): (field: string) => string {
  if (isReadAsNumber(column)) return (field) => field;
  const introducer = column.collation !== '' || isBinary(column) ? '_binary' : '';
  return (field) => `${introducer}'${field.replaceAll("'", "''")}'`;
}

/** Turns the lines of `selectRows` into lists of values, each for one INSERT. */
export async function* valueLists(
  lines: AsyncIterable<string>,
  columns: readonly Typed[],
): AsyncGenerator<string> {
  const literals = columns.map(literalsFor);
  let list = '';
  for await (const line of lines) {
    const values = fieldsOf(line).map((field, at) =>
      field === undefined ? 'NULL' : literals[at]?.(field),
    );
    if (list !== '' && list.length + line.length > LINE_BYTES) {
      yield list;
      list = '';
    }
    list += `${list && ','}(${values.join(',')})`;
  }
  if (list !== '') yield list;
}

/** Returns the steps that insert stored rows. @param table quoted */
export function insertRows(
  extract: Pick<Extract, 'read'>,
  rows: Pick<Rows, 'piece' | 'columns' | 'lines'>,
  table: string,
): DumpStream {
  const template = Buffer.from(
    step(`INSERT INTO ${table} (${quotedList(rows.columns)}) VALUES \0`),
  );
  const before = template.subarray(0, template.indexOf(0));
  const after = template.subarray(before.length + 1);
  const stored = extract.read(rows.piece);
  async function* chunks() {
    let isAtLineStart = true;
    for await (const chunk of stored.chunks) {
      for (let at = 0; at < chunk.length;) {
        if (isAtLineStart) yield before;
        const end = chunk.indexOf('\n', at) + 1;
        isAtLineStart = end > 0;
        yield chunk.subarray(at, end || chunk.length);
        if (isAtLineStart) yield after;
        at = end || chunk.length;
      }
    }
  }
  return { chunks: chunks(), bytes: stored.bytes + rows.lines * (before.length + after.length) };
}
