/* Statements that put saved rows where no program sees them, and compare them with the present rows. */
import { keyOf, periodOf } from './catalog';
import { requireValues, summedValue } from './checksums';
import type { Column, Index, Table } from './format';
import { drawsNumbers, keptColumns, recomputedColumns, writtenColumns } from './migration';
import { hasLabels, insertRows, isBinary, labelText } from './rows';
import { refuseUnless, step, type Steps } from './session';
import { quoted, quotedList, raiseCounter, STAGE } from './sql';
import { findZones, inEachZone, inServerZone, ZONE, zonedColumns } from './timeZones';
import { jobAt, type Job, type PreparedLoad } from './work';

/** In a temporary table: the row exists now, so the new columns have its present values. */
export const IS_PRESENT = `${STAGE}_is_present`;
export const COPY_ADVICE = 'A copy under another name gets the saved values.';

/** A replica must get the rows, because it lacks our temporary tables. A table must get no key that it did not have. */
export function begin({ catalog, home }: PreparedLoad): string {
  const privileged = `SET binlog_format = 'ROW', innodb_strict_mode = 0
    /*!80013 , sql_require_primary_key = 0 */ /*!80030 , sql_generate_invisible_primary_key = 0 */`;
  return step(`USE ${quoted(home)}`, ...(catalog.isSuperuser ? [privileged] : []));
}

export function requireUnchanged({ catalog }: PreparedLoad): string {
  const sentence = 'Another session has changed the definition of a table during the restore.';
  return refuseUnless(catalog.isUnchanged, sentence);
}

/** The key by which saved rows are matched with the present ones. */
export function matchingKey({ mode, present, migration }: Job): Index | undefined {
  if (mode === 'create' || !present) return undefined;
  const isSaved = ({ column }: { column: string }) =>
    !migration.added.some(({ name }) => name === column);
  return keyOf({
    ...present,
    indexes: present.indexes.filter(({ parts }) => parts.every(isSaved)),
  });
}

function storedColumns({ saved }: Job): Column[] {
  const known = [...saved.columns, periodOf(saved.columns).start];
  return saved.rows.columns.flatMap((stored) => known.find(({ name }) => name === stored) ?? []);
}

/** The engine for a copy of rows. These two allow wider rows than InnoDB. */
export function plainEngine({ engine }: Table): string {
  return ['MYISAM', 'ARIA'].includes(engine) ? engine : 'InnoDB';
}

function columnLine({ name, type, exactType = type, collation, isNullable }: Column): string {
  return `${quoted(name)} ${exactType} ${collation && `COLLATE ${collation}`} ${isNullable ? 'NULL' : 'NOT NULL'}`;
}

function keyLines(kind: string, key: Index | undefined): string[] {
  const parts = key?.parts.map(
    ({ column, length }) => quoted(column) + (length > 0 ? `(${length})` : ''),
  );
  return parts ? [`${kind} (${parts.join(', ')})`] : [];
}

function plainDefinition(table: Table, lines: readonly string[]): string {
  return `(${lines.join(', ')}) ENGINE = ${plainEngine(table)}`;
}

/** Where a column's type has changed, the temporary table has its saved values under another name. */
export function stagedColumn({ migration }: Job, column: Column): Column {
  const at = migration.converted.findIndex(({ saved }) => saved === column);
  return at < 0 ? column : { ...column, name: `${STAGE}_was_${at}` };
}

/** Returns a saved value in the temporary table, which has labels as numbers. */
export function stagedValue(job: Job, column: Column): string {
  const staged = stagedColumn(job, column);
  return hasLabels(column) ? labelText(column, quoted(staged.name)) : summedValue(staged);
}

/** A copy has plain columns, and the stored rows of an earlier release may lack the generated ones. */
function zonesOf(job: Job) {
  const stored = job.saved.rows.columns;
  return job.isCopy ? [] : zonedColumns(job.saved).filter(({ name }) => stored.includes(name));
}

export const needsZones = (job: Job): boolean => zonesOf(job).length > 0;

/** The temporary table has the saved columns, and those that the table has now. */
export function fillTemporary({ extract }: PreparedLoad, job: Job): Steps {
  const { saved, temporary, migration } = job;
  const staged = storedColumns(job)
    .map((column) => stagedColumn(job, column))
    .map((column) =>
      hasLabels(column) ? { ...column, exactType: 'bigint unsigned', collation: '' } : column,
    );
  const newer = [...migration.converted.map(({ present }) => present), ...migration.added];
  // Without NULL, an older server would set a TIMESTAMP at each update.
  const lines = [...staged, ...newer].map((column) => columnLine({ ...column, isNullable: true }));
  if (migration.added.length > 0) lines.push(`${IS_PRESENT} BOOL NOT NULL DEFAULT 0`);
  if (needsZones(job)) lines.push(`${ZONE} TINYINT`, `KEY (${ZONE})`);
  lines.push(...keyLines('KEY', matchingKey(job)));
  const conversions = migration.converted.map(({ saved: before, present }) => {
    const value = hasLabels(before)
      ? stagedValue(job, before)
      : quoted(stagedColumn(job, before).name);
    return `${quoted(present.name)} = ${value}`;
  });
  return [
    step(`CREATE TEMPORARY TABLE ${temporary} ${plainDefinition(saved, lines)}`),
    insertRows(extract, { ...saved.rows, columns: staged.map(({ name }) => name) }, temporary),
    step(requireAllRows(job, temporary)),
    ...(conversions.length > 0 ? [step(`UPDATE ${temporary} SET ${conversions.join(', ')}`)] : []),
  ];
}

