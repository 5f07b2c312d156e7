import { groupBy } from '../../../../core/util/groups';
import { withoutComments } from '../../../../text/script';
import { databaseErrors } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import type { ScriptOutput } from '../../../scripts';
import queries from './catalog.sql';
import type { Column, ForeignKey, Index, Program, Table } from './format';
import { MARK, markOf, readMarkedTriggers } from './marks';
import { runSession, step } from './session';
import { literal, STAGE } from './sql';

export type Catalog = Awaited<ReturnType<typeof readCatalog>>;

/** Reads what a server has in one database, which may be missing. @param watched the tables for `isUnchanged` */
export async function readCatalog(
  server: ServerConnection,
  database: string,
  watched: readonly string[] | 'all' = [],
) {
  const fingerprint = fingerprintOf(database, watched);
  const statements = withoutComments(queries, '--').replaceAll(':database', () =>
    literal(database),
  );
  const said = await runSession(server, {
    steps: [step(`SELECT 'fingerprint', ${fingerprint}`, statements)],
  });
  const [user = '', maxPacket, ...flags] = said.rows('server')[0] ?? [];
  const [ignoresCase, isReadOnly, isSuperuser, guardsTriggers, loadsHistory, isMariadb = false] =
    flags.map((flag) => flag === '1');
  const isStage = (name: string) => name.startsWith(STAGE);
  const tables = tablesOf(said);
  const names = tables.map(({ name }) => name);
  const programs = programsOf(said).filter(({ table }) => !isStage(table));
  const marked = await readMarkedTriggers(server, database, names);
  const lostTriggers = marked.filter(
    ({ name }) => !programs.some((other) => other.kind === 'TRIGGER' && other.name === name),
  );
  const mark = markOf(ignoresCase ? database.toLowerCase() : database);
  return {
    user,
    maxPacket: Number(maxPacket),
    isMariadb,
    isReadOnly,
    /** It follows a primary now. Only an account with the privilege PROCESS sees that. */
    isReplica: said.first('replica') !== undefined,
    isSuperuser,
    /** Those on all databases. */
    privileges: said.all('privilege'),
    /** Because of the binary log, only a superuser may create triggers. */
    guardsTriggers,
    loadsHistory,
    /** Whether two names mean the same table or database. */
    isSame: (left: string, right: string) =>
      ignoresCase ? left.toLowerCase() === right.toLowerCase() : left === right,
    /** A condition: the watched tables still have these columns, triggers and foreign keys. */
    isUnchanged: `${fingerprint} = ${Number(said.first('fingerprint'))}`,
    /** Undefined if the database is missing. */
    collation: said.first('database'),
    /** With the views. */
    tables: tables.filter(({ name }) => !isStage(name)),
    leftovers: names.filter((name) => isStage(name) && !name.startsWith(MARK)),
    foreignKeys: foreignKeysOf(said).filter(
      ({ child }) => !isStage(child.table) && !isStage(child.database),
    ),
    /** With the lost triggers, so that loads and safety backups keep those. */
    programs: [...programs, ...lostTriggers],
    /** An interrupted load has dropped them. */
    lostTriggers,
    /** That of the whole database. */
    mark,
    isHalfRestored: said.all('schema').includes(mark),
  };
}

function programsOf(said: ScriptOutput): Omit<Program, 'statement' | 'settings'>[] {
  return said
    .rows('program')
    .map(([kind = '', name = '', definer = '', table = '', timing = '']) => ({
      kind,
      name,
      definer,
      table,
      timing,
    }));
}

function fingerprintOf(database: string, tables: readonly string[] | 'all'): string {
  if (tables.length === 0) return '0';
  const isWatched = tables === 'all' ? 'IS NOT NULL' : `IN (${tables.map(literal).join(', ')})`;
  const sumOf = (fields: string, view: string, schema: string, condition: string) =>
    `(SELECT IFNULL(SUM(CRC32(CONCAT(${fields}))), 0) FROM information_schema.${view}
      WHERE ${schema} = ${literal(database)} AND ${condition})`;
  const isRelated = `(table_name ${isWatched} OR referenced_table_name ${isWatched}) AND table_name NOT LIKE '${STAGE}%'`;
  return [
    sumOf(
      'HEX(column_name), HEX(column_type)',
      'columns',
      'table_schema',
      `table_name ${isWatched}`,
    ),
    sumOf(
      'HEX(trigger_name), HEX(action_statement)',
      'triggers',
      'event_object_schema',
      `event_object_table ${isWatched}`,
    ),
    sumOf('constraint_name', 'key_column_usage', 'table_schema', isRelated),
  ].join(' + ');
}

