/**
 * Each server has one of these names at the top of its data folder. Redis's `dump.rdb` is not among them: it is
 * replaced in one step, so any copy is what Redis itself would have after a crash.
 */
export const SERVER_FILES: ReadonlyMap<string, string> = new Map([
  ['PG_VERSION', 'PostgreSQL'],
  ['ibdata1', 'MySQL or MariaDB'],
  ['WiredTiger', 'MongoDB'],
  ['appendonlydir', 'Redis or Valkey'],
  ['appendonly.aof', 'Redis or Valkey'],
]);

/** The title of a database that is a file of SQLite. */
export const SQLITE = 'SQLite';

/** The usual endings of a database in one file. They prove nothing about its format. */
const DATABASE_ENDING = /\.(rdb|aof|db3?|sqlite3?)$/;

export function hasDatabaseName(path: string): boolean {
  return SERVER_FILES.has(path.slice(path.lastIndexOf('/') + 1)) || DATABASE_ENDING.test(path);
}
