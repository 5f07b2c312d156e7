import { shellScript } from '../../../text/script';
import { TarReader } from '../tar/tarReader';
import type { DatabaseType, DumpScanner } from './databaseType';
import { LOG_TYPE } from './record';
import unpackLog from './scripts/postgres/unpackLog.sh';

function scanner(): DumpScanner {
  const options = { what: 'The log', allowTrailingZeros: true };
  const reader = new TarReader({ entry: () => undefined }, options);
  return {
    push: (chunk) => reader.push(chunk),
    finish: () => (reader.ended ? { databases: [], tables: [] } : undefined),
  };
}

/** The tar that completes the files of PostgreSQL. It can only be loaded. `postgresBackup.ts` makes it. */
export const postgresLog: DatabaseType = {
  id: LOG_TYPE,
  title: 'PostgreSQL',
  processes: [],
  script: shellScript([unpackLog]),
  scanner,
};
