/* RENAME and DROP keep new sessions out of a database while they wait for the present ones, which are ended only then. */
import { type Client, literal } from './client';
import holdDatabase from './holdDatabase.sql';

/** @param more clauses for the sessions `a` */
function endSessions(database: string, more = ''): string {
  return `SELECT pg_terminate_backend(a.pid) FROM pg_stat_activity a WHERE datname = ${literal(database)}
    AND EXISTS (SELECT FROM pg_locks WHERE classid = 'pg_database'::regclass AND objid = ${oidOf(database)}
      AND mode = 'AccessExclusiveLock' AND granted) ${more}`;
}

const oidOf = (database: string) =>
  `(SELECT oid FROM pg_database WHERE datname = ${literal(database)})`;

/** psql sends them as one transaction. */
const together = (statements: readonly string[]) => statements.join(' \\; ');

export function runAlone(admin: Client, database: string, statements: readonly string[]) {
  return admin.call('run_assisted', [
    together(statements),
    endSessions(database),
    admin.lockTimeout,
  ]);
}

/** Like `runAlone`, but holds the writers first, and waits for `save`. The session that holds them is ended last. */
export function runAloneWhenSaved(
  admin: Client,
  target: Client,
  save: () => Promise<unknown>,
  statements: readonly string[],
) {
  const holder = `(SELECT pid FROM pg_locks WHERE database = ${oidOf(target.database)}
    AND relation = 'pg_class'::regclass AND mode = 'ShareLock' AND granted)`;
  const check = `BEGIN IF NOT EXISTS ${holder} THEN RAISE 'The writers were released too early'; END IF; END`;
  return target.assistWhenSaved([holdDatabase], save, admin, [
    together([`DO ${literal(check)}`, ...statements]),
    endSessions(target.database, `AND EXISTS ${holder} ORDER BY a.pid IN ${holder}`),
    admin.lockTimeout,
  ]);
}
