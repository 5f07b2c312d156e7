import { fromWallTime, toWallTime, zoneOffset } from '../retention/timeZone';

const MINUTE = 60_000;
const DAY = 86_400_000;
const TIME_PATTERN =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d{1,9})?)? ?(Z|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?)?$/i;

/** A time that a person typed. */
export interface PastTime {
  /** In milliseconds since 1970. */
  time: number;
  /** How the time was understood, if the clocks skipped or repeated it. */
  warning?: string;
}

/** Why there is no result, and what to do. */
export interface TimeProblem {
  problem: { message: string; next: string };
}

/**
 * Reads a time like `2026-12-15T14:00`. A date alone is the end of that day, or now if the day is not over. A time that
 * the clocks repeated is its first occurrence, and a skipped time is the moment of the change.
 *
 * @param zone applies unless the text has `Z` or an offset
 */
export function parsePastTime(text: string, zone: string, now: Date): PastTime | TimeProblem {
  const [, date, minutes, seconds = ':00', offset] = TIME_PATTERN.exec(text.trim()) ?? [];
  const wall = Date.parse(`${date}T${minutes ?? '00:00'}${seconds}Z`);
  // Date.parse turns 30 February into a day of March.
  if (Number.isNaN(wall) || new Date(wall).toISOString().slice(0, 10) !== date) {
    return {
      problem: {
        message: `"${text}" is not a valid time.`,
        next: `Write it like 2026-12-15T14:00 or 2026-12-15. The time zone is ${zone}, unless you add Z or an offset like +01:00.`,
      },
    };
  }
  const time = offset === undefined ? fromWallTime(wall, zone) : wall - parseOffset(offset);
  if (time > now.getTime()) {
    return {
      problem: {
        message: `${text.trim()} is in the future: it is now ${zonedTimeText(now.getTime(), zone)}.`,
        next: "Use an earlier time. For the newest backup, use today's date.",
      },
    };
  }
  if (minutes === undefined) {
    return { time: Math.min(fromWallTime(wall + DAY, zone) - 1, now.getTime()) };
  }
  const warning = offset === undefined ? clockChangeText(wall, time, zone) : undefined;
  return warning === undefined ? { time } : { time, warning };
}

/** `2026-12-15 14:00:00`, as the zone's clocks showed it. */
export function wallTimeText(time: number, zone: string): string {
  return isoText(time + zoneOffset(time, zone)).replace('T', ' ');
}

/** `2026-12-15 14:00:00 (Europe/Berlin)`. */
export function zonedTimeText(time: number, zone: string): string {
  return `${wallTimeText(time, zone)} (${zone})`;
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
