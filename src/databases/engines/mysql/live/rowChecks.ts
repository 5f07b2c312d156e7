/* Queries that count the rows which would break a key. The plan runs them, and the load again under its locks. */
import { isDeepStrictEqual } from 'node:util';
import type { Obstacle } from '../../../liveEngine';
import type { Column, ForeignKey, Index } from './format';
import { drawsNumbers, keptColumns, kindOf } from './migration';
import { refuseUnless } from './session';
import { quoted, quotedList, STAGE } from './sql';
import { isMissing, keyValues, matchingKey, sameKey, stagedColumn, stagedValue } from './stage';
import { jobAt, type Job, type PreparedLoad } from './work';

type End = ForeignKey['child'];

interface RowCheck {
  /** The first one gets the obstacle. All need their temporary tables. */
  jobs: [Job, ...Job[]];
  /** Statements that need no lock. */
  prepare: string[];
  /** Expressions, each for a query of its own. */
  counts: string[];
  /** Its text follows a number of rows. */
  obstacle: Obstacle;
  /** The rows are already in that state, or go back to it, so it does not stop the load. */
  isNote?: boolean;
}

/** The references that a deletion has set to NULL, and that come back with their parents. */
interface Link {
  /** The child, and then the parent. */
  jobs: [Job, Job];
  prepare: string[];
  /** An expression. */
  count: string;
  update: string;
}

/** A real table that a query reads. LOCK TABLES must name each alias. */
interface Use {
  table: string;
  alias: string;
}

export class RowChecks {
  readonly uses: Use[] = [];
  readonly checks: RowCheck[];
  readonly links: Link[];

  constructor(private readonly work: PreparedLoad) {
    this.checks = [
      ...work.foreignKeys.flatMap((key, at) => this.#orphans(key, at) ?? []),
      ...work.jobs.flatMap((job) =>
        job.mode === 'create'
          ? []
          : (job.present?.indexes ?? []).flatMap((index) => this.#duplicates(job, index) ?? []),
      ),
      ...work.jobs.flatMap((job) => [...this.#conversions(job), ...this.#newColumns(job)]),
    ];
    this.links = work.foreignKeys.flatMap((key, at) => this.#link(key, at) ?? []);
  }

  #use(database: string, table: string): Use {
    const use = { table: quoted(database, table), alias: `${STAGE}_use_${this.uses.length}` };
    this.uses.push(use);
    return use;
  }

  /** A condition for the row with the alias `saved_row`. */
  #isLoaded(job: Job): string {
    return job.mode === 'add' ? this.#isMissing(job) : 'TRUE';
  }

  #isMissing(job: Job): string {
    const { table, alias } = this.#use(this.work.database, job.name);
    return isMissing(job, table, alias);
  }

  /** The saved values that a column's present type would change. */
  *#conversions(job: Job): Generator<RowCheck> {
    const { same, converted } = job.migration;
    for (const pair of [...same, ...converted]) {
      const { saved, present } = pair;
      if (present.generated !== '') continue;
      const name = quoted(present.name);
      if (saved.isNullable && !present.isNullable) {
        const condition = `${name} IS NULL AND ${this.#isLoaded(job)}`;
        yield columnCheck(job, condition, `would violate NOT NULL in the column ${present.name}`);
      }
      if (!converted.includes(pair)) continue;
      const values =
        kindOf(present) === 'text'
          ? [name, stagedValue(job, saved)].map(
              (value) => `CAST(CONVERT(${value} USING utf8mb4) AS BINARY)`,
            )
          : [name, quoted(stagedColumn(job, saved).name)];
      const text = `would not keep the saved value in the column ${present.name}, which is ${present.type} now`;
      yield columnCheck(job, `NOT (${values.join(' <=> ')})`, text);
    }
  }

  /** The values that a new column would lose, or would have to invent. */
  *#newColumns(job: Job): Generator<RowCheck> {
    const hasKey = matchingKey(job) !== undefined;
    for (const column of keptColumns(job.migration)) {
      if (!column.isNullable && !column.hasDefault && !drawsNumbers(column)) {
        const text = `would violate NOT NULL, because the new column ${column.name} has no default`;
        yield columnCheck(job, hasKey ? this.#isMissing(job) : 'TRUE', text);
      }
      if (hasKey || job.mode === 'add') continue;
      const { table, alias } = this.#use(this.work.database, job.name);
      const text = `would lose the value in the new column ${column.name}, because the table had no key`;
      yield columnCheck(job, hasOwnValue(column), text, `${table} AS ${alias}`);
    }
  }

  #link({ child, parent, setsNull }: ForeignKey, at: number): Link | undefined {
    const { database, home } = this.work;
    const [childJob, parentJob] = [jobAt(this.work, child), jobAt(this.work, parent)];
    const key = childJob && matchingKey(childJob);
    if (!setsNull || !childJob?.isRelated || !key || !parentJob?.present) return undefined;
    const parents = quoted(home, `${STAGE}_linked_${at}`);
    const own = this.#use(database, childJob.name);
    const other = this.#use(database, parentJob.name);
    const saved = valuesOf(child, 'saved_row');
    const joined = `${own.table} AS ${own.alias} JOIN ${childJob.temporary} AS saved_row ON ${sameKey(key, own.alias)}
      JOIN ${parents} AS parents ON ${areEqual(valuesOf(parent, 'parents'), saved)}
      LEFT JOIN ${other.table} AS ${other.alias} ON ${areEqual(valuesOf(parent, other.alias), saved)}`;
    const cleared = [...valuesOf(child, own.alias), ...valuesOf(parent, other.alias)];
    const condition = cleared.map((value) => `${value} IS NULL`).join(' AND ');
    // The deletion has not changed these either.
    const times = childJob.present?.columns.filter(({ extra }) => /on update/i.test(extra)) ?? [];
    const assignments = [
      ...child.columns.map((name) => `${own.alias}.${quoted(name)} = saved_row.${quoted(name)}`),
      ...times.map(({ name }) => `${own.alias}.${quoted(name)} = ${own.alias}.${quoted(name)}`),
    ];
    return {
      jobs: [childJob, parentJob],
      prepare: [copyOfKeys(parentJob, parent, parents)],
      count: `(SELECT COUNT(*) FROM ${joined} WHERE ${condition})`,
      update: `UPDATE ${joined} SET ${assignments.join(', ')} WHERE ${condition}`,
    };
  }

