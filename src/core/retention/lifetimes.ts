import { hasAllData, isProtection, type Requirement } from '../backups/restorable';
import { defined } from '../util/defined';
import { lastRestored } from './guards';
import type { StorageKind } from '../time/interval';
import { byKind } from './kinds';
import { unprotectedBackupsOverLimit } from './limits';
import { applySchedule, dropReasonOf, overTotalText, validSchedules } from './scheduleRule';
import { isCompleteBackup, type PolicyBackup } from '../backups/policyBackup';
import type { RetentionPolicy } from '../ports';
import { LAST_OF_PLACE } from './alwaysKept';
import { limitsManualBackups, type ManualRetention, manualTerms } from './manualRule';

/** A reason why a backup is kept. Times are in milliseconds since 1970. */
interface KeepReason {
  /** The schedule's interval, or `manual` for a manual backup. */
  by: string;
  /** When the reason ends, which is when the replacing backup is made. Absent if none is. */
  until?: number;
  /** Why the reason ends. */
  why?: string;
  /** The backup is the newest of its interval only until another is made in the same interval. */
  isTemporary?: boolean;
}

/** An existing or future backup, before its lifetime is known. */
export interface ForecastEntry extends Pick<
  PolicyBackup,
  | 'id'
  | 'created'
  | 'scheduled'
  | 'safety'
  | 'imported'
  | 'part'
  | 'singleObjects'
  | 'parts'
  | 'incomplete'
  | 'halfRestored'
  | 'neededBy'
  | 'restored'
> {
  existing: boolean;
  /** See `lastGoodOfPlaces`. */
  isLastOfPlace?: boolean;
  /** Kept permanently. It represents its interval like any other backup, and counts for no limit. */
  pinned?: boolean;
  /** The backup's own expiry date, in milliseconds since 1970. */
  expires?: number;
}

/** A backup while its lifetime is computed. Times are in milliseconds since 1970, or Infinity. */
interface Lifetime extends ForecastEntry {
  reasons: KeepReason[];
  /** Until then, the backup is kept regardless of the policy. */
  guardedUntil: number;
  deletion: { at: number; why: string };
}

/** The calendar that a policy uses. */
interface PolicyCalendar {
  /** Platforms use UTC, and support neither seconds nor minutes. Default: platform. */
  storage?: StorageKind | undefined;
  /** Default: UTC. */
  zone?: string | undefined;
}

/** The period of a forecast, in milliseconds since 1970. */
export interface ForecastPeriod {
  from: number;
  until: number;
}

/**
 * Returns how long each existing and future backup is kept, in the given order.
 *
 * @param entries all that were made, oldest first, including those that are deleted by the end
 * @param guarded if set, the backups of `alwaysKeptBackups` are kept
 */
export function computeLifetimes(
  policy: RetentionPolicy & ManualRetention,
  entries: readonly ForecastEntry[],
  span: ForecastPeriod,
  { guarded, ...calendar }: PolicyCalendar & { guarded?: Requirement } = {},
): ForecastBackup[] {
  const backups = entries.map((entry): Lifetime => ({
    ...entry,
    reasons: [],
    guardedUntil: -Infinity,
    deletion: { at: Infinity, why: '' },
  }));
  for (const kind of byKind(backups)) {
    if (kind.scheduled) addScheduleReasons(policy, kind.backups, calendar);
  }
  for (const [{ reasons }, { endsAt: until, whyDeleted: why }] of manualTerms(policy, backups))
    reasons.push(until === undefined ? { by: 'manual' } : { by: 'manual', until, why });
  for (const { pinned, reasons } of backups) if (pinned === true) reasons.push({ by: 'pin' });
  if (guarded !== undefined) addGuards(backups, guarded);
  for (const backup of backups) backup.deletion = deletionOf(backup, span.from);
  if (policy.maxBackups !== undefined)
    applyMaxBackups(policy.maxBackups, backups, span.from, limitsManualBackups(policy));
  return backups.map((backup) => toForecastBackup(backup, span));
}

/** If a backup folder's policy has no schedule, all scheduled backups are kept. */
function addScheduleReasons(
  policy: RetentionPolicy,
  backups: readonly Lifetime[],
  { storage, zone }: PolicyCalendar,
): void {
  for (const schedule of validSchedules(policy, storage)) {
    const by = schedule.interval;
    const { kept, dropped } = applySchedule(backups, schedule, zone);
    for (const { reasons } of kept) reasons.push({ by });
    for (const { backup, cause, at } of dropped) {
      const why = dropReasonOf(schedule, cause).join('');
      backup.reasons.push({ by, until: at, why, isTemporary: cause !== 'overCount' });
    }
  }
  if (storage === 'backupFolder' && policy.schedules.length === 0) {
    for (const { reasons } of backups) reasons.push({ by: 'scheduled' });
  }
}

