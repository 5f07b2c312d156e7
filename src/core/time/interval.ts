import { fromWallTime, toWallTime } from './timeZone';

/** `s` seconds, `m` minutes, `h` hours, `d` days, `w` weeks, `M` months, `y` years. */
export type IntervalUnit = 's' | 'm' | 'h' | 'd' | 'w' | 'M' | 'y';

export interface Interval {
  /** A whole number of units, 1 or more. */
  number: number;
  unit: IntervalUnit;
}

/** Where the backups are stored. Platforms support neither seconds nor minutes. */
export type StorageKind = 'platform' | 'backupFolder';

const INTERVAL_PATTERN = /^([1-9]\d{0,3})([smhdwMy])$/;
const HOUR = 3_600_000;
const DAY = 24 * HOUR;
export const UNIT_NAMES = {
  s: 'second',
  m: 'minute',
  h: 'hour',
  d: 'day',
  w: 'week',
  M: 'month',
  y: 'year',
} as const;
/** The units with a fixed length, in milliseconds. A day has 24 hours, as in UTC. */
const FIXED_UNIT_MS: Partial<Record<IntervalUnit, number>> = {
  s: 1000,
  m: 60_000,
  h: HOUR,
  d: DAY,
  w: 7 * DAY,
};
/** The mean over 400 calendar years, used only for comparing. */
const MEAN_MONTH_MS = (146_097 * DAY) / 4800;
/** 1 January 1970 was a Thursday; weeks begin on Monday. */
const DAYS_BEFORE_THURSDAY = 3;

/** Parses `2h` or `1M`. Returns undefined if the text is invalid. */
export function parseInterval(
  text: string,
  storage: StorageKind = 'platform',
): Interval | undefined {
  const [, number, unit] = INTERVAL_PATTERN.exec(text) ?? [];
  if (number === undefined || unit === undefined) return undefined;
  if (storage === 'platform' && /[sm]/.test(unit)) return undefined;
  return { number: Number(number), unit: unit as IntervalUnit };
}

/** Returns why an interval is invalid, for validation while the user types. */
export function intervalProblem(
  text: string,
  storage: StorageKind = 'platform',
): string | undefined {
  if (parseInterval(text, storage) !== undefined) return undefined;
  if (text.trim() === '') return 'An interval is a number and a unit: 2h, 1d, 1w, 1M or 1y.';
  if (text !== text.trim()) return 'No spaces: 2h, 1d, 1w, 1M or 1y.';
  const [, digits = '', unit = ''] = /^(\d*)(.*)$/s.exec(text) ?? [];
  if (digits === '') return 'Start with a number: 2h, 1d, 1w, 1M or 1y.';
  if (/^0+$/.test(digits)) return 'The number must be at least 1.';
  if (digits.startsWith('0')) return 'The number must not start with 0.';
  if (digits.length > 4) return 'The number must be at most 9999.';
  if (unit === '') return 'Add a unit after the number: h, d, w, M or y.';
  if (unit === 'm' && storage === 'platform')
    return 'For months, write a capital M. Minutes are not supported.';
  if (/^[HDWY]$/.test(unit)) return `Write the unit as a small ${unit.toLowerCase()}.`;
  return 'Use the unit h (hours), d (days), w (weeks), M (months) or y (years).';
}

/** `every day`, `every 2 weeks`. */
export function formatInterval({ number, unit }: Interval): string {
  return number === 1 ? `every ${UNIT_NAMES[unit]}` : `every ${number} ${UNIT_NAMES[unit]}s`;
}

/** Parses and formats a backup folder's interval: `every 2 weeks`. Invalid text is returned unchanged. */
export function formatIntervalText(interval: string): string {
  const parsed = parseInterval(interval, 'backupFolder');
  return parsed === undefined ? interval : formatInterval(parsed);
}

/**
 * Adds an interval `times` times, which may be negative, using the UTC calendar. Months and years keep their day, or
 * use the last day of a shorter month. It always counts from `date`, so that the 31st comes back.
 */
