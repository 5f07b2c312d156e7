import {
  addInterval,
  compareIntervals,
  nextBucket,
  parseInterval,
  startOfBucket,
} from '../time/interval';
import { toWallTime } from '../time/timeZone';
import type { PolicyConfig } from '../config/policy';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** The times at which the schedule with the shortest interval runs, in milliseconds since 1970. */
export interface ScheduledTimes {
  /** The interval as written. */
  schedule: string;
  /** Returns the last scheduled time that is not after `time`. */
  upTo(time: number): number;
  /** Returns the first scheduled time after `time`. */
  after(time: number): number;
}

/** @param key see `backupDueOf` */
export function scheduledTimesFor(
  settings: ScheduleSettings,
  key: string,
): ScheduledTimes | undefined {
  const shortest = shortestScheduleOf(settings);
  if (shortest === undefined) return undefined;
  const { interval } = shortest;
  const isDailyOrLonger = /[dwMy]/.test(interval.unit);
  const timeOfDay = isDailyOrLonger ? parseTimeOfDay(settings.at) : 0;
  const zone = isDailyOrLonger ? settings.timeZone : undefined;
  const jitter = parseInterval(settings.jitter ?? '', 'backupFolder');

  /** Returns the scheduled time of the calendar interval that contains `time`. */
  const scheduledTimeIn = (time: number): number => {
    const start = startOfBucket(time, interval, zone, timeOfDay);
    const moment = isDailyOrLonger ? shiftPastClockJump(start, timeOfDay, zone) : start;
    if (jitter === undefined) return moment;
    // The jitter never leaves the interval, or one interval would get two backups and another none.
    const end = nextBucket(time, interval, zone) - SECOND;
    const maxJitter = Math.min(addInterval(new Date(moment), jitter).getTime(), end) - moment;
    return (
      moment +
      Math.floor(jitterFraction(key, moment) * (Math.max(0, maxJitter) / SECOND + 1)) * SECOND
    );
  };
  return {
    schedule: shortest.written,
    upTo(time) {
      const moment = scheduledTimeIn(time);
      return moment <= time ? moment : scheduledTimeIn(startOfBucket(time, interval, zone) - 1);
    },
    after(time) {
      const moment = scheduledTimeIn(time);
      return moment > time ? moment : scheduledTimeIn(nextBucket(time, interval, zone));
    },
  };
}

function shortestScheduleOf({ schedules = [] }: ScheduleSettings) {
  return schedules
    .flatMap(({ interval: written }) => {
      const interval = parseInterval(written, 'backupFolder');
      return interval === undefined ? [] : [{ written, interval }];
    })
    .sort((a, b) => compareIntervals(a.interval, b.interval))[0];
}

/**
 * If the clock skips a time of day, delays it by the length of the jump, so that the skipped times do not all land on
 * the end of the gap.
 */
function shiftPastClockJump(moment: number, timeOfDay: number, zone: string | undefined): number {
  const shown = toWallTime(moment, zone);
  const over = (shown % DAY) - timeOfDay;
  if (over <= 0) return moment;
  const jump = shown - toWallTime(moment - 1, zone) - 1;
  return moment + jump - over;
}

function parseTimeOfDay(at = '00:00'): number {
  const [hours = 0, minutes = 0] = at.split(':').map(Number);
  return hours * HOUR + minutes * MINUTE;
}

/**
 * Returns an evenly distributed fraction that depends only on the key and the time, so that all agents agree on it,
 * even after a restart.
 *
 * @returns at least 0, less than 1
 */
function jitterFraction(key: string, moment: number): number {
  let hash = 0x811c9dc5;
  for (const char of `${key}\n${moment}`) {
    hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), 0x01000193);
  }
  // Mix the bits, because inputs that differ in one digit still have similar hashes.
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32;
}

/** The fields of a policy that set when backups are made. */
export type ScheduleSettings = Pick<PolicyConfig, 'schedules' | 'timeZone' | 'at' | 'jitter'>;
