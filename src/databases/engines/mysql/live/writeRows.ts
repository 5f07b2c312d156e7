/* The statements that give an existing table its saved rows. They run under the locks of locks.ts. */
import { endIfDiffering, requireValues } from './checksums';
import { keptColumns, recomputedColumns, writtenColumns } from './migration';
import { literal, quoted } from './sql';
import {
  COPY_ADVICE,
  insertSaved,
  IS_PRESENT,
  isMissing,
  matchingKey,
  requireAllRows,
  sameColumns,
  sameKey,
  sameValues,
} from './stage';
import type { Job, PreparedLoad } from './work';

/** A changed row is deleted and inserted again, so its values in the new columns join the saved ones first. */
export function keepNewColumns(job: Job): string[] {
  const key = matchingKey(job);
  const table = quoted(job.name);
  const names = keptColumns(job.migration).map(({ name }) => quoted(name));
  if (job.mode !== 'replace' || !key || names.length === 0) return [];
  const assignments = names.map((name) => `saved_row.${name} = ${table}.${name}`);
  return [
    `UPDATE ${job.temporary} AS saved_row JOIN ${table} ON ${sameKey(key, table)} SET ${IS_PRESENT} = 1, ${assignments.join(', ')}`,
  ];
}

export function writeRows(work: PreparedLoad, job: Job): string[] {
  return job.mode === 'add' ? addRows(work, job) : replaceRows(work, job);
}

function insertMissing(job: Job): string[] {
  const table = quoted(job.name);
  const condition = isMissing(job, table, `${job.stage}_now`);
  return insertSaved(job, table, writtenColumns(job.migration), condition);
}

/** Rows that are as in the backup stay, which keeps the lock short and the binary log small. */
function replaceRows(work: PreparedLoad, job: Job): string[] {
  const { migration, temporary } = job;
  const table = quoted(job.name);
  const key = matchingKey(job);
  const isSaved = key && `${sameKey(key, table)} AND ${sameValues(job, table)}`;
  const writes = isSaved
    ? [
        `DELETE FROM ${table} WHERE NOT EXISTS (SELECT 1 FROM ${temporary} AS saved_row WHERE ${isSaved})`,
        ...insertMissing(job),
      ]
    : [`DELETE FROM ${table}`, ...insertSaved(job, table, writtenColumns(migration))];
  const unchanged = migration.same.filter(({ present }) => present.generated === '');
  const columns = [...unchanged.map(({ saved }) => saved), ...recomputedColumns(migration)];
  const comparing = requireValues(work, job, { table, columns, advice: COPY_ADVICE });
  return [...writes, requireAllRows(job, table), ...comparing];
}

/** The table keeps other rows, so no checksum applies. Instead, no more rows may differ in a computed column than before. */
function addRows(work: PreparedLoad, job: Job): string[] {
  const table = quoted(job.name);
  const key = matchingKey(job);
  const computed = recomputedColumns(job.migration);
  if (!key || computed.length === 0) return insertMissing(job);
  const joined = `${job.temporary} AS saved_row JOIN ${table} ON ${sameKey(key, table)}`;
  const counts = computed.map((column) => `IFNULL(SUM(NOT (${sameColumns([column], table)})), 0)`);
  const variables = computed.map((_, at) => `@differed_${at}`);
  const tests = computed.map(
    ({ name }, at) => `IF(${counts[at] ?? ''} = @differed_${at}, NULL, ${literal(name)})`,
  );
  return [
    `SELECT ${counts.join(', ')} INTO ${variables.join(', ')} FROM ${joined}`,
    ...insertMissing(job),
    `SELECT CONCAT_WS(', ', ${tests.join(', ')}) INTO @differing FROM ${joined}`,
    endIfDiffering(work, job, COPY_ADVICE),
  ];
}
