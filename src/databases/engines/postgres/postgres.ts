import { crc32 } from 'node:zlib';
import { shellScript, withoutComments } from '../../../text/script';
import type { DatabaseType, DumpScanner } from '../../databaseType';
import { lineScanner } from '../lines';
import type { Table } from '../../record';
import backup from './backup.sh';
import catalog from './catalog.sql';
import countRows from './countRows.sql';
import describe from './describe.sql';
import describeTimeline from './describeTimeline.sql';
import extensionVersions from './extensionVersions.sql';
import nameUser from './nameUser.sh';
import functions from './postgres.sh';
import prepareCopy from './prepareCopy.sql';
import trustsPublic from './trustsPublic.sql';
import { withTextDigest } from '../textDigest';

export const DATABASE_LINE = '-- cluster-backup database: ';
const LAST_LINE = '-- cluster-backup: the dump is complete';

const script = shellScript([nameUser, functions], {
  database_line: DATABASE_LINE,
  last_line: LAST_LINE,
  describe_sql: withoutComments(describe, '--'),
  trusts_public_sql: withoutComments(trustsPublic, '--'),
  extension_versions_sql: withoutComments(extensionVersions, '--'),
  count_rows_sql: withoutComments(countRows, '--'),
  prepare_copy_sql: withoutComments(prepareCopy, '--'),
});

/** The comment that pg_dump writes before a table's rows (`_printTocEntry` in pg_backup_archiver.c). */
const TABLE_LINE = /^-- Data for Name: (.*); Type: TABLE DATA; Schema: (.*); Owner: /s;
const DASH = 0x2d;
const BACKSLASH = 0x5c;

function scanner(): DumpScanner {
  const databases: string[] = [];
  const tables: Table[] = [];
  /** The table that was announced, and whether its rows are being read. */
  let table: Table | undefined;
  let isInRows = false;
  let isComplete = false;
  let isPartial = false;
  const checksums = new Map<Table, number>();
  let chunk: Buffer = Buffer.alloc(0);
  /** Where the last line has ended and the rows have begun, counted from the start of the chunk. */
  let [lineEnd, rowsStart] = [0, 0];
  const sumRows = (of: Table, end: number) =>
    checksums.set(of, crc32(chunk.subarray(Math.max(0, rowsStart), end), checksums.get(of)));
  const lines = lineScanner((bytes, start, end, length) => {
    lineEnd += length;
    if (isInRows && table !== undefined) {
      if (length === 3 && bytes[start] === BACKSLASH && bytes[start + 1] === 0x2e) {
        sumRows(table, lineEnd);
        tables.push(table);
        table = undefined;
        isInRows = false;
        return;
      }
      table.rows++;
      table.bytes += length;
      return;
    }
    isComplete = false;
    rowsStart = lineEnd;
    // A name can have line feeds, and a long list of columns is not passed on to its end.
    if (table !== undefined)
      isInRows =
        length > end - start + 1 || bytes.toString('latin1', start, end).includes(' FROM stdin');
    if (bytes[start] !== DASH) return;
    const line = bytes.toString('utf8', start, end).replaceAll('\t', ' ');
    isComplete = line === LAST_LINE;
    isPartial ||= line.includes('; Type: MATERIALIZED VIEW DATA; ');
    if (line.startsWith(DATABASE_LINE)) databases.push(line.slice(DATABASE_LINE.length));
    const [, name, schema] = TABLE_LINE.exec(line) ?? [];
    if (name === undefined) return;
    table = { database: databases.at(-1) ?? '', name: `${schema}.${name}`, rows: 0, bytes: 0 };
  });
  return {
    checksums,
    push(next) {
      lines.push((chunk = next));
      if (isInRows && table !== undefined && rowsStart < chunk.length) sumRows(table, chunk.length);
      lineEnd -= chunk.length;
      rowsStart -= chunk.length;
    },
    finish: () =>
      isComplete && lines.isAtLineStart
        ? {
            databases: databases.filter((name) => name !== 'template1'),
            tables,
            ...(isPartial && { isPartial }),
          }
        : undefined,
  };
}

export const postgres: DatabaseType = {
  id: 'postgres',
  title: 'PostgreSQL',
  processes: ['postgres', 'postmaster'],
  dataFile: 'postmaster.pid',
  script,
  backupScript: shellScript([backup], {
    catalog_sql: withoutComments(catalog, '--'),
    timeline_sql: withoutComments(describeTimeline, '--'),
  }),
  scanner: () => withTextDigest(scanner()),
};
