import { fromWallTime, isTimeZone, toWallTime, zoneOffset } from './timeZone';
import { defined } from '../util/defined';
import { hasAmbiguousDate, readTimeWords, type TimeWords } from './timeWords';
import { type TimeProblem, zonedTimeText } from './zonedTime';

const MINUTE = 60_000;
const DAY = 86_400_000;
const TIME_PATTERN =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d{1,9})?)? ?(Z|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?)?$/i;
/** As our own output names a zone: `(Europe/Berlin)`. */
const NAMED_ZONE = / \(?([A-Za-z]+\/[\w/+-]+|(?<=\()UTC)\)?$/;
/** As in the name of a backup's file. */
const COMPACT_TIME = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/;
const AGE = /^(\d+)([mhdw])$/;
const AGE_UNITS: Readonly<Record<string, number>> = {
  m: MINUTE,
  h: 60 * MINUTE,
  d: DAY,
  w: 7 * DAY,
};

/** A time that a person typed. */
export interface PastTime {
  /** In milliseconds since 1970. */
  time: number;
  /** The same, except for a day without a time: then the start of that day. */
  start: number;
  /** The zone in which the text was read. */
  zone: string;
  /** How the time was understood, if the clocks skipped or repeated it. */
  warning?: string;
}

/**
 * Reads a time like `2026-12-15T14:00`, "yesterday 14:00" or "2 hours ago". A day alone is the end of that day, or now
 * if the day is not over. A time without a day is the most recent one. A time that the clocks repeated is its first
 * occurrence, and a skipped time is the moment of the change.
 *
 * This module loads a large library, so commands that can do without it use `await import()`.
 *
 * @param zone applies unless the text has `Z`, an offset or the name of a zone
 */
export function parsePastTime(typed: string, zone: string, now: Date): PastTime | TimeProblem {
  const read = readTime(typed, zone, now);
  if ('problem' in read) return read;
  const { text, words, used } = read;
  return (
    latestPastTime(words, used, now.getTime()) ?? {
      problem: {
        message: `${text} is in the future: it is now ${zonedTimeText(now.getTime(), used)}.`,
        next: 'Use an earlier time, or add its time zone, like "14:00 (Europe/Berlin)". For the newest backup, use "now".',
      },
    }
  );
}

/** Reads a time like `parsePastTime`, but prefers the future. Returns the last moment of its day in UTC. */
export function parseDayEnd(typed: string, now: Date): Date | undefined {
  const read = readTime(typed, 'UTC', now);
  if ('problem' in read) return undefined;
  const { words, used } = read;
  const times =
    words.kind === 'elapsed'
      ? [now.getTime() - words.milliseconds]
      : words.candidates.map((wall) => (words.isDay ? wall : instantOf(wall, words.offset, used)));
  const ends = times.map((time) => new Date((Math.floor(time / DAY) + 1) * DAY - 1));
  return ends.findLast((end) => end >= now) ?? ends[0];
}

function instantOf(wall: number, offset: number | undefined, zone: string): number {
  return offset === undefined ? fromWallTime(wall, zone) : wall - offset;
}

function readTime(
  typed: string,
  zone: string,
  now: Date,
): { text: string; words: TimeWords; used: string } | TimeProblem {
  const whole = typed.trim().replace(/\s+/g, ' ');
  const [, named] = NAMED_ZONE.exec(whole) ?? [];
  if (named !== undefined && !isTimeZone(named)) {
    const next = 'Write it like Europe/Berlin or UTC+1.';
    return { problem: { message: `"${named}" is not a time zone.`, next } };
  }
  const text = whole.replace(NAMED_ZONE, '').replace(COMPACT_TIME, '$1-$2-$3:$4:$5');
  const iso = TIME_PATTERN.exec(text);
  const used = named ?? zone;
  if (hasAmbiguousDate(text)) {
    const message = `The day and the month in "${text}" can be read in either order.`;
    return { problem: { message, next: 'Write the date like "3 Apr 2026" or 2026-04-03.' } };
  }
  const wallNow = now.getTime() + zoneOffset(now.getTime(), used);
  const words =
    iso === null ? (readAge(text, now) ?? readTimeWords(text, wallNow)) : readIsoTime(iso);
  if (words === undefined) {
    return {
      problem: {
        message: `"${text}" is not a valid time.`,
        next: `Write it like "yesterday 14:00", "2 hours ago" or "2026-12-15 14:00 (${zone})".`,
      },
    };
  }
  return { text, words, used };
}

/** Reads an age like `12h`. It ends at 1970. */
function readAge(text: string, now: Date): TimeWords | undefined {
  const [, count, unit = ''] = AGE.exec(text) ?? [];
  const length = AGE_UNITS[unit];
  if (length === undefined) return undefined;
  return { kind: 'elapsed', milliseconds: Math.min(Number(count) * length, now.getTime()) };
}

function readIsoTime([, date, minutes, seconds = ':00', offset]: RegExpExecArray):
  TimeWords | undefined {
  const wall = Date.parse(`${date}T${minutes ?? '00:00'}${seconds}Z`);
  // Date.parse turns 30 February into a day of March.
  if (Number.isNaN(wall) || new Date(wall).toISOString().slice(0, 10) !== date) return undefined;
  return {
    kind: 'wall',
    candidates: [wall],
    isDay: minutes === undefined,
    offset: offset === undefined ? undefined : parseOffset(offset),
  };
}

/** Returns undefined if the words mean the future. */
function latestPastTime(words: TimeWords, zone: string, now: number): PastTime | undefined {
  if (words.kind === 'elapsed') {
    const time = now - words.milliseconds;
    return time <= now ? { time, start: time, zone } : undefined;
  }
  const { candidates, isDay, offset } = words;
  const timeOf = (wall: number) => instantOf(wall, offset, zone);
  const wall = candidates.find((one) => timeOf(one) <= now);
  if (wall === undefined) return undefined;
  const start = timeOf(wall);
  if (isDay) return { time: Math.min(timeOf(wall + DAY) - 1, now), start, zone };
  const warning = offset === undefined ? clockChangeText(wall, start, zone) : undefined;
  return { time: start, start, zone, ...defined({ warning }) };
}

function clockChangeText(wall: number, time: number, zone: string): string | undefined {
  const typed = isoText(wall).slice(0, 16);
  if (toWallTime(time, zone) !== wall) {
    return `The clocks in ${zone} skipped ${typed}. The time of the change is used.`;
  }
  const laterOffset = zoneOffset(time + DAY, zone);
  const second = wall - laterOffset;
  if (second <= time || zoneOffset(second, zone) !== laterOffset) return undefined;
  return `The clocks in ${zone} showed ${typed} twice. The first time is used. For the second, write ${typed}${offsetText(laterOffset)}.`;
}

function isoText(time: number): string {
  return new Date(time).toISOString().slice(0, 19);
}

/** @param text `Z`, `+01`, `+0100` or `+01:00` */
function parseOffset(text: string): number {
  const [hours = 0, minutes = 0] = (text.match(/\d\d/g) ?? []).map(Number);
  return (text.startsWith('-') ? -MINUTE : MINUTE) * (hours * 60 + minutes);
}

function offsetText(offset: number): string {
  return `${offset < 0 ? '-' : '+'}${isoText(Math.abs(offset)).slice(11, 16)}`;
}
