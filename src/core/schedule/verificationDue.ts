import type { PolicyConfig } from '../config/policy';
import type { PolicyBackup } from '../backups/policyBackup';
import { addInterval, type Interval, parseInterval } from '../time/interval';
import type { Verification } from '../model/model';

export const DUE_FRACTION = 3 / 4;
/** The read rate if the policy sets none. */
export const DEFAULT_MB_PER_SECOND = 50;

const SHARED_BY_HAND_MS = 6 * 3_600_000;

export type VerifySchedule = NonNullable<PolicyConfig['verify']>;

/** New data is read after each backup. The interval is long, because all other data is read about twice in it. */
export const INCREMENTAL_DEFAULT: VerifySchedule = { every: '90d' };

/**
 * Returns how often the backups in a cluster's backup folder are verified; undefined means never. Incremental backups
 * have a default, because making them does not read what was stored.
 */
export function verifyScheduleOf(
  policy: Pick<PolicyConfig, 'verify'> | undefined,
  backups: readonly Pick<PolicyBackup, 'incremental'>[],
): VerifySchedule | undefined {
  return (
    policy?.verify ?? (backups.some((one) => one.incremental) ? INCREMENTAL_DEFAULT : undefined)
  );
}

/** Whether a backup's last verification is older than the policy allows. Missing files can't be verified. */
export function isVerificationOverdue(
  schedule: VerifySchedule,
  backup: PolicyBackup,
  now: Date,
): boolean {
  const every = parseInterval(schedule.every, 'backupFolder');
  if (every === undefined || backup.missing) return false;
  const last = lastVerifiedAt(backup, now) ?? Math.min(backup.created, now.getTime());
  return addInterval(new Date(last), every) < now;
}

/**
 * Returns the backup to verify next, if one is due: first those never verified, then the least recently verified. A
 * backup is due after three quarters of `every`, so that it does not become overdue while the agent works.
 */
export function nextToVerify(
  schedule: VerifySchedule,
  backups: readonly PolicyBackup[],
  now: Date,
): PolicyBackup | undefined {
  const every = parseInterval(schedule.every, 'backupFolder');
  if (every === undefined) return undefined;
  const oldest = leastRecentlyVerified(backups, now);
  if (oldest === undefined) return undefined;
  return dueAt(lastVerifiedAt(oldest, now) ?? -Infinity, every) <= now.getTime()
    ? oldest
    : undefined;
}

/**
 * Returns when the next verification is due, at the earliest now, in milliseconds since 1970. Infinity if none will be.
 */
export function nextVerificationAt(
  schedule: VerifySchedule,
  backups: readonly PolicyBackup[],
  now: Date,
): number {
  const every = parseInterval(schedule.every, 'backupFolder');
  if (every === undefined) return Infinity;
  const oldest = leastRecentlyVerified(backups, now);
  if (oldest === undefined) return Infinity;
  return Math.max(dueAt(lastVerifiedAt(oldest, now) ?? -Infinity, every), now.getTime());
}

/**
 * Returns the time after which a reading of shared data counts for this backup's verification too. On schedule, that is
 * half the interval, so that the backup is not due again at once. By hand, verifying a backup again reads all again.
 */
export function sharedReadingSince(
  schedule: VerifySchedule | undefined,
  last: Pick<Verification, 'at'> | undefined,
  now: Date,
): number {
  const time = now.getTime();
  const every = schedule && parseInterval(schedule.every, 'backupFolder');
  if (every !== undefined) return time - (addInterval(now, every).getTime() - time) / 2;
  return last === undefined ? time : Math.max(Date.parse(last.at), time - SHARED_BY_HAND_MS);
}

function leastRecentlyVerified(
  backups: readonly PolicyBackup[],
  now: Date,
): PolicyBackup | undefined {
  let oldest: PolicyBackup | undefined;
  let oldestCheck = Infinity;
  for (const backup of backups) {
    if (backup.missing) continue;
    const check = lastVerifiedAt(backup, now) ?? -Infinity;
    const isOlder =
      check < oldestCheck || (check === oldestCheck && backup.created < (oldest?.created ?? 0));
    if (!isOlder) continue;
    oldest = backup;
    oldestCheck = check;
  }
  return oldest;
}

function dueAt(last: number, every: Interval): number {
  if (last === -Infinity) return last;
  return last + (addInterval(new Date(last), every).getTime() - last) * DUE_FRACTION;
}

/** A verification with a future date was made with a wrong clock. Its real time is unknown, so it does not count. */
function lastVerifiedAt({ checked }: PolicyBackup, now: Date): number | undefined {
  return checked === undefined || checked > now.getTime() ? undefined : checked;
}
