import { fromWallTime, toWallTime, zoneOffset } from '../retention/timeZone';
import { defined } from '../util/defined';
import { hasAmbiguousDate, readTimeWords } from './timeWords';
import type { TimeWords } from './timeWords';
import { zonedTimeText } from './zonedTime';
import type { TimeProblem } from './zonedTime';

const MINUTE = 60_000;
const DAY = 86_400_000;
const TIME_PATTERN =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d{1,9})?)? ?(Z|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?)?$/i;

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
 * @param zone applies unless the text has `Z` or an offset
 * @param zoneOfWords applies instead to a text that is not in ISO 8601
 */
export function parsePastTime(
  typed: string,
  zone: string,
  now: Date,
  zoneOfWords = zone,
): PastTime | TimeProblem {
  const text = typed.trim().replace(/\s+/g, ' ');
  const iso = TIME_PATTERN.exec(text);
  const used = iso === null ? zoneOfWords : zone;
  if (hasAmbiguousDate(text)) {
    const message = `The day and the month in "${text}" can be read in either order.`;
    return { problem: { message, next: 'Write the date like "3 Apr 2026" or 2026-04-03.' } };
  }
  const wallNow = now.getTime() + zoneOffset(now.getTime(), used);
  const words = iso === null ? readTimeWords(text, wallNow) : readIsoTime(iso);
  if (words === undefined) {
    return {
      problem: {
        message: `"${text}" is not a valid time.`,
        next: `Write it like "yesterday 14:00", "2 hours ago" or 2026-12-15T14:00 (${zone}).`,
      },
    };
  }
  return (
    latestPastTime(words, used, now.getTime()) ?? {
      problem: {
        message: `${text} is in the future: it is now ${zonedTimeText(now.getTime(), used)}.`,
        next: 'Use an earlier time. For the newest backup, use "now".',
      },
    }
  );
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
  const timeOf = (wall: number) =>
    offset === undefined ? fromWallTime(wall, zone) : wall - offset;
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
