/** The running server prints the keys that it has, and the temporary one follows the foreign keys from those that it lacks. */
import * as z from 'zod';
import type { FindRelated } from '../../../liveEngine';
import { SAME_ZONE } from './checksums';
import { Client, given, identifier, literal, type Part } from './client';
import evaluate from './evaluate.sql';
import findRelatedSql from './findRelated.sql';
import { describe, type DescribedTable, storeTables } from './savedTables';

const ONLY_LOST = 'WHERE (tableoid, ctid) IN (SELECT relation, place FROM pg_temp.lost)';

const isReferredTo = ({ foreignKeys, tree }: DescribedTable) =>
  foreignKeys.some(({ parent }) => tree.includes(parent));

/** A dropped table has deleted no rows elsewhere. The row without a key says that the table exists. */
function printKeys(root: { number: number; relation: string; source: string; key: string }) {
  const query = `SELECT ${root.number}, NULL UNION ALL SELECT ${root.number}, ${root.key} FROM ${root.source} t`;
  return String.raw`SELECT ${literal(`COPY (${query}) TO stdout`)} WHERE to_regclass(${literal(root.relation)}) IS NOT NULL \gexec`;
}

export const findRelated: FindRelated = async (from, selection, present) => {
  const client = new Client(from, selection.database);
  const selected = await describe(client, selection.tables);
  const roots = selected.filter(isReferredTo).flatMap(({ relation, source, key }, number) => {
    const values = key?.map((name) => `t.${identifier(name)}`).join(', ');
    return values ? { number, relation, source, key: `ROW(${values})::text` } : [];
  });
  if (roots.length === 0) return undefined;
  const target = new Client(present.connection, present.database);
  const readKeys = await present.keep(target.run([SAME_ZONE, ...roots.map(printKeys)]));
  const prepare = (): Part[] => [
    SAME_ZONE,
    given({ roots }),
    evaluate,
    'CREATE TEMP TABLE present_keys (number int, key text);',
    'COPY pg_temp.present_keys FROM stdin;',
    readKeys(),
    '\\.',
    findRelatedSql,
  ];
  const whole = selected.flatMap(({ tree }) => tree).map(literal);
  const listing = `SELECT to_jsonb(ARRAY(SELECT DISTINCT name FROM pg_temp.lost
    WHERE name IS NOT NULL AND relation::regclass::text NOT IN (${whole.join(', ')}) ORDER BY 1));`;
  const tables = await client.ask(z.array(z.string()), [...prepare(), listing]);
  if (tables.length === 0) return undefined;
  const related = await describe(client, tables);
  const clauseOf = ({ name }: DescribedTable) => (tables.includes(name) ? ONLY_LOST : '');
  return {
    tables,
    read: (store) => storeTables(client, [...selected, ...related], store, { prepare, clauseOf }),
  };
};
