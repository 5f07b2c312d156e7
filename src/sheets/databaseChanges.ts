import { isLiveLoad } from '../core/model/changeGuards';
import type { AnyPlan, PlannedChange } from '../core/model/plan';
import type { DatabaseChange, TableChange } from '../core/ports';
import { type Fact, type Notice, type Section, applicableEntries } from '../core/model/sheet';
import { isActiveChange } from '../core/model/restoreChoices';
import { rowNounOf, tableNounOf } from '../core/model/tableNouns';
import { countText, counted, truncatedListText } from '../text/figures';
import { aboutText, rowCountText, serverNameOf } from './databases';

// A database's tables and rows in a comparison, a plan and a result.

/** What the two states are called, as in `500 rows now, 1,240 in the backup`. */
type Sides = readonly [before: string, after: string];

export const PLAN_SIDES: Sides = ['now', 'in the backup'];
const RESULT_SIDES: Sides = ['before', 'restored'];

const MAX_LISTED_TABLES = 8;

/** `orders`, or `orders in shop` if the tables are from several databases. */
function tableNamer(tables: readonly TableChange[]): (table: TableChange) => string {
  const hasSeveral = new Set(tables.map(({ database }) => database)).size > 1;
  return ({ database, name }) =>
    name.replace(/^public\./, '') + (hasSeveral ? ` in ${database}` : '');
}

/** Returns one line for each table, such as `orders: 500 rows now, 1,240 in the backup`. */
export function tableChangeLines(
  { id, state, tables, unlisted, uncounted, isPartial }: DatabaseChange,
  [earlier, later]: Sides,
  limit = MAX_LISTED_TABLES,
): string[] {
  const nameOf = tableNamer(tables);
  const noun = rowNounOf(id);
  const lines = tables.slice(0, limit).map((table) => {
    const { before, after } = table;
    if (after && table.hasOtherValues)
      return `${nameOf(table)}: ${rowCountText(after, noun)}, other values ${later}`;
    const missing = state !== 'unknown' && 'missing';
    const was = before ? rowCountText(before, noun) : missing;
    const is =
      after && (before ? aboutText(after) + countText(after.rows) : rowCountText(after, noun));
    const gone = missing && (later === RESULT_SIDES[1] ? 'deleted' : `missing ${later}`);
    const why = table.isEmptied ? ' (unlogged: only a restore of the dump fills it)' : '';
    return `${nameOf(table)}: ${applicableEntries([was && `${was} ${earlier}`, is ? `${is} ${later}` : gone]).join(', ')}${why}`;
  });
  return applicableEntries([
    ...lines,
    tables.length > limit && `and ${counted(tables.length - limit, 'more table')}`,
    unlisted !== undefined && `${counted(unlisted, 'small table')} not compared`,
    uncounted !== undefined && `${counted(uncounted, 'table')} found, whose rows were not counted`,
    isPartial && 'not compared: what a dump lacks, such as the rows of materialized views',
  ]);
}

/** `Database shop-db-1: 2 tables differ`. */
export function databaseTitle(
  { id, place, state, tables }: DatabaseChange,
  isOver = false,
): string {
  const noun = rowNounOf(id) === 'key' ? 'database' : tableNounOf(id);
  const differ = isOver
    ? `${counted(tables.length, noun)} changed`
    : counted(tables.length, `${noun} differs`, `${noun}s differ`);
  const texts = {
    same: `unchanged ${noun}s and ${rowNounOf(id)}s`,
    sameCounts: `about the same number of ${rowNounOf(id)}s; their values were not compared`,
    changed:
      tables.length > 0
        ? differ
        : `definitions, counters or values ${isOver ? 'were restored' : 'differ'}`,
    unknown: isOver && tables.length === 0 ? 'no rows counted' : counted(tables.length, noun),
  };
  // A dump that is its own place has only one of its server's databases.
  const name = place === id ? id.slice('dump/'.length) : serverNameOf(id);
  return `Database ${name}: ${texts[state]}`;
}

function answerText({ answer }: DatabaseChange): string | undefined {
  // The result has a "yes" in its summary, and the reason for a "no" among its problems.
  if (answer?.works === 'no') return 'It does not work.';
  return answer?.works === 'unknown'
    ? `It is not known whether it works. ${answer.text}`
    : undefined;
}

/** @param isOver whether this is a restore's result, and not its plan */
export function databasesSection(
  databases: readonly DatabaseChange[] | undefined,
  isOver: boolean,
  limit = MAX_LISTED_TABLES,
): Section | undefined {
  const notices = databases?.map((database): Notice => ({
    tone: 'info',
    icon: 'database',
    title: databaseTitle(database, isOver),
    text:
      database.state === 'unknown' && !isOver
        ? 'These tables are in the backup. The present ones were not counted.'
        : answerText(database),
    groups: [
      {
        lines: tableChangeLines(
          withLossesFirst(database),
          isOver ? RESULT_SIDES : PLAN_SIDES,
          Math.max(limit, database.tables.filter(losesRows).length),
        ),
      },
    ],
  }));
  return notices && { id: 'databases', title: 'Tables and rows', notices };
}

