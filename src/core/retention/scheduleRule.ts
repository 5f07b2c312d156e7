import { nextBucket, parseInterval } from './interval';
import type { Interval, StorageKind } from './interval';
import { durationText } from './dateText';
import type { RetentionPolicy, RetentionSchedule } from './settings';

// The one rule for a backup among others of its kind. `applyPolicy` uses it for what is kept now, and `keepReasonsOf`
// for how long.

/** A schedule with a valid interval and count. */
export interface ValidSchedule extends RetentionSchedule {
  parsedInterval: Interval;
}

/** Returns the valid schedules of a policy. An invalid one makes and keeps nothing. */
export function validSchedules(
  { schedules }: Pick<RetentionPolicy, 'schedules'>,
  storage?: StorageKind,
): ValidSchedule[] {
  return schedules.flatMap((schedule) => {
    const parsedInterval = parseInterval(schedule.interval, storage);
    const isValid =
      parsedInterval !== undefined && Number.isInteger(schedule.count) && schedule.count > 0;
    return isValid ? [{ ...schedule, parsedInterval }] : [];
  });
}

/** The role of a backup in its calendar interval. */
export const ROLE = {
  /** A newer backup replaces it. */
  replaced: 0,
  /** It represents the interval: the newest complete backup, or else the newest. */
  representative: 1,
  /** It is incomplete, and the interval already has a complete backup. */
  incomplete: 2,
} as const;

/** No backup replaces this one. */
export const STILL_KEPT = -1;

/** The result of one schedule for each backup, in their order. */
export interface ScheduleResult {
  /** The index of the backup that replaces each one: its own if it was never kept, or `STILL_KEPT`. */
  endedBy: Int32Array;
  /** A `ROLE` for each backup. */
  roles: Uint8Array;
  /** The interval of each backup, counting from 0 and only intervals with a backup. */
  intervals: Uint32Array;
  /** How many intervals have a backup. */
  count: number;
}

/**
 * A schedule keeps the newest backup of each calendar interval, so that a late or duplicate backup does no harm. It
 * keeps an incomplete one only if there is no complete one. The backup is kept until `count` later intervals have one;
 * empty intervals don't count.
 *
 * @param times of all backups that were made, oldest first, in milliseconds since 1970
 * @param zone see `bucketOf`
 */
export function applySchedule(
  times: ArrayLike<number>,
  { parsedInterval, count: maxIntervals }: Pick<ValidSchedule, 'parsedInterval' | 'count'>,
  zone: string | undefined,
  isIncomplete: (at: number) => boolean,
): ScheduleResult {
  const endedBy = new Int32Array(times.length);
  const roles = new Uint8Array(times.length);
  const intervals = new Uint32Array(times.length);
  /** The backup that represents each interval. */
  const representatives = new Uint32Array(times.length);
  let count = 0;
  // Use the calendar once per interval, not once per backup.
  for (let from = 0; from < times.length; count += 1) {
    const end = firstIndexFrom(
      times,
      from,
      nextBucket(times[from] as number, parsedInterval, zone),
    );
    intervals.fill(count, from, end);
    let complete = from;
    while (complete < end && isIncomplete(complete)) complete += 1;
    let next: number = STILL_KEPT;
    for (let at = end - 1; at >= from; at -= 1) {
      if (at > complete && isIncomplete(at)) {
        endedBy[at] = at;
        roles[at] = ROLE.incomplete;
        continue;
      }
      endedBy[at] = next;
      if (next === STILL_KEPT) {
        roles[at] = ROLE.representative;
        representatives[count] = at;
      }
      next = at;
    }
    // An interval counts from its first backup, even before the one that represents it is made.
    const last = representatives[count - maxIntervals];
    if (last !== undefined) endedBy[last] = from;
    from = end;
  }
  return { endedBy, roles, intervals, count };
}

/** Returns the first index after `from` whose time is not before `moment`, by exponential and then binary search. */
function firstIndexFrom(times: ArrayLike<number>, from: number, moment: number): number {
  const isBefore = (at: number) => at < times.length && (times[at] as number) < moment;
  let before = from;
  let step = 1;
  for (; isBefore(before + step); step *= 2) before += step;
  let after = before + step;
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (isBefore(middle)) before = middle;
    else after = middle;
  }
  return after;
}

/** A reason in two parts. The first is shown only once if consecutive schedules share it. */
export type SplitReason = readonly [beginning: string, rest: string];

/** Returns why a schedule deletes a backup, indexed by role. */
export function deletionReasonsOf({
  interval,
  count,
  parsedInterval,
}: ValidSchedule): readonly SplitReason[] {
  const rest = `${durationText(parsedInterval)} (${interval})`;
  const reasons: SplitReason[] = [];
  reasons[ROLE.replaced] = ['a newer backup in the same ', rest];
  reasons[ROLE.representative] = ['', `limit of ${count} for ${interval}`];
  reasons[ROLE.incomplete] = ['incomplete, and a complete backup in the same ', rest];
  return reasons;
}

/**
 * Returns the index of the manual backup that replaces the one at `at`, like `ScheduleResult.endedBy`. The newest
 * `manualCount` are kept. Default: all.
 *
 * @param total the number of unpinned backups of this kind that were made
 */
export function manualReplacementOf(at: number, total: number, manualCount = Infinity): number {
  return at + manualCount < total ? at + manualCount : STILL_KEPT;
}
