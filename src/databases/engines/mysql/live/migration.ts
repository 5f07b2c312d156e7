/* How the saved columns fit those that a table has now. */
import type { Obstacle } from '../../../liveEngine';
import { isStoredGenerated, ownColumns } from './catalog';
import type { Column, Table } from './format';
import { hasLabels } from './rows';

interface Pair {
  saved: Column;
  present: Column;
}

export interface Migration {
  /** With the same type on both sides. */
  same: Pair[];
  converted: Pair[];
  added: Column[];
  dropped: Column[];
  /** A dropped and an added column of one type, at the same position. */
  maybeRenamed: Pair[];
}

const namesakeIn = (columns: readonly Column[], { name }: Column) =>
  columns.find((other) => other.name.toLowerCase() === name.toLowerCase());

/** Versions differ in how they print the same type. An earlier release has stored no exact one. */
function hasSameType({ saved, present }: Pair): boolean {
  const signatureOf = ({ type, exactType, collation }: Column) => {
    const known = (saved.exactType && exactType) ?? type;
    return `${known.replace(/^(\w*int|year)\(\d+\)/, '$1')} ${collation.replace('utf8_', 'utf8mb3_')}`;
  };
  return signatureOf(saved) === signatureOf(present);
}

export function migrationOf(savedTable: Table, presentTable: Table): Migration {
  const before = ownColumns(savedTable);
  const now = ownColumns(presentTable);
  const pairs = now.flatMap((present) => {
    const saved = namesakeIn(before, present);
    return saved ? { saved, present } : [];
  });
  const added = now.filter((column) => !namesakeIn(before, column));
  const dropped = before.filter((column) => !namesakeIn(now, column));
  const keptBefore = (column: Column, own: Column[], others: Column[]) =>
    own.slice(0, own.indexOf(column)).filter((earlier) => namesakeIn(others, earlier)).length;
  const maybeRenamed = dropped
    .flatMap((saved) => added.map((present) => ({ saved, present })))
    .filter((pair) => hasSameType(pair) && pair.present.generated === '')
    .filter(
      ({ saved, present }) => keptBefore(saved, before, now) === keptBefore(present, now, before),
    );
  const converted = pairs.filter((pair) => !hasSameType(pair));
  return { same: pairs.filter(hasSameType), converted, added, dropped, maybeRenamed };
}

const isWritable = ({ generated }: Column) => generated === '';

/** The present columns that get saved values. */
export function writtenColumns({ same, converted }: Migration): Column[] {
  return [...same, ...converted].map(({ present }) => present).filter(isWritable);
}

/** The new columns whose present values have to stay with their rows. */
export function keptColumns({ added }: Migration): Column[] {
  return added.filter(isWritable);
}

/** The stored columns that the server has to compute as it did before. */
export function recomputedColumns({ same }: Migration): Column[] {
  return same
    .filter(({ saved, present }) => saved.generated === present.generated)
    .filter(({ saved, present }) => isStoredGenerated(saved) && isStoredGenerated(present))
    .map(({ saved }) => saved);
}

/** Values of one kind can be compared exactly. A TIMESTAMP is apart, because only the application knows a DATETIME's zone. */
export function kindOf(column: Column): string {
  if (column.collation !== '' || hasLabels(column)) return 'text';
  if (/^\w*(binary|blob)/.test(column.type)) return 'binary';
  if (/^((tiny|small|medium|big)?int|decimal)\b/.test(column.type)) return 'number';
  if (/^(float|double)/.test(column.type)) return 'float';
  return column.type.replace(/^datetime/, 'date').replace(/\W.*/s, '');
}

function conversionText({ present }: Pair): string {
  return `The column ${present.name} is ${typeText(present)} now, which would change its saved values.`;
}

const typeText = ({ type, exactType = type, collation }: Column) =>
  `${exactType} ${collation}`.trim();

/** Those that need no look at the rows. */
export function migrationObstacles({ same, converted, maybeRenamed }: Migration): Obstacle[] {
  const incomparable = converted.filter(({ saved, present }) => {
    const [before, now] = [kindOf(saved), kindOf(present)];
    return isWritable(present) && before !== now && (before !== 'number' || now !== 'text');
  });
  const renames = maybeRenamed.map(
    ({ saved, present }) =>
      `The column ${saved.name} may have been renamed to ${present.name}, which would not get its saved values.`,
  );
  const isOtherTable = same.length + converted.length + maybeRenamed.length === 0;
  const unrelated = isOtherTable
    ? ['The table has none of its saved columns, so its rows would be empty.']
    : [];
  return [...incomparable.map(conversionText), ...renames, ...unrelated].map((text) => ({
    code: 'columnsChanged',
    text,
  }));
}

export const drawsNumbers = ({ extra }: Column): boolean => extra.includes('auto_increment');

function addedText(column: Column): string {
  const keeps = `The new column ${column.name} keeps its values`;
  if (!isWritable(column)) return `The new column ${column.name} is computed.`;
  if (drawsNumbers(column)) return `${keeps}, and rows that come back get new numbers.`;
  if (column.hasDefault) return `${keeps}, and rows that come back get its default.`;
  return column.isNullable ? `${keeps}, and rows that come back get NULL.` : `${keeps}.`;
}

/** Says what each changed column gets. */
export function migrationNotes(migration: Migration): string[] {
  if (migrationObstacles(migration).length > 0) return [];
  const { added, dropped, converted } = migration;
  return [
    ...added.map(addedText),
    ...dropped.map(
      ({ name }) => `The column ${name} was dropped, so its saved values are left out.`,
    ),
    ...converted.map(
      ({ present }) => `The column ${present.name} gets its saved values as ${typeText(present)}.`,
    ),
  ];
}
