/* The server adds up a CRC of each value, for each column. So the order of the rows does not matter. */
import { isStoredGenerated } from './catalog';
import type { Column } from './format';
import { exactValue, hasLabels } from './rows';
import { refuseWith } from './session';
import { literal, quoted } from './sql';
import type { Job, PreparedLoad } from './work';

/** Under this key, a session says the columns that differ although it has gone on. */
export const differingKey = ({ stage }: Job) => `differing ${stage}`;

/** A virtual column has no stored value, and may depend on the time. */
export function summedColumns(columns: readonly Column[]): Column[] {
  return columns.filter((column) => column.generated === '' || isStoredGenerated(column));
}

/** Returns the value of a column as its checksum counts it. */
export function summedValue(column: Column): string {
  return hasLabels(column) ? `CONVERT(${quoted(column.name)} USING utf8mb4)` : exactValue(column);
}

const sumOf = (value: string) => `IFNULL(SUM(CRC32(${value}) + 1), 0)`;

export const isJson = ({ type }: Column): boolean => type === 'json';

/** MySQL stores SQL's own types in JSON, such as DECIMAL and DATE. No statement can load them again from their text. */
const reloadedJson = (column: Column) => `JSON_EXTRACT(CAST(${summedValue(column)} AS CHAR), '$')`;

/**
 * Prints one line: the number of rows, the checksum of each column, and for each JSON column the number of values that a
 * load changes. JSON counts as it is after a load.
 */
export function selectChecksums(columns: readonly Column[], source: string): string {
  const sums = columns.map((column) =>
    sumOf(isJson(column) ? reloadedJson(column) : summedValue(column)),
  );
  const changed = columns.filter(isJson).map((column) => {
    const [stored, reloaded] = [quoted(column.name), reloadedJson(column)];
    return `IFNULL(SUM(CRC32(${stored}) <> CRC32(${reloaded}) OR ${stored} <> ${reloaded}), 0)`;
  });
  return `SELECT ${['COUNT(*)', ...sums, ...changed].join(', ')} FROM ${source}`;
}

interface Comparison {
  /** Quoted. */
  table: string;
  columns: readonly Column[];
  summedAs?: (column: Column) => string;
  /** What the user can do about a difference. */
  advice: string;
}

/** Returns statements that fail unless the columns have the saved values. */
export function requireValues(work: PreparedLoad, job: Job, comparison: Comparison): string[] {
  const { table, columns, summedAs = summedValue } = comparison;
  const checksums = new Map(Object.entries(job.saved.rows.checksums));
  const tests = columns.flatMap((column) => {
    const saved = checksums.get(column.name);
    if (saved === undefined) return [];
    return `IF(${sumOf(summedAs(column))} = ${BigInt(saved)}, NULL, ${literal(column.name)})`;
  });
  if (tests.length === 0) return [];
  const comparing = `SELECT CONCAT_WS(', ', ${tests.join(', ')}) INTO @differing FROM ${table}`;
  return [comparing, endIfDiffering(work, job, comparison.advice)];
}

/** Follows a statement that has put the names of columns into `@differing`. Going back must not fail at that. */
export function endIfDiffering(work: PreparedLoad, job: Job, advice: string): string {
  if (work.isSafetyBackup || (work.isWhole && work.isLenient))
    return `SELECT '${differingKey(job)}', @differing FROM DUAL WHERE @differing <> ''`;
  const start = `Nothing was changed, because these columns of ${job.saved.name} would get other values than in the backup: `;
  const next = work.isWhole
    ? 'To load it anyway, restore again with the answer ignoreLoadErrors=yes.'
    : advice;
  return refuseWith(
    "@differing = ''",
    `CONCAT(${literal(start)}, @differing, ${literal(`. ${next}`)})`,
  );
}

/** @param said the names that a session has said under `differingKey` */
export function differingText({ saved }: Job, said: readonly string[]): string[] {
  return said
    .slice(-1)
    .map(
      (names) => `These columns of ${saved.name} have other values than in the backup: ${names}.`,
    );
}
