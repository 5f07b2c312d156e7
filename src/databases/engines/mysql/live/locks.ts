/*
 * The server takes the locks of a statement one by one. If we wait for one, it ends a transaction that needs another, and
 * never us. So we do not wait for tables that are tied together, but look for a moment in which all are free.
 */
import type { Program } from './format';
import type { RowChecks } from './rowChecks';
import { BUSY, ignoringErrors, lockLimit, skipUnless, step, when } from './session';
import { literal, quoted } from './sql';
import type { Job, PreparedLoad } from './work';

const SEQUENCE = /(?<=val\()(?:`[^`]*`)+\.(?:`[^`]*`)+/g;
const ATTEMPTS = 400;

/** Returns the steps that lock the tables, those that the checks read, and those that their triggers use. */
export function lockTables(
  work: PreparedLoad,
  jobs: readonly Job[],
  checks: RowChecks,
  triggers: readonly Program[],
): string[] {
  const { catalog } = work;
  const statement = lockStatement(work, jobs, checks);
  const words = new Set(
    triggers.flatMap((trigger) => trigger.statement.toLowerCase().split(/[\s`"(),.;]+/)),
  );
  const mentioned = catalog.tables.filter(({ name }) => words.has(name.toLowerCase()));
  const tied = tiedTables(work, [...jobs, ...mentioned]);
  const needsSeveral = tied.length > 1 || triggers.length > 0;
  return unlogged(work, needsSeveral ? whenFree(work, tied, statement) : [step(statement)]);
}

/** Returns the steps that lock tables which are about to be dropped. Like DROP DATABASE, they wait for each. */
export function lockToDrop(work: PreparedLoad, tables: readonly string[]): string[] {
  if (tables.length === 0) return [];
  return unlogged(work, [
    step(`LOCK TABLES ${tables.map((table) => `${table} WRITE`).join(', ')}`),
  ]);
}

/** With GTIDs, MySQL mistakes a lock on InnoDB and MyISAM for a write to both. */
function unlogged({ catalog }: PreparedLoad, locking: string[]): string[] {
  if (!catalog.isSuperuser) return locking;
  return [step('SET sql_log_bin = OFF'), ...locking, step('SET sql_log_bin = ON')];
}

/** To create or rename a table, MySQL locks the other ends of its foreign keys. */
export function defineWhenFree(
  work: PreparedLoad,
  jobs: readonly Job[],
  statement: string,
): string[] {
  const tied = tiedTables(work, jobs);
  const locksOthers = !work.catalog.isMariadb && tied.length > jobs.length;
  return locksOthers ? whenFree(work, tied, statement) : [step(statement)];
}

function whenFree(
  { catalog, lockSeconds }: PreparedLoad,
  tables: readonly string[],
  statement: string,
): string[] {
  if (!catalog.isMariadb && !catalog.privileges.includes('SELECT')) return [step(statement)];
  // MySQL can't ask for a lock without waiting, so we look first.
  const asking = catalog.isMariadb
    ? [`${statement} NOWAIT`]
    : [
        `SELECT COUNT(*) INTO @busy FROM performance_schema.metadata_locks
          WHERE object_type = 'TABLE' AND (object_schema, object_name) IN (${tables.join(', ')})`,
        `SELECT '${BUSY}', 1 FROM DUAL WHERE @busy`,
        skipUnless('NOT @busy'),
        statement,
      ];
  const attempt = when(
    '@ok AND NOT @done AND NOW(6) < @deadline',
    'DO SLEEP(@pause)',
    `SET @pause = ${lockSeconds / ATTEMPTS}`,
    ...asking,
    'SET @done = 1',
  );
  return [
    step(
      `SET @done = 0, @pause = 0, @deadline = NOW(6) + INTERVAL ${lockSeconds} SECOND`,
      lockLimit(1),
    ),
    ignoringErrors(attempt.repeat(ATTEMPTS)),
    when('@ok AND NOT @done', 'SET @ok = 0', ...asking, 'SET @ok = 1'),
    step(lockLimit(Math.ceil(lockSeconds))),
  ];
}

/** Returns these tables, those that a cascade could reach, and the parents of all, as pairs of literals. */
function tiedTables(
  { database, foreignKeys }: PreparedLoad,
  tables: readonly { name: string }[],
): string[] {
  const pairOf = (end: { database: string; table: string }) =>
    `(${literal(end.database)}, ${literal(end.table)})`;
  const ties = foreignKeys.map(({ child, parent }) => ({
    child: pairOf(child),
    parent: pairOf(parent),
  }));
  const reached = new Set(tables.map(({ name }) => pairOf({ database, table: name })));
  for (const table of reached)
    for (const { child, parent } of ties) if (parent === table) reached.add(child);
  const parents = ties.filter(({ child }) => reached.has(child)).map(({ parent }) => parent);
  return [...new Set([...reached, ...parents])];
}

function lockStatement(
  { database, catalog }: PreparedLoad,
  jobs: readonly Job[],
  { uses }: RowChecks,
): string {
  const written = jobs.map(({ name }) => quoted(database, name));
  const columns = jobs.flatMap(({ present }) => present?.columns ?? []);
  const sequences = columns.flatMap(({ sequenceDefault }) => sequenceDefault.match(SEQUENCE) ?? []);
  // MariaDB's READ does not wait for a transaction that has written.
  const kindOf = (table: string) =>
    catalog.isMariadb || written.includes(table) ? 'WRITE' : 'READ';
  const locks = [
    ...[...written, ...new Set(sequences)].map((table) => `${table} WRITE`),
    ...jobs.map(({ name, stage }) => `${quoted(name)} AS ${stage}_now WRITE`),
    ...uses.map(({ table, alias }) => `${table} AS ${alias} ${kindOf(table)}`),
  ];
  return `LOCK TABLES ${locks.join(', ')}`;
}
