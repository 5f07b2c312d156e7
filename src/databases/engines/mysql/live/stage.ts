/* Statements that put saved rows where no program sees them, and compare them with the present rows. */
import { keyOf, periodOf, writableColumns } from './catalog';
import type { Column, Index, Table } from './format';
import { hasLabels, insertRows, isBinary } from './rows';
import { refuseUnless, step, type Steps } from './session';
import { quoted, quotedList } from './sql';
import type { Job, Work } from './work';

/** A replica must get the rows, because it lacks our temporary tables. A table must get no key that it did not have. */
export function begin({ catalog, home }: Work): string {
  const privileged = `SET binlog_format = 'ROW', innodb_strict_mode = 0
    /*!80013 , sql_require_primary_key = 0 */ /*!80030 , sql_generate_invisible_primary_key = 0 */`;
  return step(`USE ${quoted(home)}`, ...(catalog.isSuperuser ? [privileged] : []));
}

export function requireUnchanged({ catalog }: Work): string {
  const sentence = 'Another session has changed the definition of a table during the restore.';
  return refuseUnless(catalog.isUnchanged, sentence);
}

/** The key by which saved rows are matched with the present ones. */
export function matchingKey({ mode, present }: Job): Index | undefined {
  return mode === 'create' || !present ? undefined : keyOf(present);
}

function storedColumns({ saved }: Job): Column[] {
  const known = [...saved.columns, periodOf(saved.columns).start];
  return saved.rows.columns.flatMap((stored) => known.find(({ name }) => name === stored) ?? []);
}

/** The engine for a copy of rows. These two allow wider rows than InnoDB. */
export function plainEngine({ engine }: Table): string {
  return ['MYISAM', 'ARIA'].includes(engine) ? engine : 'InnoDB';
}

function plainDefinition(
  table: Table,
  columns: readonly Column[],
  kind: string,
  key: Index | undefined,
): string {
  const lines = columns.map(
    ({ name, type, collation, isNullable }) =>
      `${quoted(name)} ${type} ${collation && `COLLATE ${collation}`} ${isNullable ? 'NULL' : 'NOT NULL'}`,
  );
  const parts = key?.parts.map(
    ({ column, length }) => quoted(column) + (length > 0 ? `(${length})` : ''),
  );
  if (parts) lines.push(`${kind} (${parts.join(', ')})`);
  return `(${lines.join(', ')}) ENGINE = ${plainEngine(table)}`;
}

export function fillTemporary({ extract }: Work, job: Job): Steps {
  const { saved, temporary } = job;
  const columns = storedColumns(job).map((column) =>
    hasLabels(column) ? { ...column, type: 'bigint unsigned', collation: '' } : column,
  );
  return [
    step(
      `CREATE TEMPORARY TABLE ${temporary} ${plainDefinition(saved, columns, 'KEY', matchingKey(job))}`,
    ),
    insertRows(extract, saved.rows, temporary),
    step(requireAllRows(job, temporary)),
  ];
}

export function requireAllRows({ saved }: Job, table: string): string {
  return refuseUnless(
    `(SELECT COUNT(*) FROM ${table}) = ${saved.rows.count}`,
    `${saved.name} did not get all of its rows.`,
  );
}

/** A default value names the database of its sequence. */
export function withSequencesOf(database: string, { extract }: Work, text: string): string {
  return text.replaceAll(`val(${quoted(extract.database)}.`, () => `val(${quoted(database)}.`);
}

/** Creates a table in the current database, with the rows of its temporary table. */
export function createFromTemporary(work: Work, job: Job, table: string, database: string): Steps {
  const { saved, isCopy, temporary } = job;
  const history = work.catalog.loadsHistory && !isCopy ? saved.history : undefined;
  const columns = storedColumns(job).filter(({ generated }) =>
    generated === 'ROW START' ? history : isCopy || generated === '',
  );
  const names = quotedList(columns.map(({ name }) => name));
  const definition = isCopy
    ? plainDefinition(saved, columns, 'PRIMARY KEY', keyOf(saved))
    : withSequencesOf(database, work, saved.definition);
  return [
    step(`CREATE TABLE ${table} ${definition}`),
    ...(history ? [insertRows(work.extract, history, table)] : []),
    ...(saved.rows.count > 0
      ? [step(`INSERT INTO ${table} (${names}) SELECT ${names} FROM ${temporary}`)]
      : []),
  ];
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
export function sameValues({ saved }: Job, table: string): string {
  const conditions = writableColumns(saved).map((column) => {
    const values = [table, 'saved_row'].map((side) => `${side}.${quoted(column.name)}`);
    if (hasLabels(column)) return values.map((value) => `CAST(${value} AS UNSIGNED)`).join(' <=> ');
    const isText = column.collation !== '' || column.type === 'json' || isBinary(column);
    // A cast gives NULL for a value that is larger than a packet.
    if (isText)
      return `IFNULL(${values.map((value) => `CAST(${value} AS BINARY)`).join(' = ')}, ${values.join(' <=> ')})`;
    return values.join(' <=> ');
  });
  return conditions.join(' AND ');
}

/** A condition: this table lacks the key of the row with the alias `saved_row`. */
export function isMissing(key: Index, table: string, alias: string): string {
  return `NOT EXISTS (SELECT 1 FROM ${table} AS ${alias} WHERE ${sameKey(key, alias)})`;
}
