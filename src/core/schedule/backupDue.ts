import type { PolicyBackup } from '../backups/policyBackup';
import { type ScheduledTimes, scheduledTimesFor, type ScheduleSettings } from './scheduledTimes';
import type { LastScheduled } from '../ports/folderRecords';

/**
 * A backup is listed only once it has finished. It does not count as missed for this long, or a quarter of the interval
 * if that is less.
 */
const MAX_GRACE_MS = 3_600_000;

type DatedBackup = Pick<PolicyBackup, 'scheduled' | 'failed' | 'created'>;

/** The state of a cluster's schedule with the shortest interval. */
export interface BackupDue {
  /** The schedule's interval as written: kept in the manifest as `origin.schedule`. */
  schedule: string;
  /** The last scheduled time that has passed. */
  since: Date;
  /** True if no scheduled backup was started between `since` and now. */
  due: boolean;
  /** The next scheduled time. */
  next: Date;
  /**
   * The first scheduled time that got no backup. It is set after a quarter of the interval, or an hour if that is less.
   */
  missedSince?: Date;
  /** When a backup counts, or counted, as missed if no other is made. */
  missedFrom?: Date;
}

/**
 * Returns when a cluster's next scheduled backup is due, or undefined if there is no schedule.
 *
 * Scheduled times follow the calendar of the policy's time zone, so that they do not drift. Each is the start of an
 * interval, at the time `at` for days and longer, plus a part of `jitter` that is the same for every agent and after a
 * restart. A time that the clock skips is delayed by the jump, and a time that occurs twice counts the first time.
 * Backups that were missed while the machine was suspended are made up with one backup.
 *
 * @param key the cluster's backup folder and name, for the jitter
 */
export function backupDueOf(
  settings: ScheduleSettings,
  key: string,
  backups: readonly DatedBackup[],
  now: Date,
): BackupDue | undefined {
  const times = scheduledTimesFor(settings, key);
  if (times === undefined) return undefined;
  const time = now.getTime();
  const since = times.upTo(time);
  const newest = newestScheduled(backups, time);
  return {
    schedule: times.schedule,
    since: new Date(since),
    due: newest === undefined || newest < since,
    next: new Date(times.after(time)),
    ...(newest !== undefined && missedBackupTimes(times, newest, time)),
  };
}

/** Like `backupDueOf`, but nothing is due if the agent would skip it. @param last see `wasBackedUp` */
export function pendingBackupOf(
  settings: ScheduleSettings,
  key: string,
  backups: readonly PolicyBackup[],
  now: Date,
  last: LastScheduled | undefined,
): BackupDue | undefined {
  const due = backupDueOf(settings, key, backups, now);
  const isDone = due && wasBackedUp(last, backups, due.since.getTime(), now.getTime());
  return isDone ? { ...due, due: false } : due;
}

/** Backups with a future date were made with a wrong clock, and are ignored. */
export function newestScheduled(backups: readonly DatedBackup[], now: number): number | undefined {
  let newest: number | undefined;
  for (const { scheduled, failed, created } of backups) {
    if (scheduled && !failed && created <= now && (newest === undefined || created > newest))
      newest = created;
  }
  return newest;
}

function missedBackupTimes(
  times: ScheduledTimes,
  newest: number,
  now: number,
): Pick<BackupDue, 'missedSince' | 'missedFrom'> {
  const scheduled = times.after(newest);
  const from = scheduled + Math.min((times.after(scheduled) - scheduled) / 4, MAX_GRACE_MS);
  const missedFrom = new Date(from);
  return now < from ? { missedFrom } : { missedFrom, missedSince: new Date(scheduled) };
}

/**
 * How far the clock may be set back with its earlier dates still counting. Beyond that, the clock was ahead, and a
 * backup made then must not count for the real time: one extra backup is better than none.
 */
const MAX_CLOCK_SETBACK_MS = 3_600_000;

/**
 * Whether a scheduled time already got its backup, even one that was deleted since. Only the last such time is known: a
 * clock that is set back by a day must not cause a day without backups. If no usable backup is left, the time needs another.
 *
 * @param last the stored record, possibly from before a restart
 */
export function wasBackedUp(
  last: LastScheduled | undefined,
  backups: readonly PolicyBackup[],
  since: number,
  now: number,
): boolean {
  const isRecorded = last?.moment === since && last.at - now <= MAX_CLOCK_SETBACK_MS;
  return isRecorded && backups.some(isUsableAndComplete);
}

const isUsableAndComplete = ({ missing, failed, check, incomplete }: PolicyBackup) =>
  !missing && !failed && check !== 'damaged' && incomplete === undefined;
