/*
 * A whole database is built under another name. Only then is the old one dropped, so foreign keys of other databases keep
 * naming it. Triggers can't move to another database, so the tables move under other names, get their triggers, and then
 * get their own names all at once.
 */
import { truncatedListText } from '../../../../text/figures';
import { failAsUnknown } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import type { Loaded } from '../../../liveEngine';
import { hasOwnRows, isTable, readCatalog } from './catalog';
import { differingKey, differingText, requireValues } from './checksums';
import { countRows, sumOf } from './examine';
import { holdOf } from './extract';
import type { Program } from './format';
import { lockToDrop } from './locks';
import { unfinishedError } from './marks';
import { createProgram } from './programs';
import { enforce, RowChecks } from './rowChecks';
import { insertRows } from './rows';
import {
  always,
  assertSucceeded,
  ERROR,
  hasEnded,
  hasSucceeded,
  PATIENCE,
  step,
  trySession,
  when,
  type Hold,
  type Steps,
} from './session';
import { counterOf, literal, quoted, raiseCounter, STAGE } from './sql';
import {
  begin,
  createFromTemporary,
  needsZones,
  requireAllRows,
  requireUnchanged,
  skipReferredKeys,
  stageForLoad,
  withSequencesOf,
} from './stage';
import type { Job, PreparedLoad } from './work';

const MAX_VIEW_DEPTH = 16;

export async function loadDatabase(to: ServerConnection, work: PreparedLoad): Promise<Loaded> {
  const { database, contents, jobs, programs, lockSeconds } = work;
  const { checks } = new RowChecks(work);
  // The rows of the others go straight into their tables.
  const indirect = new Set([
    ...checks.flatMap((check) => check.jobs),
    ...jobs.filter((job) => job.saved.history !== undefined || needsZones(job)),
  ]);
  // A trigger whose column was dropped can't be created again, which must not keep the rows from going back.
  const rehearsed = programs.filter(
    ({ kind }) => !work.isSafetyBackup && kind !== 'VIEW' && kind !== 'EVENT',
  );
  const cleanUp = [`DROP DATABASE IF EXISTS ${STAGE}`];
  const steps = [
    begin(work),
    step(
      ...cleanUp,
      `CREATE DATABASE ${STAGE} COLLATE ${quoted(contents.collation)}`,
      `USE ${STAGE}`,
    ),
    ...jobs.flatMap((job) =>
      indirect.has(job)
        ? [...stageForLoad(work, job), ...createFromTemporary(work, job, quoted(job.name), STAGE)]
        : build(work, job),
    ),
    ...rehearsed.map(
      (program) =>
        createProgram(program) +
        step(...(program.table ? [`DROP TRIGGER ${quoted(program.name)}`] : [])),
    ),
    step(...jobs.flatMap((job) => alterDefaults(job, job.name, () => 'DROP DEFAULT'))),
    step(...countRows('rows', STAGE, contents.tables)),
    ...checks.map((check) => step(...check.prepare, ...enforce(check))),
  ];
  const { mark, isHalfRestored } = work.catalog;
  const last = [
    step(`SELECT 'marked', 1`, `CREATE DATABASE IF NOT EXISTS ${mark}`, 'SET @emptied = 0'),
    ...makeRoom(work, await holdOf(to, work)),
    ...moveIn(work),
    when(`@ok OR NOT (@emptied OR @moving IS TRUE OR ${isHalfRestored})`, `DROP DATABASE ${mark}`),
  ];
  const state = `${database} may be half restored`;
  const said = await trySession(to, { steps, last, cleanUp, lockSeconds }).catch(
    failAsUnknown(state),
  );
  const hasBegun = said.first(hasEnded(said) ? 'emptied' : 'marked');
  if (hasBegun && !hasSucceeded(said)) throw unfinishedError(state, said.first(ERROR));
  assertSucceeded(said);
  const after = await readCatalog(to, database).catch(
    failAsUnknown(`${database} was loaded, but can't be read`),
  );
  const missing = programs.filter(
    ({ kind, name }) =>
      !after.programs.some((other) => other.kind === kind && after.isSame(other.name, name)),
  );
  const names = truncatedListText(missing.map(({ name }) => name));
  // Views are tried several times, so most errors say that one exists.
  const error =
    said.all(ERROR).findLast((text) => !text.startsWith('ERROR 1050')) ?? 'It gave no reason';
  const problems = jobs.flatMap((job) => differingText(job, said.all(differingKey(job))));
  if (missing.length > 0) problems.push(`The server did not create ${names}: ${error}.`);
  return { rows: sumOf(said, 'rows'), problem: problems.join(' ') || undefined };
}

function build(work: PreparedLoad, job: Job): Steps {
  const table = quoted(job.name);
  return [
    step(`CREATE TABLE ${table} ${withSequencesOf(STAGE, work, job.saved.definition)}`),
    insertRows(work.extract, job.saved.rows, table),
    ...(hasOwnRows(job.saved) ? [step(requireAllRows(job, table))] : []),
    step(...requireValues(work, job, { table, columns: job.saved.columns, advice: '' })),
  ];
}

