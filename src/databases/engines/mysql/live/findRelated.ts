/* The running server prints the keys that it has, and the temporary one follows the foreign keys from those that it lacks. */
import type { FindRelated, PresentDatabase } from '../../../liveEngine';
import type { ServerConnection } from '../../../serverConnection';
import { findTable, keyOf, readCatalog, type Catalog } from './catalog';
import { extractFrom } from './extract';
import type { ForeignKey, Table } from './format';
import { resultLines, runSession, step, type Steps } from './session';
import { quoted, quotedList, STAGE } from './sql';
import { insertRows, valueLists } from './rows';

const DIGEST = `${STAGE}_digest`;
/** It is in the temporary server, and has a table with the lost rows of each parent. */
const SCRATCH = `${STAGE}_related`;

function digestOf(columns: readonly string[], alias: string): string {
  const values = columns.map((name) => `IFNULL(HEX(CONCAT(${alias}.${quoted(name)})), '-')`);
  return `LEFT(SHA2(CONCAT_WS(',', ${values.join(', ')}), 256), 32)`;
}

const keyColumns = (table: Table) => keyOf(table)?.parts.map(({ column }) => column) ?? [];
const valuesOf = (columns: readonly string[], alias: string) =>
  columns.map((name) => `${alias}.${quoted(name)}`).join(', ');

/** The foreign keys that a deletion from some tables can reach. */
class Ties {
  readonly keys: ForeignKey[] = [];
  readonly parents: string[];

  constructor(catalog: Catalog, database: string, roots: readonly Table[]) {
    const inside = catalog.foreignKeys.filter(
      ({ child, parent }) => child.database === database && parent.database === database,
    );
    const hasKey = (name: string) =>
      catalog.tables.some((table) => table.name === name && keyOf(table));
    const reached = new Set(roots.map(({ name }) => name));
    for (const name of reached) {
      const own = inside.filter(
        ({ child, parent, setsNull }) =>
          parent.table === name && (!setsNull || hasKey(child.table)),
      );
      this.keys.push(...own);
      for (const { child, setsNull } of own) if (!setsNull) reached.add(child.table);
    }
    this.parents = [...new Set(this.keys.map(({ parent }) => parent.table))];
  }

  lostOf(parent: string): string {
    return `${SCRATCH}.lost_${this.parents.indexOf(parent)}`;
  }

  /** Those that its children refer to. */
  columnsOf(parent: string): string[] {
    const own = this.keys.filter((key) => key.parent.table === parent);
    return [...new Set(own.flatMap((key) => key.parent.columns))];
  }

  /** Begins a statement that marks rows of a parent, which has the alias `found`, as lost. */
  markLost(parent: string): string {
    const columns = this.columnsOf(parent);
    return `INSERT IGNORE INTO ${this.lostOf(parent)} SELECT ${digestOf(columns, 'found')}, ${valuesOf(columns, 'found')} FROM ${quoted(parent)} AS found`;
  }

  /** A condition for the rows of the key's child that refer to lost rows. */
  refersToLost({ child, parent }: ForeignKey): string {
    return `(${quotedList(child.columns)}) IN (SELECT ${quotedList(parent.columns)} FROM ${this.lostOf(parent.table)})`;
  }
}

/** Returns the steps that mark the rows of a table whose keys the running server lacks. */
async function markMissing(present: PresentDatabase, table: Table, ties: Ties): Promise<Steps> {
  const digest = digestOf(keyColumns(table), 'found');
  const query = `SELECT '0', ${digest} FROM ${quoted(present.database, table.name)} AS found`;
  const column = { type: 'char', collation: '' };
  const rows = { piece: '', columns: [DIGEST], lines: 0 };
  async function* lists() {
    for await (const list of valueLists(resultLines(present.connection, [query]), [column])) {
      rows.lines++;
      yield Buffer.from(`${list}\n`);
    }
  }
  const read = await present.keep(lists());
  const keys = `${ties.lostOf(table.name)}_present`;
  return [
    step(`CREATE TABLE ${keys} (${DIGEST} BINARY(32), KEY (${DIGEST})) ENGINE = MyISAM`),
    insertRows({ read }, rows, keys),
    step(
      `${ties.markLost(table.name)} WHERE NOT EXISTS (SELECT 1 FROM ${keys} WHERE ${DIGEST} = CAST(${digest} AS BINARY))`,
    ),
  ];
}

