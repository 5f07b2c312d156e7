/**
 * Reads tables. Their extract has three pieces: `tables` describes them in JSON, `rows` has a COPY into a temporary table
 * for each, and `definitions` is an archive of pg_dump without rows.
 */
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { databaseErrors } from '../../../errors';
import type { Extract, StorePiece, TableFormat } from '../../../liveEngine';
import { lineScanner } from '../../lines';
import { checksumsExpression, SAME_ZONE } from './checksums';
import { type Client, identifier, literal, type Part, variable } from './client';
import describeTables from './describeTables.sql';

/** `name` is as in `Table`, and `relation` as in SQL. */
const relative = z.object({ name: z.string(), relation: z.string() });

/** Only the SQL files read the other fields. */
const describedTable = z.looseObject({
  ...relative.shape,
  schema: z.string(),
  owner: z.string(),
  /** For a FROM clause. */
  source: z.string(),
  encoding: z.string(),
  isHypertable: z.boolean(),
  columns: z.array(z.object({ name: z.string(), type: z.string() })),
  key: z.array(z.string()).nullable(),
  foreignKeys: z.array(z.looseObject({ parent: z.string() })),
  /** The table and its partitions. */
  tree: z.array(z.string()),
  parents: z.array(relative),
  children: z.array(relative),
  roles: z.array(z.looseObject({ name: z.string() })),
  objects: z.array(
    z.looseObject({
      /** The OIDs of its catalog and its row, as pg_restore lists them. */
      id: z.string(),
      tie: z.enum(['own', 'needed', 'dependent']),
      /** Null for an internal part of another object. */
      title: z.string().nullable(),
      relation: z.string().nullable(),
      statement: z.string().nullish(),
    }),
  ),
});
const savedTable = describedTable.extend({
  rows: z.number(),
  stage: z.string(),
  /** For each column. An earlier release has stored none. */
  checksums: z.array(z.string()).optional(),
});
export type DescribedTable = z.infer<typeof describedTable>;
export type SavedTable = z.infer<typeof savedTable>;

export async function savedTablesOf(extract: Extract): Promise<SavedTable[]> {
  return z.array(savedTable).parse(await json(extract.read('tables').chunks));
}

export async function describe(client: Client, names: readonly string[]) {
  const script = [variable('names', JSON.stringify(names)), describeTables];
  const found = (await client.askIfExists(z.array(describedTable), script)) ?? [];
  return names.map((name) => {
    const [table, namesake] = found.filter((candidate) => candidate.name === name);
    const next = 'Restore its whole database instead.';
    if (table === undefined)
      throw databaseErrors.notFound({ message: `${client.database} has no table ${name}.` });
    if (namesake !== undefined)
      throw databaseErrors.failed({ message: `Two tables have the name ${name}.`, next });
    if (table.isHypertable)
      throw databaseErrors.failed({ message: `TimescaleDB manages the rows of ${name}.`, next });
    return table;
  });
}

const tableOptions = (relations: readonly string[]) => relations.map((name) => `--table=${name}`);

/** Chooses some rows of the tables. */
interface RowFilter {
  /** Statements that come first in the session. */
  prepare(): Part[];
  /** Returns a WHERE clause, or nothing for all rows. */
  clauseOf(table: DescribedTable): string;
}
const ALL_ROWS: RowFilter = { prepare: () => [], clauseOf: () => '' };

/** To psql, it is a comment. */
const CHECKSUM_LINE = '-- checksum ';

function printChecksums(table: SavedTable, clause: string): string {
  const sums = `SELECT ${checksumsExpression(table)} FROM ${table.source} ${clause}`;
  return `SELECT '${CHECKSUM_LINE}' || unnest((${sums} LIMIT 1));`;
}

function printRows({ stage, source, columns, encoding }: SavedTable, clause: string): string[] {
  const names = columns.map(({ name }) => identifier(name)).join(', ');
  const options = `(ENCODING ${literal(encoding)})`;
  return [
    `SELECT ${literal(`COPY ${stage} FROM stdin ${options};`)};`,
    `COPY (SELECT ${names} FROM ${source} ${clause}) TO stdout ${options};`,
    "SELECT '\\.';",
  ];
}

/** Reads all rows from one snapshot, and sets `rows` and `checksums` of each table. */
async function* readRows(client: Client, tables: readonly SavedTable[], filter: RowFilter) {
  const unread = [...tables];
  const checksums: string[] = [];
  let lines = 0;
  const scanner = lineScanner((bytes, start, end, length) => {
    if (unread.length === 0)
      checksums.push(bytes.toString('latin1', start + CHECKSUM_LINE.length, end));
    lines++;
    if (length !== 3 || bytes.toString('latin1', start, start + 2) !== '\\.') return;
    const table = unread.shift();
    if (table) table.rows = lines - 2;
    lines = 0;
  });
  const output = client.run([
    SAME_ZONE,
    ...filter.prepare(),
    'BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY;',
    `LOCK ${tables.map(({ source }) => source).join(', ')} IN ACCESS SHARE MODE;`,
    ...tables.flatMap((table) => printRows(table, filter.clauseOf(table))),
    ...tables.map((table) => printChecksums(table, filter.clauseOf(table))),
  ]);
  for await (const chunk of output) {
    scanner.push(chunk);
    yield chunk;
  }
  if (unread.length > 0)
    throw databaseErrors.failed({ message: 'PostgreSQL did not print all rows.' });
  for (const table of tables) table.checksums = checksums.splice(0, table.columns.length);
}

export async function extractTables(client: Client, names: readonly string[], store: StorePiece) {
  return storeTables(client, await describe(client, names), store);
}

export async function storeTables(
  client: Client,
  described: readonly DescribedTable[],
  store: StorePiece,
  filter = ALL_ROWS,
) {
  const tables = described.map((table, index) => ({
    ...table,
    rows: 0,
    stage: `pg_temp.saved_${index}`,
  }));
  const objects = tables.flatMap((table) => table.objects);
  const relations = objects.flatMap(({ relation }) => relation ?? []);
  await store('rows', readRows(client, tables, filter));
  await store('definitions', client.call('dump_definitions', tableOptions(relations)));
  await store('tables', [Buffer.from(JSON.stringify(tables))]);
  return tables.map(({ name, rows }) => ({ name, rows }));
}

export async function* printTable(client: Client, name: string, format: TableFormat) {
  for (const { source, tree } of await describe(client, [name])) {
    if (format === 'sql') yield* client.call('dump_tables', tableOptions(tree));
    else if (format === 'csv')
      yield* client.run([`COPY (TABLE ${source}) TO stdout (FORMAT csv, HEADER);`]);
    else yield* client.run(['\\set FETCH_COUNT 1000', `SELECT to_jsonb(t.*) FROM ${source} t;`]);
  }
}
