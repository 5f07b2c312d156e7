import type { FolderRetention } from '../config/policy';
import { type DateFormatter, scheduledBackupNoun } from '../time/dateText';
import { type Interval, nextBucket } from '../time/interval';
import { alwaysKeptBackups, LAST_OF_PLACE } from './alwaysKept';
import { byKind } from './kinds';
import { unprotectedBackupsOverLimit } from './limits';
import {
  applySchedule,
  dropReasonOf,
  keptCountText,
  overTotalText,
  type SplitReason,
  validSchedules,
} from './scheduleRule';
import { isDatedBy, isUsable, type PolicyBackup } from '../backups/policyBackup';
import { limitsManualBackups, type ManualEnd, manualTerms } from './manualRule';

/** A backup, and what the rules say about it. It is deleted if it ends up without a reason to keep it. */
export interface Candidate extends PolicyBackup {
  keepReasons: { by: string; why: string }[];
  deleteReasons: SplitReason[];
  end?: ManualEnd;
}

/**
 * Fills in the reasons of each backup, by the rules described at `decideRetention`.
 *
 * @param backups oldest first
 * @param now milliseconds since 1970
 */
export function applyPolicy(
  policy: FolderRetention,
  backups: readonly Candidate[],
  now: number,
  dates: DateFormatter,
): void {
  const counted = backups.filter((backup) => isUsable(backup) && isDatedBy(backup, now));
  for (const kind of byKind(counted)) {
    if (kind.scheduled) applySchedules(policy, kind.backups, now, dates);
  }
  for (const [backup, { whyKept, whyDeleted, ...end }] of manualTerms(policy, counted)) {
    if ((end.endsAt ?? Infinity) > now) {
      keep(backup, 'manual', whyKept);
      backup.end = end;
    } else backup.deleteReasons.push(['', whyDeleted]);
  }

  for (const backup of backups) {
    if (backup.pinned) keep(backup, 'pin', 'pinned');
    if (backup.check === 'damaged') keep(backup, 'damaged', 'damaged: kept until you delete it');
    if (backup.missing) keep(backup, 'missing', 'its file is missing: kept until you delete it');
    if (backup.created > now) keep(backup, 'future', 'its date is in the future: kept until then');
    if (backup.undated)
      keep(backup, 'undated', 'its time is not known: kept until a verification finds it');
  }

  const alwaysKept = alwaysKeptBackups(backups, { policy }, now);
  for (const { backup, by, why } of alwaysKept) {
    if (!isKept(backup) || by === LAST_OF_PLACE) keep(backup, by, why);
    const { end = {} } = backup;
    if (by !== 'newestVerified' && (end.endsAt ?? end.endsAfter)) end.staysBecause = why;
  }

  const { maxBackups = Infinity } = policy;
  const limited = counted.filter((backup) => isKept(backup) && !backup.pinned);
  const isProtected = (backup: Candidate) => alwaysKept.some((one) => one.backup === backup);
  const isSafetyFirst = limitsManualBackups(policy);
  for (const backup of unprotectedBackupsOverLimit(
    limited,
    maxBackups,
    isProtected,
    isSafetyFirst,
  )) {
    backup.keepReasons = [];
    backup.deleteReasons = [['', overTotalText(maxBackups)]];
  }
}

export function isKept(backup: Candidate): boolean {
  return backup.keepReasons.length > 0;
}

function keep(backup: Candidate, by: string, why: string): void {
  backup.keepReasons.push({ by, why });
}

/** Keeps the scheduled backups of one kind that any schedule keeps, or all if there is no schedule. */
function applySchedules(
  { schedules = [], timeZone }: FolderRetention,
  backups: readonly Candidate[],
  now: number,
  dates: DateFormatter,
): void {
  const valid = validSchedules({ schedules }, 'backupFolder');
  if (valid.length === 0) {
    for (const backup of backups) keep(backup, 'scheduled', 'made by a schedule, without a limit');
  }
  const endOf = ({ created }: Candidate, interval: Interval) =>
    nextBucket(created, interval, timeZone);
  for (const schedule of valid) {
    const { interval, count, parsedInterval } = schedule;
    const { kept, dropped } = applySchedule(backups, schedule, timeZone);
    const noun = scheduledBackupNoun(parsedInterval);
    // Another schedule makes a backup before this interval ends, and that one takes the place.
    const isTemporary = (backup: Candidate) =>
      backup === kept.at(-1) &&
      endOf(backup, parsedInterval) > now &&
      valid.some((other) => endOf(backup, other.parsedInterval) < endOf(backup, parsedInterval));
    for (const backup of kept) {
      const which = dates.interval(backup.created, parsedInterval);
      const term = isTemporary(backup) ? 'until a newer one takes its place' : keptCountText(count);
      keep(backup, interval, `the ${noun} of ${which} ${term}`);
    }
    for (const { backup, cause } of dropped)
      backup.deleteReasons.push(dropReasonOf(schedule, cause));
  }
}
