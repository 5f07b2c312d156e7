import { type Interval, startOfBucket, UNIT_NAMES } from './interval';
import { toWallTime } from './timeZone';

const MONTHS = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
] as const;
const DAY = 86_400_000;

/** Formats times and intervals for people, relative to today's date. */
export interface DateFormatter {
  /** `21 November`, or `21 November 2025` in another year. */
  day(time: number): string;
  /** `21 November, 14:05`. */
  moment(time: number): string;
  /** The calendar interval that contains a time: `21 November`, `the week of 16 November`, `2026`. */
  interval(time: number, interval: Interval): string;
}

/** @param zone default: UTC */
export function createDateFormatter(now: Date, zone?: string): DateFormatter {
  const thisYear = new Date(toWallTime(now.getTime(), zone)).getUTCFullYear();
  const dayText = (wall: number) => {
    const date = new Date(wall);
    const year = date.getUTCFullYear();
    const day = `${date.getUTCDate()} ${monthName(date)}`;
    return year === thisYear ? day : `${day} ${year}`;
  };
  const day = (time: number) => dayText(toWallTime(time, zone));
  const moment = (time: number) => `${day(time)}, ${timeOfDayText(toWallTime(time, zone), false)}`;
  return {
    day,
    moment,
    interval: (time, interval) => {
      const start = startOfBucket(time, interval, zone);
      const { number, unit } = interval;
      const wall = toWallTime(start, zone);
      const first = new Date(wall);
      if (unit === 'y')
        return rangeText(first, number * 12 - 1, (date) => `${date.getUTCFullYear()}`);
      if (unit === 'M') {
        return rangeText(
          first,
          number - 1,
          (date) => `${monthName(date)} ${date.getUTCFullYear()}`,
        );
      }
      if (unit === 'w') return `the ${durationText(interval)} of ${dayText(wall)}`;
      if (unit !== 'd') return `${dayText(wall)}, ${timeOfDayText(wall, unit === 's')}`;
      // If the time zone skipped the first of several days, `start` is a later day.
      return number === 1 ? dayText(wall) : `the ${durationText(interval)} from ${dayText(wall)}`;
    },
  };
}

/** `day`, `2 weeks`. */
export function durationText({ number, unit }: Interval): string {
  return number === 1 ? UNIT_NAMES[unit] : `${number} ${UNIT_NAMES[unit]}s`;
}

export const SCHEDULE_NAMES: Readonly<Record<string, string>> = {
  '1h': 'hourly',
  '1d': 'daily',
  '1w': 'weekly',
  '1M': 'monthly',
  '1y': 'yearly',
};

/** `daily backup`, `2-week backup`. */
export function scheduledBackupNoun({ number, unit }: Interval): string {
  return `${SCHEDULE_NAMES[`${number}${unit}`] ?? `${number}-${UNIT_NAMES[unit]}`} backup`;
}

function rangeText(first: Date, months: number, format: (date: Date) => string): string {
  const last = new Date(first);
  last.setUTCMonth(last.getUTCMonth() + months, 1);
  const from = format(first);
  const to = format(last);
  return from === to ? from : `${from} to ${to}`;
}

function monthName(date: Date): string {
  return MONTHS[date.getUTCMonth()] ?? '';
}

function timeOfDayText(wall: number, isWithSeconds: boolean): string {
  const seconds = Math.floor((wall - Math.floor(wall / DAY) * DAY) / 1000);
  const two = (number: number) => String(number).padStart(2, '0');
  const time = `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}`;
  return isWithSeconds ? `${time}:${two(seconds % 60)}` : time;
}