export function addInterval(date: Date, { number, unit }: Interval, times = 1): Date {
  const length = FIXED_UNIT_MS[unit];
  if (length !== undefined) return new Date(date.getTime() + length * number * times);
  const months = (unit === 'y' ? 12 : 1) * number * times;
  const moved = new Date(date);
  moved.setUTCDate(1);
  moved.setUTCMonth(moved.getUTCMonth() + months);
  moved.setUTCDate(Math.min(date.getUTCDate(), daysOfMonth(moved)));
  return moved;
}

/**
 * Returns the consecutive number of the calendar interval that contains a time. It never decreases as time goes on.
 * Days, weeks (from Monday), months and years use the time zone. Hours, minutes and seconds use UTC, so that clock
 * changes don't affect their length. Multiples of a unit count from a fixed origin, independent of any backup.
 *
 * @param time milliseconds since 1970
 * @param zone an Intl name, `Europe/Berlin`. Default: UTC
 * @throws RangeError if the zone is invalid
 */
export function bucketOf(time: number, { number, unit }: Interval, zone?: string): number {
  return Math.floor(
    unitsBefore(dependsOnZone(unit) ? toWallTime(time, zone) : time, unit) / number,
  );
}

/**
 * Returns the start of the calendar interval that contains a time, in milliseconds since 1970.
 *
 * @param after wall-clock milliseconds to add: a time of day, for intervals of days or longer. The result may then be
 *   later than `time`. A time that the clock skips becomes the moment of the jump
 */
export function startOfBucket(time: number, interval: Interval, zone?: string, after = 0): number {
  return startOf(bucketOf(time, interval, zone), interval, zone, after);
}

/** Like `startOfBucket`, for the next interval. Days that a zone skips are left out. */
export function nextBucket(time: number, interval: Interval, zone?: string, after = 0): number {
  const next = startOf(bucketOf(time, interval, zone) + 1, interval, zone, 0);
  return after === 0 ? next : startOfBucket(next, interval, zone, after);
}

/** Negative if `a` is shorter. Months and years count with their mean length. */
export function compareIntervals(a: Interval, b: Interval): number {
  return meanLength(a) - meanLength(b);
}

/** Whether the start of the unit depends on the time zone. */
function dependsOnZone(unit: IntervalUnit): boolean {
  return unit === 'd' || unit === 'w' || unit === 'M' || unit === 'y';
}

/** Returns the start of the interval with this number. */
function startOf(
  bucket: number,
  { number, unit }: Interval,
  zone: string | undefined,
  after: number,
): number {
  const units = bucket * number;
  if (!dependsOnZone(unit)) return units * (FIXED_UNIT_MS[unit] ?? NaN) + after;
  return fromWallTime(wallTimeOfUnit(units, unit) + after, zone);
}

/** Returns the wall-clock time at which a unit starts, given its number from `unitsBefore`. */
function wallTimeOfUnit(units: number, unit: IntervalUnit): number {
  if (unit === 'd') return units * DAY;
  if (unit === 'w') return (units * 7 - DAYS_BEFORE_THURSDAY) * DAY;
  const first = new Date(0);
  if (unit === 'y') first.setUTCFullYear(units, 0, 1);
  else first.setUTCFullYear(Math.floor(units / 12), units - Math.floor(units / 12) * 12, 1);
  return first.getTime();
}

function unitsBefore(time: number, unit: IntervalUnit): number {
  if (unit === 'h') return Math.floor(time / HOUR);
  if (unit === 's' || unit === 'm') return Math.floor(time / (unit === 's' ? 1000 : 60_000));
  const days = Math.floor(time / DAY);
  if (unit === 'd') return days;
  if (unit === 'w') return Math.floor((days + DAYS_BEFORE_THURSDAY) / 7);
  const date = new Date(time);
  const year = date.getUTCFullYear();
  return unit === 'y' ? year : year * 12 + date.getUTCMonth();
}

function meanLength({ number, unit }: Interval): number {
  return number * (FIXED_UNIT_MS[unit] ?? (unit === 'y' ? 12 : 1) * MEAN_MONTH_MS);
}

function daysOfMonth(date: Date): number {
  const last = new Date(date);
  last.setUTCMonth(last.getUTCMonth() + 1, 0);
  return last.getUTCDate();
}