/** One side of a comparison in the diff editor. */
export function tablesText(database: DatabaseChange, side: 'before' | 'after'): string {
  const { tables } = database;
  if (tables.length === 0) return side === 'after' ? `${databaseTitle(database)}\n` : '';
  const nameOf = tableNamer(tables);
  return tables
    .map((table) =>
      table[side]
        ? `${nameOf(table)}: ${rowCountText(table[side], rowNounOf(database.id))}${table.hasOtherValues && side === 'after' ? ', other values' : ''}\n`
        : '',
    )
    .join('');
}

const losesRows = ({ before, after }: TableChange) => !after || after.rows < (before?.rows ?? 0);

function withLossesFirst(database: DatabaseChange): DatabaseChange {
  const rankOf = (table: TableChange) => (!table.after ? 0 : losesRows(table) ? 1 : 2);
  return {
    ...database,
    tables: database.tables.toSorted((a, b) => rankOf(a) - rankOf(b)),
  };
}

/** Returns the databases that these changes of a plan are about. */
export function databasesOf(plan: AnyPlan, changes: readonly PlannedChange[]): DatabaseChange[] {
  return ('databases' in plan ? plan.databases : []).filter(({ id, place }) =>
    changes.some((change) => change.id === place || `${change.id}/`.startsWith(`${id}/`)),
  );
}

/** Names every table that is deleted or loses rows, and the first of the others that change. */
export function tableFacts(
  databases: readonly DatabaseChange[],
  escape: (text: string) => string = String,
): { losses: Fact[]; restored: Fact } {
  const tables = databases.flatMap(({ id, state, tables: all }) =>
    (state === 'unknown' ? all.filter(losesRows) : all).map((table) => ({ ...table, dump: id })),
  );
  type Table = (typeof tables)[number];
  const tableNameOf = tableNamer(tables);
  const isOfKeys = ({ dump }: Table) => rowNounOf(dump) === 'key';
  const shortNameOf = (table: Table) =>
    isOfKeys(table) ? `database ${table.database}` : tableNameOf(table);
  const dumpByName = new Map(tables.map((table) => [shortNameOf(table), table.dump]));
  const repeated = new Set(
    tables.filter((table) => dumpByName.get(shortNameOf(table)) !== table.dump).map(shortNameOf),
  );
  const nameOf = (table: Table) => {
    const name = shortNameOf(table);
    return escape(repeated.has(name) ? `${name} on ${serverNameOf(table.dump)}` : name);
  };
  const textOf = (table: Table) => {
    const { before, after } = table;
    if (!after || before?.rows === after.rows) return nameOf(table);
    const noun = rowNounOf(table.dump);
    return `${nameOf(table)} (${before ? rowCountText(before, noun) : 'missing'} now, ${rowCountText(after, noun)} afterwards)`;
  };
  const lossOf = (table: Table) =>
    `${lostRowsText(table, rowNounOf(table.dump))} of ${nameOf(table)}`;
  const wholeNounOf = (table: Table) => (isOfKeys(table) ? 'key' : tableNounOf(table.dump));
  const deleted = tables.filter((table) => !table.after && !isOfKeys(table));
  const reduced = tables.filter((table) => losesRows(table) && !deleted.includes(table));
  const others = tables.filter((table) => !losesRows(table));
  const rowNouns = reduced.map(({ dump }) => rowNounOf(dump));
  const losses: Fact[] = [
    [
      labelOf('Deletes', deleted.map(wholeNounOf)),
      deleted.map(nameOf).join(', '),
      { tone: 'warning' },
    ],
    [labelOf('Deletes', rowNouns), reduced.map(lossOf).join(', '), { tone: 'warning' }],
  ];
  const restored = truncatedListText(others.map(textOf), 3);
  return { losses, restored: [labelOf('Restores', others.map(wholeNounOf)), restored] };
}

function labelOf(verb: string, nouns: readonly string[]): string {
  return `${verb} ${[...new Set(nouns)].map((noun) => `${noun}s`).join(', ')}`;
}

/** Only counts were compared, and each row that was deleted since the backup hides a newer one. */
function lostRowsText({ before, after, isEmptied }: TableChange, noun: string): string {
  if (!before || !after || isEmptied) return `all ${noun}s`;
  const bound = (before.isEstimate ?? after.isEstimate) ? 'about' : 'at least';
  return `${bound} ${counted(before.rows - after.rows, `newer ${noun}`)}`;
}

/** Says which rows come and go in each table or database that is loaded into a running server. */
export function tableLoadTexts({ changes = [] }: AnyPlan): string[] {
  return changes
    .filter(isActiveChange)
    .filter(isLiveLoad)
    .flatMap(({ shortName, reason }) => (reason ? `${shortName}: ${reason}` : []));
}
