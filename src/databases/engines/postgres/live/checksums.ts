/** The server adds up a hash of each value, for each column. So the order of the rows does not matter. */
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { type Client, identifier, literal } from './client';
import listColumns from './listColumns.sql';

const listedTable = z.object({
  relation: z.string(),
  encoding: z.string(),
  columns: z.array(z.object({ name: z.string() })),
});
export const summedTable = listedTable.extend({ checksums: z.array(z.string()) });
type ListedTable = z.infer<typeof listedTable>;
export type SummedTable = z.infer<typeof summedTable>;

/** Times are printed in the zone of the session. Only GMT needs no file of time zones. */
export const SAME_ZONE = "SET TimeZone = 'GMT';";

/** Returns an array with a sum for each column. A value counts as COPY prints it, in the encoding of the backup. */
export function checksumsExpression({ columns, encoding }: Omit<ListedTable, 'relation'>): string {
  const sums = columns.map(({ name }) => {
    const hash = `sha256(convert_to(format('%L', ${identifier(name)}), ${literal(encoding)}))`;
    return `coalesce(sum(('x' || encode(substr(${hash}, 1, 7), 'hex'))::bit(56)::bigint), 0)`;
  });
  return `ARRAY[${sums.join(', ')}]::text[]`;
}

async function sumUp(client: Client, tables: readonly ListedTable[]): Promise<SummedTable[]> {
  const queries = tables.map(
    (table) => `SELECT to_jsonb(${checksumsExpression(table)}) FROM ONLY ${table.relation};`,
  );
  const lines = (await text(client.run([SAME_ZONE, ...queries]))).split('\n');
  return tables.map((table, at) =>
    summedTable.parse({ ...table, checksums: JSON.parse(lines[at] || '[]') as unknown }),
  );
}

/** Nobody may write to the database meanwhile. */
export async function databaseChecksums(client: Client): Promise<SummedTable[]> {
  const tables = await client.ask(z.array(listedTable), [listColumns]);
  const withColumns = tables.filter(({ columns }) => columns.length > 0);
  return sumUp(client, withColumns);
}

/** Returns the columns that have other values than the saved ones, as `TABLE.COLUMN`. */
export async function differingColumns(client: Client, saved: readonly SummedTable[]) {
  const loaded = await sumUp(client, saved);
  return saved.flatMap(({ relation, columns, checksums }, at) =>
    columns
      .filter((_, place) => checksums[place] !== loaded[at]?.checksums[place])
      .map(({ name }) => `${relation}.${name}`),
  );
}
