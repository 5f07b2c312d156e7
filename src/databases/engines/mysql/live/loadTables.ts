/*
 * A new table is built under another name, with its triggers, and then renamed. An existing table stays, because other
 * tables' foreign keys would follow a renamed one. It gets its rows in one transaction, under a lock. Triggers can't be
 * disabled, so they are dropped and created again under that lock.
 */
import { groupBy } from '../../../../core/util/groups';
import { failAsUnknown } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import type { Loaded } from '../../../liveEngine';
import { writableColumns } from './catalog';
import { differingKey, differingText } from './checksums';
import { sumOf } from './examine';
import { holdOf } from './extract';
import type { Program } from './format';
import { defineWhenFree, lockTables } from './locks';
import { markOf, markTable, unfinishedError, unmarkTable } from './marks';
import { triggersOf } from './obstacles';
import { createProgram, readPrograms } from './programs';
import { enforce, RowChecks } from './rowChecks';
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
  type Steps,
} from './session';
import { quoted, quotedList, raiseCounter, STAGE } from './sql';
import {
  begin,
  createFromTemporary,
  plainEngine,
  requireUnchanged,
  skipReferredKeys,
  stageForLoad,
} from './stage';
import { USUAL_ZONE } from './timeZones';
import type { Job, PreparedLoad } from './work';
import { keepNewColumns, writeRows } from './writeRows';

const UNFINISHED = 'The load may be unfinished';

export async function loadTables(to: ServerConnection, work: PreparedLoad): Promise<Loaded[]> {
  const { database, catalog, jobs, lockSeconds } = work;
  const created = jobs.filter(({ mode }) => mode === 'create');
  const changed = jobs.filter(({ mode }) => mode !== 'create');
  const triggers = await readPrograms(
    to,
    database,
    changed.flatMap((job) => triggersOf(work, job)),
  );
  const rowChecks = new RowChecks(work);
  const cleanUp = [
    ...(catalog.isSuperuser ? [`DROP DATABASE IF EXISTS ${STAGE}`] : []),
    ...[...catalog.leftovers, ...jobs.map(({ stage }) => stage)].map(
      (name) => `DROP TABLE IF EXISTS ${quoted(database, name)}`,
    ),
  ];
  const steps = [
    begin(work),
    step(...cleanUp),
    ...jobs.flatMap((job) => stageForLoad(work, job)),
    ...[...rowChecks.checks, ...rowChecks.links].map(({ prepare }) => step(...prepare)),
    ...defineWhenFree(work, created, 'DO 0'),
    ...created.flatMap((job) => build(work, job)),
  ];
  const renames = created.map(({ stage, name }) => `${stage} TO ${quoted(name)}`);
  const rename = `RENAME TABLE ${renames.join(', ')}`;
  // Once rows have changed, it is too late to give up.
  const renaming = changed.length > 0 ? [step(rename)] : defineWhenFree(work, created, rename);
  const byTable = [...groupBy(triggers, ({ table }) => table)];
  const unmark = byTable.map(([table, own]) => unmarkTable(database, table, own));
  const last = [
    ...byTable.map(([table, own]) => markTable(table, own)),
    ...changed.flatMap((job) => rehearseTriggers(job, triggers)),
    ...(changed.length > 0 ? lockTables(work, changed, rowChecks, triggers) : []),
    step(requireUnchanged(work), ...changed.flatMap(keepNewColumns)),
    step(...rowChecks.checks.flatMap(enforce)),
    ...(await holdOf(to, work)),
    step(`SELECT 'changing', 1`),
    ...changeRows(work, changed, triggers, rowChecks),
    ...(created.length > 0 ? renaming : []),
    ...unmark,
  ];
  const state = triggers.length > 0 ? `${UNFINISHED}, and triggers may be missing` : UNFINISHED;
  const said = await trySession(to, { steps, last, cleanUp, lockSeconds }).catch(
    failAsUnknown(state),
  );
  if (!hasEnded(said) && (said.first('marked') ?? said.first('dropping'))) {
    const isRepaired = await repairTriggers(to, work, triggers, unmark);
    if (!isRepaired) throw unfinishedError(state, said.first(ERROR));
  }
  const mayHaveChanged = said.first(hasEnded(said) ? 'committed' : 'changing');
  if (mayHaveChanged && !hasSucceeded(said)) throw unfinishedError(UNFINISHED, said.first(ERROR));
  assertSucceeded(said);
  const error = said.first(ERROR);
  return jobs.map((job) => {
    const problems = differingText(job, said.all(differingKey(job)));
    if (error) problems.push(`A trigger was not created again: ${error}`);
    return { rows: sumOf(said, job.stage), problem: problems.join(' ') || undefined };
  });
}

