import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { shellScript, withoutComments } from '../../../text/script';
import { TarReader } from '../../../archives/tar/tarReader';
import type { DatabaseType, DumpScanner } from '../../databaseType';
import { SQLITE, SQLITE_HEADER } from '../../files/noticedDatabases';
import { rowsOf } from '../../scripts';
import runSql from './runSql.py';
import functions from './sqlite.sh';

/** The dump is a tar of the copies, and of this list of their tables. */
const TABLES = '.tables';
const MAX_LIST_BYTES = 16 << 20;
/** Other names would need quoting for the shell, for SQLite and for patterns. */
const PLAIN_NAME = /^[A-Za-z0-9][\w.-]*$/;

const script = shellScript([functions], {
  header: SQLITE_HEADER,
  table_list: TABLES,
  run_sql_py: withoutComments(runSql, '#'),
});

function scanner(): DumpScanner {
  const sizes = new Map<string, number>();
  const list: Buffer[] = [];
  const hash = createHash('sha256');
  let isList = false;
  let isDamaged = false;
  const reader = new TarReader(
    {
      entry({ path, size }) {
        isList = path === TABLES && size <= MAX_LIST_BYTES;
        if (path !== TABLES) sizes.set(path, size);
      },
      data(bytes, start, end) {
        hash.update(bytes.subarray(start, end));
        if (isList) list.push(Buffer.from(bytes.subarray(start, end)));
      },
    },
    { what: 'The dump', allowTrailingZeros: true },
  );
  return {
    digest: () => hash.digest('base64'),
    push(chunk) {
      try {
        if (!isDamaged) reader.push(chunk);
      } catch {
        isDamaged = true;
      }
    },
    finish() {
      if (isDamaged || !reader.ended || sizes.size === 0) return undefined;
      const counts = rowsOf(Buffer.concat(list).toString()).map(
        ([database = '', name = '', rows]) => ({ database, name, rows: Number(rows) || 0 }),
      );
      const totals = new Map<string, number>();
      for (const { database, rows } of counts)
        totals.set(database, (totals.get(database) ?? 0) + rows);
      // Few builds of SQLite report the size of a table, so the file's size is divided by rows.
      const tables = counts.map((one) => {
        const share = one.rows && one.rows / (totals.get(one.database) ?? 1);
        return { ...one, bytes: Math.round((sizes.get(one.database) ?? 0) * share) };
      });
      return { databases: [...sizes.keys()], tables };
    },
  };
}

/** The files that the programs of a container have open in one folder. */
export const sqlite: DatabaseType = {
  id: 'sqlite',
  title: SQLITE,
  processes: [],
  script,
  scanner,
  dumpsOwnFiles: true,
  findByFiles: {
    script(folders) {
      const search = { folders: folders.map((folder) => posix.join(folder, '/')).join('\n') };
      return [script, shellScript(['find_files'], search)].join('\n');
    },
    locate(open) {
      const files = open
        .map(([pid = '', path = '']) => ({ pid: Number(pid), ...posix.parse(path) }))
        .filter(({ base }) => PLAIN_NAME.test(base));
      const [first] = files;
      if (first === undefined) return undefined;
      const names = new Set(files.filter(({ dir }) => dir === first.dir).map(({ base }) => base));
      return { pid: first.pid, data: first.dir, setting_names: [...names].join('\n') };
    },
  },
};
