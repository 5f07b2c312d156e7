import { asError } from '../../../../core/util/catchErrors';
import { databaseErrors } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import { NOT_HELD, type Lines } from '../../../hold';
import { overwrittenBy, type Selection, type StorePiece } from '../../../liveEngine';
import {
  findTable,
  hasOwnRows,
  isTable,
  periodOf,
  readCatalog,
  writableColumns,
  type Catalog,
} from './catalog';
import { isJson, selectChecksums, summedColumns } from './checksums';
import { exactDefinition, withExactLabels } from './exactLabels';
import { CONTENTS, type Column, type Contents, type Rows, type SavedTable } from './format';
import { readPrograms, showCreate } from './programs';
import { selectRows, valueLists } from './rows';
import { resultLines, withoutValues, type Hold } from './session';
import { quoted } from './sql';
import { zonedColumns } from './timeZones';
import type { PreparedLoad } from './work';

const END_OF_ROWS = 'end';

interface Query {
  columns: Column[];
  /** Those with a checksum. */
  summed: Column[];
  /** Undefined if the table only shows the rows of others. */
  source: string | undefined;
  /** Its figures grow while it is read. */
  rows: Rows;
}

/** Returns a WHERE clause for a table, or nothing for all of its rows. */
type RowFilter = (table: string) => string;
const ALL_ROWS: RowFilter = () => '';

/** Reads all rows from one snapshot, which needs no lock. */
export async function extractFrom(
  from: ServerConnection,
  selection: Selection,
  store: StorePiece,
  filter = ALL_ROWS,
) {
  const catalog = await readCatalog(from, selection.database);
  const { queries, read } = await prepareExtract(from, catalog, selection, filter);
  const lines = resultLines(from, ['START TRANSACTION WITH CONSISTENT SNAPSHOT', ...queries]);
  try {
    const tables = await read(lines, store);
    await lines.next();
    return tables;
  } finally {
    await lines.return(undefined);
  }
}

/** Returns the pause for a load's safety backup, if it has one. The definitions are read now, so check `isUnchanged`. */
export async function holdOf(to: ServerConnection, work: PreparedLoad): Promise<Hold[]> {
  const { save, catalog } = work;
  const selection = overwrittenBy(work);
  if (!save || !selection) return [];
  // A failure to read is one of the safety backup.
  const { queries, read } = await prepareExtract(to, catalog, selection).catch(
    async (error: unknown) => {
      await save(() => Promise.reject(asError(error)));
      throw error;
    },
  );
  return [{ queries, save: (lines) => save((store) => read(lines, store)) }];
}

/** Reads the definitions. Returns the queries for the rows, and the function that stores their lines with the rest. */
async function prepareExtract(
  from: ServerConnection,
  catalog: Catalog,
  { database, tables: names }: Selection,
  filter = ALL_ROWS,
) {
  const { collation, foreignKeys, isSame } = catalog;
  if (collation === undefined)
    throw databaseErrors.notFound({ message: `There is no database ${database}.` });
  const all = catalog.tables.filter(({ type }) => type !== 'VIEW');
  const selected = names?.map((name) => findTable(all, name, isSame)) ?? all;
  const listed = catalog.programs.filter(
    ({ table }) => !names || selected.some(({ name }) => name === table),
  );
  const programs = await readPrograms(from, database, listed);
  const shown = await showCreate(
    from,
    database,
    selected.map(({ name }) => ({ kind: 'TABLE', name })),
  );
  const queries: Query[] = [];
  const tables: SavedTable[] = [];
  const source = { server: from, database, catalog };
  for (const [at, listedTable] of selected.entries()) {
    const labelled = await withExactLabels(source, listedTable);
    const printed = shown[at]?.[0]?.slice(`CREATE TABLE ${quoted(labelled.name)} `.length) ?? '';
    const table = { ...labelled, definition: await exactDefinition(source, labelled, printed) };
    const { current, history } = queriesOf(database, table, at, names === undefined, filter);
    queries.push(current, ...(history ? [history] : []));
    tables.push({ ...table, rows: current.rows, history: history?.rows });
  }
  async function read(lines: Lines, store: StorePiece) {
    await storeRows(lines, database, queries, store);
    await store(CONTENTS, [Buffer.from(JSON.stringify(contents))]);
    return tables
      .filter((table) => names ?? isTable(table))
      .map(({ name, rows }) => ({ name, rows: rows.count }));
  }
  const contents: Contents = { version: 1, collation, tables, foreignKeys, programs };
  const statements = queries.flatMap(({ columns, summed, source }) => [
    ...(source === undefined ? [] : [selectRows(columns, source)]),
    `SELECT '${END_OF_ROWS}'`,
    source === undefined ? 'SELECT 0' : selectChecksums(summed, source),
  ]);
  return { queries: statements, read };
}

