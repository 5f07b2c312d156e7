import type { LostTable } from '../core/contents/lostTables';
import type { StartedDatabase } from '../core/manifest';
import type { SnapshotReport } from '../core/ports';
import type { Table } from '../core/sheet';
import type { Verdict } from '../core/verdict/verdict';
import { ageText, counted, countText, spanText } from '../text/figures';

const ROUNDED_COUNTS = [
  [1e9, 'billion'],
  [1e6, 'million'],
] as const;

/** `dump/shop-db-1/postgres` gives `shop-db-1`. */
export function serverNameOf(dump: string): string {
  return dump.split('/').slice(1, -1).join('/');
}

/** `shop-db: started from this backup in 14 s, 41 tables, 1.2 million rows`. */
export function startedText(started: StartedDatabase, from = 'this backup'): string {
  const { name, seconds, tables, rows } = started;
  const took = spanText(Math.max(1, Math.round(seconds))).replace(/seconds?/, 's');
  const [size, word] = ROUNDED_COUNTS.find(([least]) => rows >= least) ?? [];
  const rowsText = size ? `${Number((rows / size).toFixed(1))} ${word} rows` : counted(rows, 'row');
  return `${name}: started from ${from} in ${took}, ${counted(tables, 'table')}, ${rowsText}`;
}

/** What the last rehearsal has proved about each database. */
export function startedTexts({ started }: Pick<Verdict, 'started'>, now: Date): string[] {
  if (started === undefined) return [];
  const from = `a backup made ${ageText(started.created, now)}`;
  return started.databases.map((one) => startedText(one, from));
}

/** The tables in the dumps of a backup, the largest first. */
export function tablesTable(databases: SnapshotReport['databases'] = {}, limit = Infinity): Table {
  const dumps = Object.entries(databases);
  const all = dumps
    .flatMap(([id, { tables }]) => tables.map((one) => ({ ...one, server: serverNameOf(id) })))
    .sort((a, b) => b.bytes - a.bytes);
  const listed = all.slice(0, limit);
  const more = dumps.reduce(
    (sum, [, one]) => sum + (one.unlisted ?? 0),
    all.length - listed.length,
  );
  const about = [
    'Sizes are those in the dump, without indexes.',
    dumps.some(([, one]) => one.isEstimate) && 'Some numbers of rows are estimates.',
    more > 0 && `Not listed: ${counted(more, 'smaller table')}.`,
  ];
  return {
    id: 'tables',
    title: 'Tables',
    noun: ['table', 'tables'],
    about: about.filter(Boolean).join(' '),
    columns: [
      { title: 'Table' },
      { title: 'Database' },
      { title: 'Rows', figures: 'count' },
      { title: 'Size', figures: 'bytes' },
    ],
    rows: listed.map(({ name, database, server, rows, bytes }) => ({
      cells: [name, `${database} in ${server}`, rows, bytes],
    })),
    total: more === 0,
  };
}

/** `2 tables have vanished, and 1 has shrunk`. */
export function lostTablesSummary(lost: readonly LostTable[]): string {
  const vanished = lost.filter(({ rowsAfter }) => rowsAfter === undefined).length;
  const part = (count: number, what: string) =>
    count === 0 ? [] : `${counted(count, 'table has', 'tables have')} ${what}`;
  return [part(vanished, 'vanished'), part(lost.length - vanished, 'shrunk')].flat().join(', and ');
}

export function lostTableText({ dump, database, name, rowsBefore, rowsAfter }: LostTable): string {
  const change =
    rowsAfter === undefined
      ? `vanished with ${counted(rowsBefore, 'row')}`
      : `shrunk from ${countText(rowsBefore)} to ${counted(rowsAfter, 'row')}`;
  return `${name} (${database} in ${serverNameOf(dump)}): ${change}`;
}
