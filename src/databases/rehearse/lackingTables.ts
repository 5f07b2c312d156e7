import type { DumpContents, Table } from '../record';
import type { StartFrom } from './scratchServer';

type LoadedTable = Omit<Table, 'bytes'>;

interface Expected {
  /** What the server had. */
  catalog: DumpContents | undefined;
  /** What its dump has. */
  contents: DumpContents | undefined;
  from: StartFrom;
}

const keyOf = ({ database, name }: LoadedTable) => `${database}\t${name}`;

/** Describes the tables that a started server lacks, or in which it lacks rows. */
export function lackingTables(expected: Expected, loaded: readonly LoadedTable[]): string[] {
  const found = new Map(loaded.map((table) => [keyOf(table), table.rows]));
  return expectedTables(expected).flatMap(({ table, fewestRows }) => {
    const rows = found.get(keyOf(table));
    const name = `${table.name} in ${table.database}`;
    if (rows === undefined) return `${name} (missing)`;
    return rows >= fewestRows ? [] : `${name} (${rows} of ${table.rows} rows)`;
  });
}

/** Lists the unlogged tables that had rows, and have none in a started server. */
export function emptiedTables({ catalog, contents }: Expected, loaded: readonly LoadedTable[]) {
  const withRows = (tables: readonly LoadedTable[] = []) =>
    new Set(tables.filter(({ rows }) => rows > 0).map(keyOf));
  const [before, after] = [withRows((contents ?? catalog)?.tables), withRows(loaded)];
  return (catalog?.tables ?? []).filter(
    (table) => table.isUnlogged && before.has(keyOf(table)) && !after.has(keyOf(table)),
  );
}

function expectedTables({ catalog, contents, from }: Expected) {
  const dumped = new Set(contents?.tables.map(keyOf));
  if (from === 'files') {
    // The files are from another moment than both lists, so a table that only one has may be a passing one.
    const lasting =
      (catalog ?? contents)?.tables.filter((table) => !contents || dumped.has(keyOf(table))) ?? [];
    return lasting.map((table) => ({ table, fewestRows: 0 }));
  }
  // A dump can leave out the rows of a table without an error. The server's count is only an estimate.
  const skipped = catalog?.tables.filter((table) => !dumped.has(keyOf(table))) ?? [];
  return [
    ...(contents?.tables ?? []).map((table) => ({
      table,
      fewestRows: contents?.isEstimate ? 0 : table.rows,
    })),
    ...skipped.map((table) => ({
      table,
      fewestRows: contents?.unlisted ? 0 : Math.min(table.rows, 1),
    })),
  ];
}