/** Like `fillTemporary`, with what only a load needs. */
export function stageForLoad(work: PreparedLoad, job: Job): Steps {
  const comparing = requireValues(work, job, {
    table: job.temporary,
    columns: storedColumns(job),
    summedAs: (column) => stagedValue(job, column),
    advice: 'Restore the files of its server instead.',
  });
  const zoning = needsZones(job) ? findZones(job.temporary, zonesOf(job)) : [];
  return [...fillTemporary(work, job), step(...comparing), step(...zoning)];
}

/** Returns the statements that insert the rows of the temporary table, which has the alias `saved_row` in the condition. */
export function insertSaved(
  job: Job,
  table: string,
  columns: readonly Column[],
  condition = 'TRUE',
) {
  const kept = keptColumns(job.migration);
  const insert = (written: readonly Column[], ...conditions: string[]) => {
    const names = quotedList(written.map(({ name }) => name));
    return `INSERT INTO ${table} (${names}) SELECT ${names} FROM ${job.temporary} AS saved_row
      WHERE ${[...conditions, condition].join(' AND ')}`;
  };
  const insertWhere = (zone: string) =>
    kept.length === 0
      ? [insert(columns, zone)]
      : [
          insert([...columns, ...kept], zone, IS_PRESENT),
          insert(columns, zone, `NOT ${IS_PRESENT}`),
        ];
  if (needsZones(job)) return inEachZone(insertWhere);
  return job.migration.added.length > 0 ? inServerZone(insertWhere('TRUE')) : insertWhere('TRUE');
}

export function requireAllRows({ saved }: Job, table: string): string {
  return refuseUnless(
    `(SELECT COUNT(*) FROM ${table}) = ${saved.rows.count}`,
    `${saved.name} did not get all of its rows.`,
  );
}

/** A default value names the database of its sequence. */
export function withSequencesOf(database: string, { extract }: PreparedLoad, text: string): string {
  return text.replaceAll(`val(${quoted(extract.database)}.`, () => `val(${quoted(database)}.`);
}

/** Creates a table in the current database, with the rows of its temporary table. */
export function createFromTemporary(
  work: PreparedLoad,
  job: Job,
  table: string,
  database: string,
): Steps {
  const { saved, isCopy } = job;
  const history = work.catalog.loadsHistory && !isCopy ? saved.history : undefined;
  const columns = storedColumns(job).filter(({ generated }) =>
    generated === 'ROW START' ? history : isCopy || generated === '',
  );
  const definition = isCopy
    ? plainDefinition(saved, [...columns.map(columnLine), ...keyLines('PRIMARY KEY', keyOf(saved))])
    : withSequencesOf(database, work, saved.definition);
  return [
    step(`CREATE TABLE ${table} ${definition}`),
    ...(history ? [insertRows(work.extract, history, table)] : []),
    ...(saved.rows.count > 0 ? [step(...insertSaved(job, table, columns))] : []),
    step(...requireValues(work, job, { table, columns: saved.columns, advice: COPY_ADVICE })),
  ];
}

/** A dropped table may have given out later keys. A new row must not inherit the rows that still refer to them. */
export function skipReferredKeys(
  work: PreparedLoad,
  job: Job,
  database: string,
  table: string,
): string[] {
  const counter = job.saved.columns.find(drawsNumbers);
  if (counter === undefined || job.isCopy) return [];
  return work.catalog.foreignKeys
    .filter(({ parent }) => jobAt(work, parent) === job && parent.columns.includes(counter.name))
    .flatMap(({ child, parent }) => {
      const column = quoted(child.columns[parent.columns.indexOf(counter.name)] ?? '');
      const next = `(SELECT MAX(${column}) + 1 FROM ${quoted(child.database, child.table)})`;
      return raiseCounter(database, table, next);
    });
}

/** The values that an index compares, in a table or an alias. */
export function keyValues({ parts }: Index, table: string): string[] {
  return parts.map(({ column, length }) =>
    length > 0 ? `LEFT(${table}.${quoted(column)}, ${length})` : `${table}.${quoted(column)}`,
  );
}

/** A condition for a row of this table, and one with the alias `saved_row`. */
export function sameKey({ parts }: Index, table: string): string {
  return parts
    .map(({ column }) => `${table}.${quoted(column)} = saved_row.${quoted(column)}`)
    .join(' AND ');
}

/** Like `sameKey`. It compares bytes, because a collation may ignore case and spaces. */
export function sameValues({ migration }: Job, table: string): string {
  return sameColumns([...writtenColumns(migration), ...recomputedColumns(migration)], table);
}

export function sameColumns(columns: readonly Column[], table: string): string {
  const conditions = columns.map((column) => {
    const values = [table, 'saved_row'].map((side) => `${side}.${quoted(column.name)}`);
    if (hasLabels(column)) return values.map((value) => `CAST(${value} AS UNSIGNED)`).join(' <=> ');
    const isText = column.collation !== '' || column.type === 'json' || isBinary(column);
    // A cast gives NULL for a value that is larger than a packet.
    if (isText)
      return `IFNULL(${values.map((value) => `CAST(${value} AS BINARY)`).join(' = ')}, ${values.join(' <=> ')})`;
    return values.join(' <=> ');
  });
  return conditions.join(' AND ') || 'TRUE';
}

/** A condition: this table lacks the row with the alias `saved_row`. Without a key, all values have to match. */
export function isMissing(job: Job, table: string, alias: string): string {
  const key = matchingKey(job);
  return `NOT EXISTS (SELECT 1 FROM ${table} AS ${alias} WHERE ${key ? sameKey(key, alias) : sameValues(job, alias)})`;
}
