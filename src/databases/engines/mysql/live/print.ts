import { databaseErrors } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import type { LiveEngine } from '../../../liveEngine';
import { findTable, readCatalog, writableColumns } from './catalog';
import type { Column, Table } from './format';
import { exactValue, fieldsOf, hasLabels, isBinary, selectRows, valueLists } from './rows';
import { resultLines, SETTINGS } from './session';
import { quoted, quotedList, unescaped } from './sql';

const DUMP =
  'dumper --skip-routines --skip-events --skip-add-drop-table --skip-add-locks $options -- "$database" "$table"';

export const print: LiveEngine['print'] = async function* (from, { database, name }, format) {
  if (format === 'json')
    throw databaseErrors.failed({
      message: "A table can't be saved as JSON.",
      next: 'Choose SQL or CSV.',
    });
  const { tables, isSame } = await readCatalog(from, database);
  const printer = format === 'sql' ? printSql : printCsv;
  yield* printer(from, database, findTable(tables, name, isSame));
};

async function* printSql(from: ServerConnection, database: string, table: Table) {
  const dump = (options = '') => from.run(DUMP, { database, table: table.name, options });
  const columns = writableColumns(table);
  if (!columns.some(({ type }) => type.startsWith('float'))) {
    yield* dump();
    return;
  }
  // The dump program would round those values.
  yield* dump('--no-data --skip-triggers');
  yield Buffer.from(`${SETTINGS};\nSET foreign_key_checks = 0;\n`);
  const lines = resultLines(from, [selectRows(columns, quoted(database, table.name))]);
  for await (const list of valueLists(lines, columns)) {
    yield Buffer.from(
      `INSERT INTO ${quoted(table.name)} (${quotedList(columns.map(({ name }) => name))}) VALUES `,
    );
    yield Buffer.from(`${list};\n`, 'latin1');
  }
  yield Buffer.from('SET foreign_key_checks = 1;\n');
  yield* dump('--no-data --no-create-info');
}

/** As in PostgreSQL's CSV, NULL is an empty field without quotes. */
async function* printCsv(from: ServerConnection, database: string, { name, columns }: Table) {
  const csvField = (value: string) =>
    /^$|[",\r\n]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;
  const hexField = (value: string) => `0x${Buffer.from(value, 'latin1').toString('hex')}`;
  const valueOf = (column: Column) =>
    hasLabels(column) ? quoted(column.name) : exactValue(column);
  const writers = columns.map((column) => (isBinary(column) ? hexField : csvField));
  yield Buffer.from(`${columns.map((column) => csvField(column.name)).join(',')}\n`);
  const queries = ['SET NAMES utf8mb4', selectRows(columns, quoted(database, name), valueOf)];
  for await (const line of resultLines(from, queries)) {
    const fields = fieldsOf(line).map((field, at) =>
      field === undefined ? '' : writers[at]?.(unescaped(field)),
    );
    yield Buffer.from(`${fields.join(',')}\n`, 'latin1');
  }
}
