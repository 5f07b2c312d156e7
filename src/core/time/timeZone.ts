/**
 * The wall clock of a time zone. Times are in milliseconds since 1970. A wall-clock time is stored as if its zone were
 * UTC, so that the UTC functions can read its date.
 */

const DAY = 86_400_000;
/** How many days are cached for each zone: more than a century. */
const MAX_CACHED_DAYS = 50_000;

/** A new offset, and when it starts. */
interface OffsetChange {
  at: number;
  offset: number;
}

/** The offset at the start of a UTC day, and its change during that day. */
interface ZoneDay {
  offset: number;
  change: OffsetChange | undefined;
  /** The latest wall-clock time before the clock was set back on the previous day. */
  shownBefore: number;
}

interface Zone {
  format: Intl.DateTimeFormat;
  offsets: Map<number, number>;
  days: Map<number, ZoneDay>;
}

const zones = new Map<string, Zone>();

/** Whether there is a zone of that name, like `Europe/Berlin`. */
export function isTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns a zone's wall-clock time. After the clock is set back, the result pauses instead of running backwards, so a
 * day starts only once even if the clock goes back over midnight.
 *
 * @param name an Intl name, `Europe/Berlin`. Default: UTC
 * @throws RangeError if the zone is invalid
 */
export function toWallTime(time: number, name?: string): number {
  if (name === undefined || name === 'UTC' || !Number.isFinite(time)) return time;
  const { offset, change, shownBefore } = dayOf(zoneOf(name), Math.floor(time / DAY));
  if (change === undefined || time < change.at) return Math.max(time + offset, shownBefore);
  return Math.max(time + change.offset, change.at + offset - 1, shownBefore);
}

/** Returns the first instant at which a zone's clock shows that time, or a later time if the clock skips it. */
export function fromWallTime(wall: number, name?: string): number {
  if (name === undefined || name === 'UTC' || !Number.isFinite(wall)) return wall;
  const guess = wall - (toWallTime(wall, name) - wall);
  if (toWallTime(guess, name) === wall && toWallTime(guess - 1, name) === wall - 1) return guess;
  // No zone is further from UTC than that.
  let before = wall - 2 * DAY;
  let after = wall + 2 * DAY;
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (toWallTime(middle, name) >= wall) after = middle;
    else before = middle;
  }
  return after;
}

/** Returns how far a zone's clock is ahead of UTC at a time. */
export function zoneOffset(time: number, name: string): number {
  if (name === 'UTC') return 0;
  const { offset, change } = dayOf(zoneOf(name), Math.floor(time / DAY));
  return change === undefined || time < change.at ? offset : change.offset;
}

function zoneOf(name: string): Zone {
  const cached = zones.get(name);
  if (cached !== undefined) return cached;
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone: name,
    hour: 'numeric',
    timeZoneName: 'longOffset',
  });
  const zone = { format, offsets: new Map<number, number>(), days: new Map<number, ZoneDay>() };
  zones.set(name, zone);
  return zone;
}

function dayOf(zone: Zone, day: number): ZoneDay {
  const cached = zone.days.get(day);
  if (cached !== undefined) return cached;
  const before = offsetChangeOf(zone, day - 1);
  const found = {
    offset: offsetOfDay(zone, day),
    change: offsetChangeOf(zone, day),
    shownBefore: before === undefined ? -Infinity : before.at + offsetOfDay(zone, day - 1) - 1,
  };
  if (zone.days.size >= MAX_CACHED_DAYS) zone.days.clear();
  zone.days.set(day, found);
  return found;
}

/** How the offset changes within a day. */
function offsetChangeOf(zone: Zone, day: number): OffsetChange | undefined {
  const offset = offsetOfDay(zone, day);
  const next = offsetOfDay(zone, day + 1);
  if (next === offset) return undefined;
  return { at: findOffsetChange(zone, day * DAY, offset), offset: next };
}

/** @returns the first second of the day that has a different offset than its start */
function findOffsetChange(zone: Zone, start: number, offset: number): number {
  let before = 0;
  let after = DAY / 1000;
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (offsetAt(zone, start + middle * 1000) === offset) before = middle;
    else after = middle;
  }
  return start + after * 1000;
}

function offsetOfDay(zone: Zone, day: number): number {
  const cached = zone.offsets.get(day);
  if (cached !== undefined) return cached;
  const offset = offsetAt(zone, day * DAY);
  if (zone.offsets.size >= MAX_CACHED_DAYS) zone.offsets.clear();
  zone.offsets.set(day, offset);
  return offset;
}

/** @param time a whole second */
function offsetAt({ format }: Zone, time: number): number {
  // Reading the offset alone takes a quarter of the time that date and time in parts take.
  const [found, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT(?:([+-])(\d+):(\d+)(?::(\d+))?)?$/.exec(format.format(time)) ?? [];
  if (found === undefined) throw new RangeError('No offset was told for this time zone.');
  const length = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
  return sign === '-' ? -length : length;
}

/** Returns the name of this machine's zone, or UTC if `TZ` names none. */
export function machineZone(): string {
  const { timeZone = 'UTC' } = new Intl.DateTimeFormat().resolvedOptions() as { timeZone?: string };
  return isTimeZone(timeZone) ? timeZone : 'UTC';
}
