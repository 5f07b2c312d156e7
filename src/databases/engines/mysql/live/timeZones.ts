/*
 * A stored column that is generated from a TIMESTAMP has the value for the time zone of the session that wrote its row.
 * So each saved row is tried in all zones, and is written in the first one that gives its saved values.
 */
import { isStoredGenerated } from './catalog';
import { clauseOf } from './exactLabels';
import type { Column, SavedTable } from './format';
import { quoted, STAGE } from './sql';

/** The column of a temporary table with the number of each row's zone. */
export const ZONE = `${STAGE}_zone`;
export const USUAL_ZONE = "SET time_zone = '+00:00'";
const SERVER_ZONE = '@@global.time_zone';

function offsetOf(minutes: number): string {
  const size = Math.abs(minutes);
  const rest = String(size % 60).padStart(2, '0');
  return `'${minutes < 0 ? '-' : '+'}${Math.floor(size / 60)}:${rest}'`;
}

/** From -12:00 to +13:00, which is the limit of MariaDB. */
const HALF_HOURS = Array.from({ length: 51 }, (_, at) => (at - 24) * 30);
const ZONES = [SERVER_ZONE, ...[0, ...HALF_HOURS, 345, 525, 765].map(offsetOf)];

type Defined = Pick<SavedTable, 'columns' | 'definition'>;

export function zonedColumns({
  columns,
  definition,
}: Defined): (Column & { expression: string })[] {
  const isTime = ({ type }: Column) => type.startsWith('timestamp');
  const times = columns.filter(isTime).map(({ name }) => quoted(name));
  return columns.filter(isStoredGenerated).flatMap((column) => {
    const [, expression] =
      /GENERATED ALWAYS AS (\(.*\)) STORED/.exec(clauseOf(definition, column)) ?? [];
    if (expression === undefined) return [];
    const usesTime =
      times.some((name) => expression.includes(name)) || /unix_?time/.test(expression);
    return usesTime || isTime(column) ? { ...column, expression } : [];
  });
}

/** Returns the statements that set the zone of each row. A row that fits none gets the server's. */
export function findZones(temporary: string, columns: ReturnType<typeof zonedColumns>): string[] {
  const fits = columns.map(({ name, expression }) => `${expression} <=> ${quoted(name)}`);
  const trials = ZONES.flatMap((zone, number) => [
    `SET time_zone = ${zone}`,
    `UPDATE ${temporary} SET ${ZONE} = ${number} WHERE ${ZONE} IS NULL AND ${fits.join(' AND ')}`,
  ]);
  return [...trials, `UPDATE ${temporary} SET ${ZONE} = 0 WHERE ${ZONE} IS NULL`, USUAL_ZONE];
}

/** Runs statements for the rows of each zone. @param writeWhere gets a condition for these rows */
export function inEachZone(writeWhere: (condition: string) => string[]): string[] {
  const writes = ZONES.flatMap((zone, number) => [
    `SET time_zone = ${zone}`,
    ...writeWhere(`${ZONE} = ${number}`),
  ]);
  return [...writes, USUAL_ZONE];
}

/** A default such as NOW() is meant for the server's zone. */
export function inServerZone(statements: readonly string[]): string[] {
  return [`SET time_zone = ${SERVER_ZONE}`, ...statements, USUAL_ZONE];
}
