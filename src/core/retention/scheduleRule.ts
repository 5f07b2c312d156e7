import type { PolicyBackup } from '../backups/policyBackup';
import { bucketOf, type Interval, parseInterval, type StorageKind } from '../time/interval';
import { durationText } from '../time/dateText';
import type { RetentionPolicy, RetentionSchedule } from '../ports';

// The one rule for a backup among others of its kind. `applyPolicy` uses it for what is kept now, and `computeLifetimes`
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

/** Why and since when a schedule no longer keeps a backup. */
export interface Dropped<T> {
  backup: T;
  cause: 'replaced' | 'incomplete' | 'overCount';
  /** When the backup that caused it was made, in milliseconds since 1970. */
  at: number;
}

/**
 * A schedule keeps the newest backup of each calendar interval, so that a late or duplicate backup does no harm. It
 * keeps an incomplete one only if there is no complete one. The backup is kept until `count` later intervals have one;
 * empty intervals don't count.
 *
 * @param backups oldest first
 * @param zone see `bucketOf`
 * @returns each backup in one of two lists; `kept` is oldest first
 */
export function applySchedule<T extends Pick<PolicyBackup, 'created' | 'incomplete'>>(
  backups: readonly T[],
  { parsedInterval, count }: ValidSchedule,
  zone: string | undefined,
): { kept: T[]; dropped: Dropped<T>[] } {
  const intervalOf = ({ created }: T) => bucketOf(created, parsedInterval, zone);
  const kept: T[] = [];
  const dropped: Dropped<T>[] = [];
  for (const backup of backups) {
    const at = backup.created;
    const previous = kept.at(-1);
    if (previous === undefined || intervalOf(previous) !== intervalOf(backup)) {
      kept.push(backup);
      const oldest = kept.length > count ? kept.shift() : undefined;
      if (oldest !== undefined) dropped.push({ backup: oldest, cause: 'overCount', at });
    } else if (backup.incomplete !== undefined && previous.incomplete === undefined) {
      dropped.push({ backup, cause: 'incomplete', at });
    } else {
      kept[kept.length - 1] = backup;
      dropped.push({ backup: previous, cause: 'replaced', at });
    }
  }
  return { kept, dropped };
}

/** A reason in two parts. The first is shown only once if consecutive schedules share it. */
export type SplitReason = readonly [beginning: string, rest: string];

/** Says why a schedule no longer keeps a backup. */
export function dropReasonOf(
  { interval, count, parsedInterval }: ValidSchedule,
  cause: Dropped<unknown>['cause'],
): SplitReason {
  if (cause === 'overCount') return ['', `limit of ${count} for ${interval}`];
  const rest = `${durationText(parsedInterval)} (${interval})`;
  return cause === 'replaced'
    ? ['a newer backup in the same ', rest]
    : ['incomplete, and a complete backup in the same ', rest];
}
