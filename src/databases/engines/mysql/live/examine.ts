import type { RowChanges } from '../../../../core/model/changeTypes';
import { counted } from '../../../../text/figures';
import type { Finding, LiveEngine } from '../../../liveEngine';
import type { ScriptOutput } from '../../../scripts';
import { hasOwnRows, isTable } from './catalog';
import type { Table } from './format';
import { writtenColumns } from './migration';
import { completionOf, lossesOf, notesOf, serverObstacles, tableObstacles } from './obstacles';
import { RowChecks } from './rowChecks';
import { exactValue } from './rows';
import { runSession, step } from './session';
import { quoted } from './sql';
import { begin, fillTemporary, matchingKey, sameKey, sameValues } from './stage';
import { prepareLoad, type Job, type PreparedLoad } from './work';

const EXCHANGE = 'Statements that use it can fail while its tables are exchanged.';

/** It writes only temporary tables, and its queries lock no rows. */
export const examine: LiveEngine['examine'] = async (to, request) => {
  const work = await prepareLoad(to, request);
  const { catalog, database, isWhole, lockSeconds } = work;
  const general = serverObstacles(work);
  const possible = work.jobs.filter(
    (job) => general.length + tableObstacles(work, job).length === 0,
  );
  const isPossible = ({ jobs }: { jobs: Job[] }) => jobs.every((job) => possible.includes(job));
  const rowChecks = new RowChecks(work);
  const checks = rowChecks.checks.filter(isPossible);
  const links = rowChecks.links.filter(isPossible);
  const compared = possible.filter(({ mode }) => mode !== 'create');
  const staged = [...new Set([...compared, ...checks.flatMap(({ jobs }) => jobs)])];
  const loads = isWhole ? [work.jobs] : work.jobs.map((job) => [job]);
  const presentOf = (jobs: Job[]) =>
    isWhole ? catalog.tables : jobs.flatMap(({ present }) => present ?? []);
  const steps = [
    ...(staged.length > 0 ? [begin(work)] : []),
    ...staged.flatMap((job) => fillTemporary(work, job)),
    ...[...checks, ...links].map(({ prepare }) => step(...prepare)),
    step('START TRANSACTION WITH CONSISTENT SNAPSHOT'),
    ...loads.map((jobs, at) => step(...countRows(`now ${at}`, database, presentOf(jobs)))),
    ...compared.map((job) => step(comparison(work, job))),
    ...links.map(({ jobs: [child], count }) => step(`SELECT 'links ${child.stage}', ${count}`)),
    ...checks.map(({ counts }, at) =>
      step(...counts.map((count) => `SELECT 'check ${at}', ${count}`)),
    ),
  ];
  const said = await runSession(to, { steps, lockSeconds });
  const broken = checks.flatMap(({ jobs: [job], obstacle, isNote }, at) => {
    const rows = sumOf(said, `check ${at}`);
    return rows > 0
      ? { job, isNote, obstacle: { ...obstacle, text: `${counted(rows, 'row')} ${obstacle.text}` } }
      : [];
  });
  return loads.map((jobs, at): Finding => {
    const own = broken.filter(({ job }) => jobs.includes(job));
    const saved = jobs
      .filter((job) => isTable(job.saved))
      .reduce((sum, job) => sum + job.saved.rows.count, 0);
    const [figures] = jobs.flatMap(({ stage }) => said.rows(stage));
    const rows = changesOf(saved, sumOf(said, `now ${at}`), figures);
    const related = jobs.find(({ isRelated }) => isRelated);
    const completion = completionOf(work, jobs);
    const losses = lossesOf(work, jobs);
    const promises = [
      ...(completion ? [completion] : []),
      ...(isWhole && catalog.tables.length > 0 ? [EXCHANGE] : []),
    ];
    return {
      exists: isWhole ? catalog.collation !== undefined : presentOf(jobs).length > 0,
      rows: related ? { ...rows, changed: sumOf(said, `links ${related.stage}`) } : rows,
      obstacles: [
        ...general,
        ...jobs.flatMap((job) => tableObstacles(work, job)),
        ...own.filter(({ isNote }) => !isNote).map(({ obstacle }) => obstacle),
      ],
      notes: [
        ...notesOf(work, jobs),
        ...own.filter(({ isNote }) => isNote).map(({ obstacle }) => obstacle.text),
      ],
      ...(losses.length > 0 && { losses }),
      ...(promises.length > 0 && { promises }),
      ...((completion !== undefined || catalog.isHalfRestored) && { isUnfinished: true }),
    };
  });
};

/** Returns the queries for `sumOf`. */
export function countRows(key: string, database: string, tables: readonly Table[]): string[] {
  return tables
    .filter((table) => isTable(table) && hasOwnRows(table))
    .map(({ name }) => `SELECT '${key}', COUNT(*) FROM ${quoted(database, name)}`);
}

export function sumOf(said: ScriptOutput, key: string): number {
  return said.all(key).reduce((sum, count) => sum + Number(count), 0);
}

/** Prints how many rows are in both tables, and how many of those differ. */
function comparison({ database }: PreparedLoad, job: Job): string {
  const { stage, temporary } = job;
  const table = quoted(database, job.name);
  const key = matchingKey(job);
  if (key) {
    return `SELECT '${stage}', COUNT(*), IFNULL(SUM(NOT (${sameValues(job, 'present')})), 0)
      FROM ${temporary} AS saved_row JOIN ${table} AS present ON ${sameKey(key, 'present')}`;
  }
  const digests = writtenColumns(job.migration).map(
    (column) => `IFNULL(SHA2(${exactValue(column)}, 256), '-')`,
  );
  const digest = `UNHEX(SHA2(CONCAT(${digests.join(', ')}), 256))`;
  return `SELECT '${stage}', IFNULL(SUM(shared), 0), 0 FROM (
    SELECT LEAST(SUM(is_saved), SUM(NOT is_saved)) AS shared
    FROM (SELECT ${digest} AS digest, 1 AS is_saved FROM ${temporary} UNION ALL SELECT ${digest}, 0 FROM ${table}) AS sides
    GROUP BY digest) AS digests`;
}

function changesOf(
  saved: number,
  now: number,
  compared: readonly string[] | undefined,
): RowChanges {
  if (!compared) return { saved, now };
  const [shared = 0, changed = 0] = compared.map(Number);
  return {
    saved,
    now,
    missing: Math.max(0, saved - shared),
    changed,
    newer: Math.max(0, now - shared),
  };
}
