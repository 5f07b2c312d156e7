import { scheduledTimesFor, type ScheduleSettings } from '../schedule/scheduledTimes';
import type { LastScheduled } from '../ports/folderRecords';
import { pendingBackupOf } from '../schedule/backupDue';
import { computeLifetimes, type ForecastBackup, type ForecastPeriod } from './lifetimes';

import type { FolderRetention } from '../config/policy';
import { olderFirst } from '../backups/order';
import { retentionPolicyOf } from '../config/retentionPolicy';
import { baseOf, storageOf } from './storage';
import { isUsable, type PolicyBackup } from '../backups/policyBackup';
import { lastGoodOfPlaces } from '../protection/lastGood';
import { exemptionOf } from './manualRule';

/** The size of future backups is the mean of this many recent ones. */
const SIZE_SAMPLES = 10;

/** An existing or future backup in a backup folder, with its lifetime. */
export interface FolderForecastBackup extends ForecastBackup {
  /** An estimate, for a future backup. */
  bytes: number;
  /** Its bytes stay when it is deleted, because later backups need them. */
  isShared?: true;
  pinned: boolean;
}

/** The estimated size of future backups. */
export interface SizeEstimate {
  bytes: number;
  /** The basis of the mean: the newest usable `scheduled` backups, `all` usable ones, or `none`. */
  of: 'scheduled' | 'all' | 'none';
  /** The number of backups in the mean. */
  count: number;
}

export interface BackupFolderForecast {
  /** Oldest first. */
  backups: FolderForecastBackup[];
  size: SizeEstimate;
}

interface ForecastOptions {
  /** These two are as in `pendingBackupOf`. */
  key?: string;
  lastScheduled?: LastScheduled | undefined;
  /** Overrides the policy's retention. */
  keep?: FolderRetention | undefined;
}

/**
 * Forecasts a cluster's backups in a backup folder: what `decideRetention` would keep if it ran after every backup. It
 * assumes that each scheduled backup is made on time and verified as intact, that no manual ones are made, and so that
 * no guard stops pruning.
 *
 * @param backups in any order; those that are deleted immediately get `now` as their `until`
 * @param until the end of the forecast
 */
export function forecastBackupFolder(
  policy: FolderRetention & ScheduleSettings,
  backups: readonly PolicyBackup[],
  now: Date,
  until: Date,
  { keep = policy, ...schedule }: ForecastOptions = {},
): BackupFolderForecast {
  const size = estimateBackupSize(backups);
  const span: ForecastPeriod = { from: now.getTime(), until: until.getTime() };
  const future = futureBackupTimes(policy, backups, { ...schedule, now, until });
  const isCounted = (backup: PolicyBackup) =>
    isUsable(backup) && !backup.undated && exemptionOf(keep, backup) === undefined;
  const counted = [
    ...backups.filter(isCounted),
    ...future.map((one) => toFutureBackup(one, size.bytes)),
  ];
  counted.sort(olderFirst);
  const futureIds = new Set(future.map(({ id }) => id));
  const options = {
    storage: 'backupFolder',
    zone: keep.timeZone,
    guarded: { policy: keep },
  } as const;
  const lastOfPlaces = lastGoodOfPlaces(backups);
  const entries = counted.map((backup) => ({
    ...backup,
    existing: !futureIds.has(backup.id),
    isLastOfPlace: lastOfPlaces.has(backup),
  }));
  const limits = { ...retentionPolicyOf(keep), keepManual: keep.keepManual };
  const lifetimes = computeLifetimes(limits, entries, span, options);
  const base = baseOf(backups);
  const forecasted = lifetimes.map((one, at): FolderForecastBackup => {
    const backup = counted[at] as PolicyBackup;
    const { pinned, created } = backup;
    const bytes = storageOf(backup, base);
    const isAhead = one.existing && created > span.from;
    return {
      ...one,
      bytes,
      ...(backup === base && { isShared: true }),
      pinned,
      ...(isAhead && withFutureReason(one)),
    };
  });
  const uncounted = backups
    .filter((backup) => !isCounted(backup))
    .map((backup) => toUncountedForecastBackup({ ...backup, bytes: storageOf(backup, base) }));
  const all = [...forecasted, ...uncounted].sort((a, b) => a.made.getTime() - b.made.getTime());
  return { backups: all, size };
}

/**
 * Returns the backups of a backup folder's forecast that exist at a time. An existing backup counts even if its date is
 * later.
 */