  #exists({ database, table }: End): boolean {
    const { catalog } = this.work;
    return (
      !catalog.isSame(database, this.work.database) ||
      catalog.tables.some(({ name }) => catalog.isSame(name, table))
    );
  }

  /** A condition: the present table has a row with these values. */
  #hasNow(end: End, values: readonly string[]): string {
    if (!this.#exists(end)) return 'FALSE';
    const { table, alias } = this.#use(end.database, end.table);
    return `EXISTS (SELECT 1 FROM ${table} AS ${alias} WHERE ${areEqual(valuesOf(end, alias), values)})`;
  }

  #orphans(
    { child, parent, isInBackup }: PreparedLoad['foreignKeys'][number],
    at: number,
  ): RowCheck | undefined {
    const { database, home, isWhole, isSafetyBackup = false } = this.work;
    const childJob = jobAt(this.work, child);
    const parentJob = jobAt(this.work, parent);
    const [first, ...others] = [childJob, parentJob].filter((job) => job !== undefined);
    const keepsChildren = !childJob || childJob.mode === 'add';
    const keepsParents = !parentJob || parentJob.mode === 'add';
    const isAsInBackup =
      isInBackup && !keepsChildren && (!keepsParents || (isWhole && parent.database === database));
    if (!first || isAsInBackup || (!childJob && keepsParents)) return undefined;

    // It has an index, and MySQL can't use a temporary table twice in a query.
    const parents = quoted(home, `${STAGE}_parents_${at}`);
    const hasParent = (values: readonly string[]) => {
      const kept = keepsParents ? this.#hasNow(parent, values) : 'FALSE';
      if (!parentJob) return kept;
      return `(${kept} OR EXISTS (SELECT 1 FROM ${parents} AS saved_row
        WHERE ${areEqual(valuesOf(parent, 'saved_row'), values)} AND ${this.#isLoaded(parentJob)}))`;
    };
    const lacksParent = !childJob && !this.#exists(parent);
    const countIn = (source: string, alias: string, isNew: (values: string[]) => string) => {
      const values = valuesOf(child, alias);
      const refers = values.map((value) => `${value} IS NOT NULL`).join(' AND ');
      return `(SELECT COUNT(*) FROM ${source} AS ${alias} WHERE ${refers} AND NOT ${hasParent(values)} AND ${isNew(values)})`;
    };
    const counts = [];
    if (childJob) {
      const loaded = `(SELECT ${quotedList(child.columns)} FROM ${childJob.temporary} AS saved_row WHERE ${this.#isLoaded(childJob)})`;
      const isNew = (values: string[]) =>
        childJob.mode === 'create'
          ? 'TRUE'
          : `(${this.#hasNow(parent, values)} OR NOT ${this.#hasNow(child, values)})`;
      counts.push(countIn(loaded, 'child', isNew));
    }
    if (keepsChildren && !keepsParents) {
      const { table, alias } = this.#use(child.database, child.table);
      counts.push(
        countIn(table, alias, (values) => (lacksParent ? 'TRUE' : this.#hasNow(parent, values))),
      );
    }
    const nameOf = (end: End) =>
      end.database === database ? end.table : `${end.database}.${end.table}`;
    const related = [child, parent].filter(
      (end) => isInBackup && end.database === database && !jobAt(this.work, end),
    );
    const text = `of ${nameOf(child)} would refer to rows that ${nameOf(parent)} lacks.`;
    return {
      jobs: [first, ...others],
      prepare: parentJob ? [copyOfKeys(parentJob, parent, parents)] : [],
      counts,
      obstacle: { code: 'foreignKeys', text, tables: related.map(({ table }) => table) },
      isNote: lacksParent || isSafetyBackup,
    };
  }

  /** An index over an expression is left to the load, which then fails as a whole. */
  #duplicates(job: Job, index: Index): RowCheck | undefined {
    if (
      !index.isUnique ||
      !index.parts.every(({ column }) => job.saved.rows.columns.includes(column))
    )
      return undefined;
    const values = keyValues(index, 'saved_row');
    const loaded = () =>
      `${job.temporary} AS saved_row WHERE ${[...values.map((value) => `${value} IS NOT NULL`), this.#isLoaded(job)].join(' AND ')}`;
    const counts = [];
    const isConverted = job.migration.converted.some(({ present }) =>
      index.parts.some(({ column }) => column === present.name),
    );
    if (isConverted || !job.saved.indexes.some((saved) => isDeepStrictEqual(saved, index)))
      counts.push(`(SELECT COUNT(*) - COUNT(DISTINCT ${values.join(', ')}) FROM ${loaded()})`);
    if (job.mode === 'add') {
      const { table, alias } = this.#use(this.work.database, job.name);
      const present = `SELECT ${keyValues(index, alias).join(', ')} FROM ${table} AS ${alias}`;
      counts.push(`(SELECT COUNT(*) FROM ${loaded()} AND (${values.join(', ')}) IN (${present}))`);
    }
    const text = `of ${job.name} would repeat a value of its unique key ${index.name}.`;
    return { jobs: [job], prepare: [], counts, obstacle: { code: 'duplicates', text } };
  }
}

