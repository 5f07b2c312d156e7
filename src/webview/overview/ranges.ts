import type { TimeRange } from '../timeline/axis';

const DAY_MS = 86_400_000;
const MIN_LENGTH_MS = 600_000;

/** The lengths of the time axis, shortest first. */
export const RANGES = [
  { title: 'Day', days: 1 },
  { title: 'Week', days: 7 },
  { title: 'Month', days: 31 },
  { title: 'Quarter', days: 92 },
  { title: 'Year', days: 366 },
  { title: 'All', days: Infinity },
] as const;

export type Range = (typeof RANGES)[number];

/** Returns the shortest range with most of the backups, so that one old backup does not squeeze the others. */
export function defaultRange(times: readonly number[], now: number): Range {
  const hasMost = ({ days }: Range) =>
    times.filter((time) => time >= now - days * DAY_MS).length >= 0.75 * times.length;
  return RANGES.find(hasMost) ?? RANGES[0];
}

export function timeRangeOf({ days }: Range, times: readonly number[], now: number): TimeRange {
  const from =
    days === Infinity
      ? times.reduce((a, b) => Math.min(a, b), now - MIN_LENGTH_MS)
      : now - days * DAY_MS;
  return { from, until: now };
}