function addGuards(backups: readonly Lifetime[], requirement: Requirement): void {
  guardNewest(backups, isCompleteBackup);
  guardNewest(backups.filter(isProtection), (backup) => hasAllData(backup, requirement));
  for (const one of backups) if (one.neededBy) guard(one, 'unfinishedRestore', Infinity);
  for (const one of backups) if (one.isLastOfPlace) guard(one, LAST_OF_PLACE, Infinity);
  const restored = lastRestored(backups);
  if (restored !== undefined) guard(restored, 'restored', Infinity);
}

/** Guards the newest complete backup until the next one is made, or the newest backup while none is complete. */
function guardNewest(
  backups: readonly Lifetime[],
  isComplete: (backup: Lifetime) => boolean,
): void {
  let newest: Lifetime | undefined;
  for (const backup of backups) {
    if (newest !== undefined) {
      if (isComplete(newest) && !isComplete(backup)) continue;
      guard(newest, 'newestVerified', backup.created);
    }
    newest = backup;
  }
  if (newest !== undefined) guard(newest, 'newestVerified', Infinity);
}

function guard(backup: Lifetime, by: string, until: number): void {
  const { reasons } = backup;
  backup.guardedUntil = Math.max(backup.guardedUntil, until);
  if (reasons.some((reason) => (reason.until ?? Infinity) >= until)) return;
  const why = reasons.at(-1)?.why;
  reasons.push({
    by,
    isTemporary: true,
    ...(until !== Infinity && { until }),
    ...defined({ why }),
  });
}

/** Returns when a backup's last reason to be kept ends, or when it expires if that is earlier. */
function deletionOf(
  { created, scheduled, expires = Infinity, reasons }: Lifetime,
  from: number,
): Lifetime['deletion'] {
  const start = Math.max(created, from);
  const latest = reasons.reduce<KeepReason | undefined>(
    (last, reason) =>
      last === undefined || (reason.until ?? Infinity) > (last.until ?? Infinity) ? reason : last,
    undefined,
  );
  const released = latest === undefined ? start : Math.max(latest.until ?? Infinity, start);
  if (expires < released) return { at: Math.max(expires, start), why: 'it has an expiry date' };
  const defaultReason = scheduled ? 'no schedule keeps it' : 'manual backups are not kept';
  return { at: released, why: latest?.why ?? defaultReason };
}

/** Deletes the oldest backups earlier whenever a new one exceeds the limit. */
function applyMaxBackups(
  max: number,
  backups: readonly Lifetime[],
  from: number,
  isSafetyFirst: boolean,
): void {
  const why = overTotalText(max);
  let live: Lifetime[] = [];
  backups.forEach((backup, index) => {
    if (backup.pinned !== true) live.push(backup);
    // The backups that exist at the start of the forecast are counted together.
    if (live.length <= max || (backups[index + 1]?.created ?? Infinity) <= from) return;
    const now = Math.max(backup.created, from);
    live = live.filter(({ deletion }) => deletion.at > now);
    const isGuarded = ({ guardedUntil }: Lifetime) => guardedUntil > now;
    for (const over of unprotectedBackupsOverLimit(live, max, isGuarded, isSafetyFirst)) {
      over.deletion = { at: now, why };
    }
  });
}

function toForecastBackup(
  { id, created, scheduled, existing, reasons, deletion: { at, why } }: Lifetime,
  { from, until }: ForecastPeriod,
): ForecastBackup {
  const date = (time: number) => (time > until ? undefined : new Date(Math.max(time, from)));
  const lasting = reasons.filter(({ isTemporary }) => isTemporary !== true);
  return {
    id,
    made: new Date(created),
    until: date(at),
    automated: scheduled,
    existing,
    keptBy: (lasting.length === 0 ? reasons : lasting).map(({ by }) => by),
    keepReasons: reasons.map((reason) => ({
      by: reason.by,
      until: date(Math.min(reason.until ?? Infinity, at)),
    })),
    ...(!(at > until) && { why }),
  };
}

/** An existing or future backup, with its lifetime. */
export interface ForecastBackup {
  /** For a future backup, the ID is derived from its scheduled time. */
  id: string;
  made: Date;
  /** When the backup is deleted, never before the forecast starts. Undefined if it outlasts the forecast. */
  until: Date | undefined;
  automated: boolean;
  existing: boolean;
  /** The intervals of the schedules that keep the backup, in the policy's order, or `manual`. */
  keptBy: string[];
  /** All reasons to keep the backup, including temporary ones, each with its end. See `keepReasonsAt`. */
  keepReasons: { by: string; until: Date | undefined }[];
  /** Why the backup is deleted. Absent if it is kept. */
  why?: string;
}