/** A single table has its generated values too, because keys may use them. So has one that needs them to find its zones. */
function queriesOf(
  database: string,
  table: Omit<SavedTable, 'rows'>,
  at: number,
  isOfDatabase: boolean,
  filter: RowFilter,
): { current: Query; history?: Query } {
  const queryOf = (kind: string, columns: Column[], clause = filter(table.name)): Query => ({
    columns,
    summed: summedColumns(kind === 'rows' ? table.columns : []),
    source: hasOwnRows(table) ? `${quoted(database, table.name)} ${clause}` : undefined,
    rows: {
      piece: `${kind}-${at}`,
      columns: columns.map(({ name }) => name),
      count: 0,
      lines: 0,
      longestLine: 0,
      checksums: {},
      typedJson: [],
    },
  });
  const { start, end } = periodOf(table.columns);
  const writable = writableColumns(table);
  const columns =
    isOfDatabase && zonedColumns(table).length === 0
      ? writable
      : table.columns.filter((column) => column !== start && column !== end);
  // No server can load a history that has the IDs of transactions instead of times.
  if (table.type !== 'SYSTEM VERSIONED' || !start.type.startsWith('timestamp'))
    return { current: queryOf('rows', columns) };
  const ended = `FOR SYSTEM_TIME ALL WHERE ${quoted(end.name)} NOT IN ('2038-01-19 03:14:07.999999', '2106-02-07 06:28:15.999999')`;
  return {
    current: queryOf('rows', [...columns, start]),
    // Only some rows can be added to an existing table, but not their history.
    ...(filter(table.name) === '' && {
      history: queryOf('history', [...writable, start, end], ended),
    }),
  };
}

async function storeRows(
  lines: Lines,
  database: string,
  queries: readonly Query[],
  store: StorePiece,
): Promise<void> {
  async function nextLine() {
    const { value: line } = await lines.next();
    if (line?.startsWith('ERROR'))
      throw databaseErrors.failed({ message: `The server reports: ${withoutValues(line)}` });
    if (line === undefined || line === NOT_HELD)
      throw databaseErrors.failed({ message: `The rows of ${database} have ended early.` });
    return line;
  }
  async function* nextResult(rows: Rows) {
    for (let line = await nextLine(); line !== END_OF_ROWS; line = await nextLine()) {
      rows.count++;
      yield line;
    }
  }
  async function* pieceOf({ columns, rows }: Query) {
    for await (const list of valueLists(nextResult(rows), columns)) {
      rows.lines++;
      rows.longestLine = Math.max(rows.longestLine, list.length);
      yield Buffer.from(`${list}\n`, 'latin1');
    }
  }
  for (const query of queries) {
    await store(query.rows.piece, pieceOf(query));
    const figures = (await nextLine()).split('\t').slice(1);
    const names = query.summed.map(({ name }) => name);
    const sums = figures.slice(0, names.length);
    const changed = figures.slice(names.length).map(Number);
    query.rows.checksums = Object.fromEntries(sums.map((sum, at) => [names[at] ?? '', sum]));
    query.rows.typedJson = query.summed
      .filter(isJson)
      .flatMap(({ name }, at) => (changed[at] ? name : []));
  }
}
