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

/**
 * The paths in a data folder that only work together, by the name in `SERVER_FILES`. A folder ends with a slash. MySQL and
 * MongoDB can have a database in any folder. Settings and certificates match none.
 */
export const SERVER_DATA: ReadonlyMap<string, RegExp> = new Map([
  ['PG_VERSION', /^((base|global|pg_[a-z_]+)\/|(PG_VERSION|backup_label|tablespace_map)$)/],
  [
    'ibdata1',
    /^(ibdata|ib_logfile|undo_?\d|#ib_|#innodb_|aria_log)|^[^/]+(\/|\.\d{6,}|\.index)$|^([^/]+\/)?[^/]+\.(ib[du]|frm|sdi|par|MY[DI]|MA[DI]|CSM|AR[MZ]|TR[GN])$/,
  ],
  ['WiredTiger', /^(WiredTiger|journal\/|storage\.bson$)|^[^/]+\/$|^([^/]+\/){0,2}[^/]+\.wt$/],
  ['appendonlydir', /^appendonlydir\/./],
]);

/** The title of a database that is a file of SQLite. */
export const SQLITE = 'SQLite';

/** The usual endings of a database in one file. They prove nothing about its format. */
const DATABASE_ENDING = /\.(rdb|aof|db3?|sqlite3?)$/;

export function hasDatabaseName(path: string): boolean {
  return SERVER_FILES.has(path.slice(path.lastIndexOf('/') + 1)) || DATABASE_ENDING.test(path);
}
