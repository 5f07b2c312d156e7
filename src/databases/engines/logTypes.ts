import { shellScript, withoutComments } from '../../text/script';
import { TarReader } from '../../archives/tar/tarReader';
import type { DatabaseType, DumpScanner } from '../databaseType';
import { LOG_TYPES } from '../record';
import runMariadbBackup from './mysql/runMariadbBackup.sh';
import unpackCopy from './mysql/unpackCopy.sh';
import unpackFiles from '../scripts/unpackFiles.sh';
import fillUnlogged from './postgres/fillUnlogged.sh';
import fillSql from './postgres/fillUnlogged.sql';
import nameUser from './postgres/nameUser.sh';
import newTimeline from './postgres/newTimeline.sh';
import unpackLog from './postgres/unpackLog.sh';

function scanner(): DumpScanner {
  const options = { what: 'The log', allowTrailingZeros: true };
  const reader = new TarReader({ entry: () => undefined }, options);
  return {
    push: (chunk) => reader.push(chunk),
    finish: () => (reader.ended ? { databases: [], tables: [] } : undefined),
  };
}

/** The tar that completes the files of PostgreSQL. It can only be loaded. `postgresBackup.ts` or pg_basebackup makes it. */
export const postgresLog: DatabaseType = {
  id: LOG_TYPES.postgres,
  title: 'PostgreSQL',
  processes: [],
  script: shellScript([unpackFiles, nameUser, newTimeline, unpackLog, fillUnlogged], {
    fill_sql: withoutComments(fillSql, '--'),
  }),
  scanner,
};

/** The stream of mariadb-backup, with the files and the log. It has no end mark, so the program's exit code counts. */
export const mariadbCopy: DatabaseType = {
  id: LOG_TYPES.mariadb,
  title: 'MariaDB',
  processes: [],
  script: shellScript([unpackFiles, runMariadbBackup, unpackCopy]),
  scanner: () => ({ push: () => undefined, finish: () => ({ databases: [], tables: [] }) }),
};