/** A default value would go on using the sequence of the stage. */
function alterDefaults(
  { saved }: Job,
  table: string,
  changeOf: (value: string) => string,
): string[] {
  return saved.columns
    .filter(({ sequenceDefault }) => sequenceDefault !== '')
    .map(
      ({ name, sequenceDefault }) =>
        `ALTER TABLE ${quoted(table)} ALTER ${quoted(name)} ${changeOf(sequenceDefault)}`,
    );
}

const isKeptSequence = ({ saved, present }: Job) =>
  saved.type === 'SEQUENCE' && present?.type === 'SEQUENCE';

/** SETVAL takes only a constant, and never goes back. */
function advanceSequence(database: string, name: string): string[] {
  const start = literal(`DO SETVAL(${quoted(STAGE, name)}, `);
  return [
    `SELECT CONCAT(${start}, next_not_cached_value, ', 0, ', cycle_count, ')') INTO @advancing FROM ${quoted(database, name)}`,
    'PREPARE advancing FROM @advancing',
    'EXECUTE advancing',
  ];
}

/** DROP DATABASE first locks all tables. If it fails after it has dropped some, the only way is forward. */
function makeRoom(work: PreparedLoad, hold: readonly Hold[]): (string | Hold)[] {
  const { database, catalog, contents, jobs } = work;
  const options = `${quoted(database)} COLLATE ${quoted(contents.collation)}`;
  if (catalog.collation === undefined) return [step(`CREATE DATABASE ${options}`)];
  const tables = `(SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = ${literal(database)})`;
  const drop = `DROP DATABASE IF EXISTS ${quoted(database)}`;
  const counting = jobs.filter(({ saved }) => saved.counter !== '0');
  // DROP DATABASE can't run under a lock, so the held tables are dropped before it.
  const held =
    hold.length > 0
      ? catalog.tables.filter(hasOwnRows).map(({ name }) => quoted(database, name))
      : [];
  const dropHeld = held.length > 0 ? [`DROP TABLE ${held.join(', ')}`, 'UNLOCK TABLES'] : [];
  return [
    ...counting.map(({ name }) => step(...raiseCounter(STAGE, name, counterOf(database, name)))),
    ...counting.map((job) => step(...skipReferredKeys(work, job, STAGE, job.name))),
    ...jobs.filter(isKeptSequence).map(({ name }) => step(...advanceSequence(database, name))),
    ...lockToDrop(work, held),
    ...hold,
    step(requireUnchanged(work), `SELECT ${tables} INTO @tables`, ...dropHeld, drop),
    always('UNLOCK TABLES', `SELECT @ok OR ${tables} < @tables INTO @ok`),
    when('@ok', `SELECT 'emptied', 1`, 'SET @emptied = 1', PATIENCE, drop),
    step(`CREATE DATABASE IF NOT EXISTS ${options}`, `ALTER DATABASE ${options}`),
  ];
}

function moveIn(work: PreparedLoad): string[] {
  const { database, jobs, programs } = work;
  const tables = jobs.filter(({ saved }) => isTable(saved));
  const renameAll = (renames: string[]) =>
    renames.length > 0 ? step(`RENAME TABLE ${renames.join(', ')}`) : '';
  const ofKind = (kinds: RegExp) => programs.filter(({ kind }) => kinds.test(kind));
  const attempt = (program: Program) => createProgram(program, '@moving AND @ok');
  const setDefault = (value: string) => `SET DEFAULT (${withSequencesOf(database, work, value)})`;
  return [
    step(`USE ${quoted(database)}`, PATIENCE, 'SET @moving = 1'),
    renameAll(
      jobs.map(
        ({ name, saved, stage }) =>
          `${quoted(STAGE, name)} TO ${isTable(saved) ? stage : quoted(name)}`,
      ),
    ),
    step(...tables.flatMap((job) => alterDefaults(job, job.stage, setDefault))),
    ...ofKind(/^(?!TRIGGER|VIEW|EVENT)/).map(attempt),
    ...tables.flatMap(({ name, stage }) =>
      programs
        .filter(({ table }) => table === name)
        .map((trigger) => attempt({ ...trigger, table: stage })),
    ),
    renameAll(tables.map(({ name, stage }) => `${stage} TO ${quoted(name)}`)),
    ...inRounds(ofKind(/VIEW/)).map(attempt),
    ...ofKind(/EVENT/).map(attempt),
  ];
}

/** MariaDB does not say which views a view needs. One that mentions a view of a round is tried again in the next. */
function inRounds(views: readonly Program[], depth = 0): Program[] {
  if (views.length === 0 || depth > MAX_VIEW_DEPTH) return [];
  const waiting = views.filter((view) =>
    views.some((other) => other !== view && view.statement.includes(quoted(other.name))),
  );
  return [...views, ...inRounds(waiting, depth + 1)];
}