function build(work: PreparedLoad, job: Job): Steps {
  const { stage, name } = job;
  return [
    // A dropped table of that name may have left it.
    step(`DROP TABLE IF EXISTS ${markOf(name)}`),
    ...createFromTemporary(work, job, stage, work.database),
    step(...skipReferredKeys(work, job, work.database, stage)),
    ...work.programs
      .filter(({ table }) => table === name)
      .map((trigger) => createProgram({ ...trigger, table: stage })),
    step(`SELECT '${stage}', COUNT(*) FROM ${stage}`),
  ];
}

/** No trigger is dropped before the server has shown that it accepts it again. */
function rehearseTriggers({ stage, name, present }: Job, triggers: readonly Program[]): string[] {
  const own = triggers.filter(({ table }) => table === present?.name);
  if (own.length === 0) return [];
  return [
    step(`CREATE TABLE ${stage} LIKE ${quoted(name)}`),
    ...own.map((trigger, at) =>
      createProgram({ ...trigger, table: stage, name: `${stage}_${at}` }),
    ),
    step(`DROP TABLE ${stage}`),
  ];
}

function changeRows(
  work: PreparedLoad,
  jobs: readonly Job[],
  triggers: readonly Program[],
  { links }: RowChecks,
): string[] {
  if (jobs.length === 0) return [];
  const { database } = work;
  const transactional = jobs.filter(({ present }) => present?.engine === 'INNODB');
  const others = jobs.filter((job) => !transactional.includes(job));
  const undoings = others.map(undoingOf);
  return [
    step(
      ...jobs.flatMap(({ name, saved }) => raiseCounter(database, name, saved.counter)),
      ...undoings.map(({ prepare }) => prepare),
      `SELECT 'dropping', 1`,
      'SET @dropping = 1',
      // If this fails halfway, they still come back in their order.
      ...triggers.map(({ name }) => `DROP TRIGGER IF EXISTS ${quoted(name)}`).reverse(),
      'SET @writing = 1',
      ...others.flatMap((job) => writeRows(work, job)),
      // START TRANSACTION would release the locks.
      'SET autocommit = 0',
      // They look for the parents that are still missing.
      ...links.map(({ update }) => update),
      ...transactional.flatMap((job) => writeRows(work, job)),
      ...jobs.map(({ name, stage }) => `SELECT '${stage}', COUNT(*) FROM ${quoted(name)}`),
      'COMMIT',
      `SELECT 'committed', 1`,
    ),
    always('ROLLBACK', 'SET autocommit = 1', USUAL_ZONE, PATIENCE),
    ...undoings.map(({ undo }) => when('@writing AND NOT @ok', ...undo)),
    ...triggers.map((trigger) => createProgram(trigger, '@dropping')),
    always('UNLOCK TABLES'),
  ];
}

function columnList({ saved, present = saved }: Job): string {
  return quotedList(writableColumns(present).map(({ name }) => name));
}

/** For a table without transactions. */
function undoingOf(job: Job): { prepare: string; undo: string[] } {
  const table = quoted(job.name);
  const copy = `${job.stage}_old`;
  return {
    prepare: `CREATE TEMPORARY TABLE ${copy} ENGINE = ${plainEngine(job.saved)} SELECT ${columnList(job)} FROM ${table}`,
    undo: [
      `DELETE FROM ${table}`,
      `INSERT INTO ${table} (${columnList(job)}) SELECT * FROM ${copy}`,
    ],
  };
}

/** The server has ended the session while the triggers may have been missing. */
async function repairTriggers(
  to: ServerConnection,
  work: PreparedLoad,
  triggers: readonly Program[],
  unmark: readonly string[],
): Promise<boolean> {
  const last = [...triggers.map((trigger) => createProgram(trigger, '@ready')), ...unmark];
  const steps = [begin(work), step(PATIENCE, 'SET @ready = 1')];
  const said = await trySession(to, { steps, last }).catch(() => undefined);
  return said !== undefined && hasSucceeded(said);
}