/** Returns statements that fail if the check finds a row. */
export function enforce({ counts, obstacle, isNote }: RowCheck): string[] {
  return isNote ? [] : counts.map((count) => refuseUnless(`${count} = 0`, `Rows ${obstacle.text}`));
}

function columnCheck(
  job: Job,
  condition: string,
  text: string,
  source = `${job.temporary} AS saved_row`,
): RowCheck {
  const counts = [`(SELECT COUNT(*) FROM ${source} WHERE ${condition})`];
  const obstacle: Obstacle = { code: 'columnsChanged', text: `of ${job.name} ${text}.` };
  return { jobs: [job], prepare: [], counts, obstacle };
}

/** A condition: the column has more than a new row would get. MySQL has no DEFAULT() of an expression. */
function hasOwnValue({ name, hasDefault, extra }: Column): string {
  const isConstant = hasDefault && !extra.includes('DEFAULT_GENERATED');
  return `NOT (${quoted(name)} <=> ${isConstant ? `DEFAULT(${quoted(name)})` : 'NULL'})`;
}

function copyOfKeys(job: Job, { columns }: End, name: string): string {
  const key = matchingKey(job)?.parts.map(({ column }) => column);
  // Without a key, all values tell whether a row is added.
  const own = key ?? (job.mode === 'add' ? job.saved.rows.columns : []);
  return `CREATE TEMPORARY TABLE ${name} (KEY (${quotedList(columns)})) ENGINE = InnoDB
    SELECT ${quotedList([...new Set([...columns, ...own])])} FROM ${job.temporary}`;
}

function valuesOf({ columns }: End, alias: string): string[] {
  return columns.map((column) => `${alias}.${quoted(column)}`);
}

function areEqual(left: readonly string[], right: readonly string[]): string {
  return `(${left.join(', ')}) = (${right.join(', ')})`;
}
