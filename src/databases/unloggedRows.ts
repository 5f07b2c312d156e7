/* PostgreSQL empties its unlogged tables when it starts on the files of a running server. So their rows go with its log. */
import type { Selection } from './liveEngine';
import type { Server, StoredDatabase, Table } from './record';

/** Where the log's tar has them. See `fillUnlogged.sh`. */
export const UNLOGGED_FOLDER = 'cluster-backup.unlogged';
/** The setting of a log that has them. */
export const UNLOGGED_SETTING = 'unlogged_rows';
/** A restore needs four times the space of these rows for a while. Of larger tables, only the dump has them. */
const MAX_BYTES = 1e9;

type Listed = Pick<Table, 'database' | 'name' | 'rows' | 'isUnlogged'>;

export function wantsUnloggedRows({ catalog }: StoredDatabase): boolean {
  const unlogged = catalog?.tables.filter(({ isUnlogged }) => isUnlogged) ?? [];
  return unlogged.length > 0 && unlogged.reduce((sum, { bytes }) => sum + bytes, 0) <= MAX_BYTES;
}

export function hasUnloggedRows({ database }: { database: Pick<Server, 'settings'> }): boolean {
  return UNLOGGED_SETTING in database.settings;
}

export const losesRows = ({ isUnlogged, rows }: Listed): boolean => isUnlogged === true && rows > 0;

/** Returns the tables that these selections may contain. */
export function selectedTables<T extends Listed>(
  listed: readonly T[],
  selections: readonly Selection[],
): T[] {
  return selections.flatMap(({ database, tables }) => {
    const own = listed.filter((table) => table.database === database);
    const named = own.filter(({ name }) => tables?.includes(name));
    // A name that is not listed may stand for any partitions.
    return named.length === tables?.length ? named : own;
  });
}

export const tableText = ({ database, name }: Listed): string => `${name} of ${database}`;

export const KEEP_UNLOGGED_ROWS =
  'To protect such rows, let backups make a dump, or run ALTER TABLE with SET LOGGED.';
