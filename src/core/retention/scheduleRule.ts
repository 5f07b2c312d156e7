import type { PolicyBackup } from '../backups/policyBackup';
import { bucketOf, type Interval, parseInterval, type StorageKind } from '../time/interval';
import { durationText, scheduledBackupNoun } from '../time/dateText';
import { counted } from '../../text/figures';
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

export const KEEPS_ONLY = 'the policy keeps only ';

export const overTotalText = (max: number) => `${KEEPS_ONLY}${counted(max, 'backup')} in total`;

/** `(the last 7 are kept)`. */
export const keptCountText = (count: number) =>
  count === 1 ? '(only the last is kept)' : `(the last ${count} are kept)`;

/** Says why a schedule no longer keeps a backup. */
export function dropReasonOf(
  { count, parsedInterval }: ValidSchedule,
  cause: Dropped<unknown>['cause'],
): SplitReason {
  if (cause === 'overCount')
    return [KEEPS_ONLY, counted(count, scheduledBackupNoun(parsedInterval))];
  const rest = durationText(parsedInterval);
  return cause === 'replaced'
    ? ['there is a newer backup of the same ', rest]
    : ['it is incomplete, and there is a complete backup of the same ', rest];
}
