import { ensureDebianPackage } from '../debian';
import { noLog } from '../log';

/** Returns the path of SQLite's shell, and installs it if necessary. */
export function ensureSqlite(): Promise<string> {
  return ensureDebianPackage('sqlite3', 'sqlite3', noLog);
}