function followKeys(ties: Ties): string[] {
  return ties.keys
    .filter(({ child, setsNull }) => !setsNull && ties.parents.includes(child.table))
    .map(
      (key) =>
        `${ties.markLost(key.child.table)} WHERE ${ties.refersToLost(key)}; SET @added = @added + ROW_COUNT();`,
    );
}

async function searchIn(from: ServerConnection, database: string, ties: Ties, marking: Steps) {
  const creations = ties.parents.map(
    (
      parent,
    ) => `CREATE TABLE ${ties.lostOf(parent)} (${DIGEST} BINARY(32) PRIMARY KEY) ENGINE = MyISAM
      SELECT '' AS ${DIGEST}, ${quotedList(ties.columnsOf(parent))} FROM ${quoted(parent)} LIMIT 0`,
  );
  const loop = `REPEAT SET @added = 0; ${followKeys(ties).join('\n')} UNTIL @added = 0 END REPEAT`;
  const probes = ties.keys.map(
    (key, at) =>
      `SELECT 'reached', ${at} FROM ${quoted(key.child.table)} WHERE ${ties.refersToLost(key)} LIMIT 1`,
  );
  const steps = [
    step(
      // With GTIDs, a server would refuse these tables.
      'SET sql_log_bin = OFF',
      `USE ${quoted(database)}`,
      `DROP DATABASE IF EXISTS ${SCRATCH}`,
      `CREATE DATABASE ${SCRATCH}`,
    ),
    step(...creations),
    ...marking,
    // A routine reads the tables of its own database.
    step(`DROP PROCEDURE IF EXISTS ${SCRATCH}`),
    step(`CREATE PROCEDURE ${SCRATCH}() ${loop}`),
    step(`CALL ${SCRATCH}()`, ...probes),
  ];
  const cleanUp = [`DROP PROCEDURE IF EXISTS ${quoted(database, SCRATCH)}`];
  const said = await runSession(from, { steps, cleanUp });
  return said.all('reached').flatMap((at) => ties.keys[Number(at)] ?? []);
}

/** The temporary server may have only the selected database, so the running server is asked. */
function childrenElsewhere(
  { foreignKeys, isSame }: Catalog,
  database: string,
  parents: readonly string[],
): string[] {
  const children = foreignKeys
    .filter(({ child }) => !isSame(child.database, database))
    .filter(({ parent }) => parents.some((name) => isSame(parent.table, name)))
    .map(({ child }) => `${child.database}.${child.table}`);
  return [...new Set(children)];
}

export const findRelated: FindRelated = async (from, selection, present) => {
  const { database } = selection;
  const catalog = await readCatalog(from, database);
  const selected = selection.tables.map((name) => findTable(catalog.tables, name, catalog.isSame));
  const parents = selected.filter(keyOf);
  if (parents.length === 0) return undefined;
  // A dropped table has deleted no rows elsewhere.
  const target = await readCatalog(present.connection, present.database);
  const existing = parents.filter(({ name }) =>
    target.tables.some((now) => target.isSame(now.name, name)),
  );
  const ties = new Ties(catalog, database, existing);
  const marking: Steps = [];
  for (const root of existing.filter(({ name }) => ties.parents.includes(name)))
    marking.push(...(await markMissing(present, root, ties)));
  const reached = marking.length === 0 ? [] : await searchIn(from, database, ties, marking);
  const further = reached.filter(({ child }) => !selected.some(({ name }) => name === child.table));
  const tables = [...new Set(further.map(({ child }) => child.table))];
  const losing = [...existing.map(({ name }) => name), ...tables];
  const elsewhere = childrenElsewhere(target, present.database, losing);
  if (tables.length + elsewhere.length === 0) return undefined;
  const clauseOf = (table: string) => {
    const own = further.filter(({ child }) => child.table === table);
    return own.length === 0 ? '' : `WHERE ${own.map((key) => ties.refersToLost(key)).join(' OR ')}`;
  };
  const all = { database, tables: [...selection.tables, ...tables] };
  return { tables, elsewhere, read: (store) => extractFrom(from, all, store, clauseOf) };
};
