/* The server prints definitions in utf8mb3, so an emoji in a label or a default becomes "?". A row shows the true text. */
import type { ServerConnection } from '../../../serverConnection';
import type { Catalog } from './catalog';
import type { Column, Table } from './format';
import { hasLabels } from './rows';
import { runSession, step } from './session';
import { literal, quoted, STAGE } from './sql';

const TEXT = String.raw`'(?:[^'\\]|''|\\.)*'`;
const LABELS = new RegExp(String.raw`^(enum|set)\((?:${TEXT},?)*\)`);
const DEFAULT = new RegExp(`^((?:[^']|${TEXT})*? DEFAULT )(${TEXT})`);
const PROBE = `${STAGE}_probe`;

interface Source {
  server: ServerConnection;
  database: string;
  catalog: Pick<Catalog, 'isSuperuser'>;
}

/** Returns what a column prints for each of these values, as literals. */
async function printedValues(source: Source, table: Table, column: Column, values: string[]) {
  const name = quoted(column.name);
  const statements = [
    // A replica must not get these statements.
    ...(source.catalog.isSuperuser ? ['SET sql_log_bin = OFF'] : []),
    `USE ${quoted(source.database)}`,
    `CREATE TEMPORARY TABLE ${PROBE} (${PROBE} INT PRIMARY KEY) SELECT 0 AS ${PROBE}, ${name} FROM ${quoted(table.name)} LIMIT 0`,
    `INSERT INTO ${PROBE} (${PROBE}, ${name}) VALUES ${values.map((value, at) => `(${at}, ${value})`).join(', ')}`,
    `SELECT 'value', HEX(CONVERT(${name} USING utf8mb4)) FROM ${PROBE} ORDER BY ${PROBE}`,
  ];
  const said = await runSession(source.server, { steps: [step(...statements)] });
  return said.all('value').map((hex) => literal(Buffer.from(hex, 'hex').toString()));
}

async function exactTypeOf(source: Source, table: Table, column: Column) {
  if (!hasLabels(column) || !column.type.includes('?')) return undefined;
  const isSet = column.type.startsWith('set');
  const printed = column.type.match(new RegExp(TEXT, 'g')) ?? [];
  const numbers = printed.map((_, at) => (isSet ? `1 << ${at}` : String(at + 1)));
  const labels = await printedValues(source, table, column, numbers);
  return `${isSet ? 'set' : 'enum'}(${labels.join(',')})`;
}

/** Returns the table with `exactType` in each column that needs it. */
export async function withExactLabels(source: Source, table: Table): Promise<Table> {
  const columns: Column[] = [];
  for (const column of table.columns) {
    const exactType = await exactTypeOf(source, table, column);
    columns.push(exactType === undefined ? column : { ...column, exactType });
  }
  return { ...table, columns };
}

/** Returns what follows a column's name in the output of SHOW CREATE TABLE. */
export function clauseOf(definition: string, { name }: Column): string {
  const start = `  ${quoted(name)} `;
  const line = definition.split('\n').find((candidate) => candidate.startsWith(start));
  return line?.slice(start.length) ?? '';
}

/** Puts the true labels and defaults into a definition. @param table from `withExactLabels` */
export async function exactDefinition(source: Source, table: Table, printed: string) {
  let definition = printed;
  for (const column of table.columns) {
    const clause = clauseOf(printed, column);
    let exact = clause.replace(LABELS, (labels) => column.exactType ?? labels);
    if (DEFAULT.exec(exact)?.[2]?.includes('?') && column.collation !== '') {
      const [value = ''] = await printedValues(source, table, column, ['DEFAULT']);
      exact = exact.replace(DEFAULT, (_, before: string) => before + value);
    }
    const start = `\n  ${quoted(column.name)} `;
    definition = definition.replace(start + clause, () => start + exact);
  }
  return definition;
}