function tablesOf(said: ScriptOutput): Table[] {
  const columns = groupBy(said.rows('column'), ([table]) => table);
  const indexes = groupBy(said.rows('index'), ([table]) => table);
  return said.rows('table').map(([name = '', type = '', engine = '', counter = '0']) => {
    const own = columns.get(name)?.map(columnOf) ?? [];
    // Each unique key of a system-versioned table has the end of the row's period.
    const end = type === 'SYSTEM VERSIONED' ? periodOf(own).end.name : undefined;
    const parts = indexes.get(name)?.filter(([, , , column]) => column !== end) ?? [];
    const byIndex = groupBy(parts, ([, index]) => index);
    return {
      name,
      type,
      engine,
      counter,
      columns: own,
      indexes: [...byIndex.values()].map(indexOf),
    };
  });
}

function columnOf(fields: readonly string[]): Column {
  const [, name = '', type = '', collation = '', nullable, generated = '', sequenceDefault = ''] =
    fields;
  const [extra = '', hasDefault] = fields.slice(7);
  const traits = { isNullable: nullable === 'YES', hasDefault: hasDefault === '1' };
  return { name, type, collation, generated, sequenceDefault, extra, ...traits };
}

function indexOf(rows: readonly string[][]): Index {
  const [, name = '', nonUnique, , , type] = rows[0] ?? [];
  const parts = rows.map(([, , , column = '', length]) => ({ column, length: Number(length) }));
  return { name, isUnique: nonUnique === '0', isHash: type === 'HASH', parts };
}

function foreignKeysOf(said: ScriptOutput): ForeignKey[] {
  const byKey = groupBy(said.rows('foreignKey'), (fields) => fields.slice(0, 3).join('\0'));
  return [...byKey.values()].map((rows) => {
    const endAt = (at: number) => {
      const [database = '', table = ''] = rows[0].slice(at);
      return { database, table, columns: rows.map((fields) => fields[at + 2] ?? '') };
    };
    const [name = '', , table] = rows[0];
    const setsNull = said.rows('setsNull').some(([child, key]) => child === table && key === name);
    return { name, child: endAt(1), parent: endAt(4), setsNull };
  });
}

/** The columns that say when a row of a system-versioned table was current. The catalog lacks implicit ones. */
export function periodOf(columns: readonly Column[]): { start: Column; end: Column } {
  const find = (name: string, role: string) =>
    columns.find(({ generated }) => generated === role) ??
    columnOf(['', name, 'timestamp(6)', '', 'YES', role]);
  return { start: find('row_start', 'ROW START'), end: find('row_end', 'ROW END') };
}

export function writableColumns({ columns }: Table): Column[] {
  return columns.filter(({ generated }) => generated === '');
}

/** Without those of a period, which the server sets. */
export function ownColumns({ columns }: Table): Column[] {
  return columns.filter(({ generated }) => !/^ROW (START|END)$/.test(generated));
}

/** The server computes its value when a row is written. */
export function isStoredGenerated({ generated, extra }: Column): boolean {
  return generated !== '' && !/^ROW (START|END)$/.test(generated) && extra.includes('STORED');
}

/** The index that tells rows apart. A hash may be over values that are too long for another index. */
export function keyOf({ indexes, columns }: Table): Index | undefined {
  const required = columns.filter(({ isNullable }) => !isNullable).map(({ name }) => name);
  return indexes
    .filter(({ name, isUnique, isHash }) => name === 'PRIMARY' || (isUnique && !isHash))
    .find(({ parts }) => parts.every(({ column }) => required.includes(column)));
}

/** The others show the rows of other tables, which a load must not write to. */
export function hasOwnRows({ type, engine }: Table): boolean {
  return type !== 'VIEW' && !/^(MRG_MYISAM|FEDERATED|SPIDER|CONNECT)$/.test(engine);
}

export function isTable({ type }: Table): boolean {
  return type !== 'VIEW' && type !== 'SEQUENCE';
}

/** A backup lists a name with spaces for its tabs. @throws `database.notFound` */
export function findTable<T extends Table>(
  tables: readonly T[],
  wanted: string,
  isSame: Catalog['isSame'],
): T {
  const found =
    tables.find(({ name }) => name === wanted) ??
    tables.find(({ name }) => isSame(name.replaceAll('\t', ' '), wanted));
  if (found) return found;
  throw databaseErrors.notFound({ message: `There is no table ${wanted}.` });
}
