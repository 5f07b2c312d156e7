import { casual } from 'chrono-node/en';
import type { ParsedComponents } from 'chrono-node';

const MINUTE = 60_000;
const DAY = 86_400_000;
const MAX_CHARS = 80;

/**
 * The library calculates on this machine's clock, and is an hour off at a time that this clock skips. So it works 400
 * years earlier, when the calendar was the same and no clock changed.
 */
const CALENDAR_CYCLE_YEARS = 400;

/** Words for which the library would invent an exact time. */
const VAGUE =
  /\b(few|several|couple|(to|mid)?night|morning|afternoon|evening|week(end|day)|before|after|end)\b|\b(this|last|past|next)\s*week/i;
const CLOCK = /\d:\d\d|\d\s*[ap]\.?m\b|\bnoon\b/i;
/** Abbreviations like IST and CST stand for several zones. */
const EXACT_OFFSET = /(\b|\d)(UTC|GMT|Z)\b|\d\s*[+-]\d/i;
const DAY_AND_MONTH = /(?<![\d:./-])(\d\d?)[./-](\d\d?)(?![\d:])/;
const YEAR_AND_MONTH = /\d{4}[./-](\d\d?)[./-]/;

/** What a text says, without a time zone. Wall-clock times are stored as if their zone were UTC. */
export type TimeWords =
  | { kind: 'elapsed'; milliseconds: number }
  | {
      kind: 'wall';
      /** The times that the text can mean, the latest first. A day without a time is its start. */
      candidates: number[];
      isDay: boolean;
      offset: number | undefined;
    };

/** Whether a text has a date like 03/04/2026, which is in March or in April. */
export function hasAmbiguousDate(text: string): boolean {
  const [first = 0, second = 0] = DAY_AND_MONTH.exec(text)?.slice(1).map(Number) ?? [];
  const isMonth = (value: number) => value >= 1 && value <= 12;
  const isAmount = /\bago\b/i.test(text);
  return !isAmount && first !== second && isMonth(first) && isMonth(second);
}

/**
 * Reads English like "yesterday 14:00". Returns undefined unless the whole text names one day or one time.
 *
 * @param wallNow what the clocks show now
 */
export function readTimeWords(text: string, wallNow: number): TimeWords | undefined {
  if (text.length > MAX_CHARS || VAGUE.test(text)) return undefined;
  const [result] = casual.parse(text, referenceDate(wallNow));
  if (result?.text !== text || result.end) return undefined;
  const { start } = result;
  const tags = result.tags();
  const wall = wallTimeOf(start, text);
  if (!(wall >= 0)) return undefined;
  if (tags.has('casualReference/now') && text.toLowerCase() !== 'now') return undefined;
  if (tags.has('result/relativeDate') && !/\bago\b/i.test(text)) return undefined;
  if (tags.has('casualReference/now') || tags.has('result/relativeDateAndTime')) {
    return { kind: 'elapsed', milliseconds: wallNow - wall };
  }
  const hasClock = start.isCertain('hour');
  if (hasClock !== CLOCK.test(text)) return undefined;
  const zone = start.isCertain('timezoneOffset') ? start.get('timezoneOffset') : null;
  if (zone !== null && !(hasClock && EXACT_OFFSET.test(text))) return undefined;
  const offset = zone === null ? undefined : zone * MINUTE;
  if (tags.has('result/relativeDate')) {
    // A month before 31 March is no day.
    const overflows =
      !start.isCertain('day') && start.get('day') !== new Date(wallNow).getUTCDate();
    return overflows ? undefined : { kind: 'wall', candidates: [wall], isDay: false, offset };
  }
  const candidates = candidatesOf(start, text, hasClock ? wall : startOfDay(wall), wallNow);
  return candidates && { kind: 'wall', candidates, isDay: !hasClock, offset };
}

/** Fills in what the text leaves open. The library would take the closest time, also in the future. */
function candidatesOf(
  parts: ParsedComponents,
  text: string,
  wall: number,
  wallNow: number,
): number[] | undefined {
  if (parts.isCertain('month')) {
    const date = parts.isCertain('year') ? wall : inLikelyYear(wall, wallNow);
    return isExactDate(parts, text, new Date(date)) ? [date] : undefined;
  }
  if (parts.isCertain('weekday')) {
    return /\b(this|last|past|next)/i.test(text) ? [wall] : [wall, wall - 7 * DAY];
  }
  // With an offset, it can already be tomorrow.
  const today = startOfDay(wallNow) + wall - startOfDay(wall);
  return parts.isCertain('hour') ? [1, 0, -1, -2].map((days) => today + days * DAY) : undefined;
}

/** This year, unless the day is still to come and last year's is closer, as 31 December is in January. */
function inLikelyYear(wall: number, wallNow: number): number {
  const year = new Date(wallNow).getUTCFullYear();
  const current = new Date(wall).setUTCFullYear(year);
  const previous = new Date(wall).setUTCFullYear(year - 1);
  return current - wallNow > wallNow - previous ? previous : current;
}

function isExactDate(parts: ParsedComponents, text: string, date: Date): boolean {
  const [, month] = YEAR_AND_MONTH.exec(text) ?? [];
  // In "26 Dec 14", the library takes 14 for a year.
  const hasShortYear =
    parts.isCertain('year') && (parts.get('year') ?? 0) >= 1900 && !/\d{4}/.test(text);
  return (
    parts.isCertain('day') &&
    parts.get('day') === date.getUTCDate() &&
    (!parts.isCertain('weekday') || parts.get('weekday') === date.getUTCDay()) &&
    (month === undefined || Number(month) === parts.get('month')) &&
    !hasShortYear
  );
}

function referenceDate(wallNow: number): Date {
  const now = new Date(wallNow);
  const date = new Date(
    now.getUTCFullYear() - CALENDAR_CYCLE_YEARS,
    now.getUTCMonth(),
    now.getUTCDate(),
  );
  date.setHours(
    now.getUTCHours(),
    now.getUTCMinutes(),
    now.getUTCSeconds(),
    now.getUTCMilliseconds(),
  );
  return date;
}

function wallTimeOf(parts: ParsedComponents, text: string): number {
  const part = (name: Parameters<ParsedComponents['get']>[0]) => parts.get(name) ?? 0;
  const isWritten = text.includes(String(part('year')));
  const year = part('year') + (isWritten ? 0 : CALENDAR_CYCLE_YEARS);
  const day = Date.UTC(year, part('month') - 1, part('day'));
  return new Date(day).setUTCHours(
    part('hour'),
    part('minute'),
    part('second'),
    part('millisecond'),
  );
}

function startOfDay(wall: number): number {
  return Math.floor(wall / DAY) * DAY;
}