export function presentInBackupFolder(
  backups: readonly FolderForecastBackup[],
  at: Date,
): FolderForecastBackup[] {
  return backups.filter(
    ({ made, until, existing }) => (existing || made <= at) && (until === undefined || at < until),
  );
}

/** Returns the estimated total size of the backups at a time. */
export function storageAt(backups: readonly FolderForecastBackup[], at: Date): number {
  const stored = new Set([
    ...presentInBackupFolder(backups, at),
    ...backups.filter(({ isShared }) => isShared),
  ]);
  return [...stored].reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the total size at the start of a period, and its peak with the time of that peak. */
export function storageDuringPeriod(
  backups: readonly FolderForecastBackup[],
  { from, until }: { from: Date; until: Date },
): { now: number; highest: { bytes: number; at: Date } } {
  const changes: [time: number, bytes: number][] = backups.flatMap(
    ({ made, existing, until: end, bytes, isShared }) => [
      [existing ? from.getTime() : made.getTime(), bytes] as [number, number],
      ...(end === undefined || isShared ? [] : [[end.getTime(), -bytes] as [number, number]]),
    ],
  );
  // At equal times, deletions come before new backups.
  changes.sort(([a, plus], [b, minus]) => a - b || plus - minus);
  const now = storageAt(backups, from);
  let bytes = 0;
  let highest = { bytes: now, at: from };
  for (const [time, change] of changes) {
    if (time > until.getTime()) break;
    bytes += change;
    if (time > from.getTime() && bytes > highest.bytes) highest = { bytes, at: new Date(time) };
  }
  return { now, highest };
}

/** Estimates the size of future backups from the existing ones. */
export function estimateBackupSize(backups: readonly PolicyBackup[]): SizeEstimate {
  const base = baseOf(backups);
  const isIncremental =
    base !== undefined && backups.toSorted(olderFirst).at(-1)?.incremental !== undefined;
  const usable = backups.filter(
    (one) => isUsable(one) && one !== base && (one.incremental !== undefined) === isIncremental,
  );
  const scheduled = usable.filter((backup) => backup.scheduled).sort(olderFirst);
  const samples = scheduled.length > 0 ? scheduled.slice(-SIZE_SAMPLES) : usable;
  const count = samples.length;
  if (count === 0) return { bytes: 0, of: 'none', count };
  const bytes = Math.round(samples.reduce((sum, one) => sum + storageOf(one, base), 0) / count);
  return { bytes, of: scheduled.length > 0 ? 'scheduled' : 'all', count };
}

interface FutureBackup {
  id: string;
  at: number;
}

/** Returns the times of future backups: now if one is due, then each scheduled time. */
function futureBackupTimes(
  policy: FolderRetention & ScheduleSettings,
  backups: readonly PolicyBackup[],
  { key = '', lastScheduled, now, until }: ForecastOptions & { now: Date; until: Date },
): FutureBackup[] {
  const scheduledTimes = scheduledTimesFor(policy, key);
  if (scheduledTimes === undefined) return [];
  const isDue = pendingBackupOf(policy, key, backups, now, lastScheduled)?.due === true;
  const times = isDue ? [now.getTime()] : [];
  for (
    let at = scheduledTimes.after(now.getTime());
    at <= until.getTime();
    at = scheduledTimes.after(at)
  ) {
    times.push(at);
  }
  return times.map((at) => ({ id: `${scheduledTimes.schedule}@${at}`, at }));
}

function toFutureBackup({ id, at }: FutureBackup, bytes: number): PolicyBackup {
  const made = { created: at, scheduled: true, pinned: false, missing: false } as const;
  return { id, ...made, check: 'ok', bytes, alike: '' };
}

/** A damaged, missing, undated or exempt backup is kept until a user deletes it. */
function toUncountedForecastBackup({
  id,
  created,
  scheduled,
  pinned,
  missing,
  check,
  undated,
  bytes,
}: PolicyBackup) {
  const by = missing ? 'missing' : check === 'damaged' ? 'damaged' : undated ? 'undated' : 'manual';
  return {
    id,
    made: new Date(created),
    until: undefined,
    automated: scheduled,
    existing: true,
    keptBy: [by],
    keepReasons: [{ by, until: undefined }],
    bytes,
    pinned,
  };
}

/** A backup with a future date is kept until that date, in addition to its other reasons. */
function withFutureReason({
  keptBy,
  keepReasons,
  made,
}: ForecastBackup): Pick<ForecastBackup, 'keptBy' | 'keepReasons'> {
  return {
    keptBy: ['future', ...keptBy],
    keepReasons: [{ by: 'future', until: made }, ...keepReasons],
  };
}
