import { computeLifetimes, type ForecastBackup, type ForecastEntry } from './lifetimes';
import { addInterval, compareIntervals } from '../time/interval';
import { validSchedules } from './scheduleRule';
import type { RetainedBackup, RetentionPolicy, ExistingBackup } from '../ports';
import { groupBy } from '../util/groups';

/**
 * Forecasts which backups will exist under a policy, and for how long: a pure function of the policy, the backups and
 * the time.
 *
 * The model is Upsun's: schedules with an interval and a count, `manualCount`, and `maxBackups` for all. The following
 * is our interpretation, because it is not documented. One automated backup is made per shortest interval, counted from
 * the newest automated backup or else from `from`. Longer schedules make none, but keep some of those (see
 * `applySchedule`). Above `maxBackups`, the oldest backup is deleted first, even a manual one. No backup is kept beyond
 * its `expires`. No new manual backups are assumed.
 *
 * @param existing in any order; those that are deleted immediately get `from` as their `until`
 * @param until the end of the forecast
 * @returns oldest first
 */
export function forecastBackups(
  policy: RetentionPolicy,
  existing: readonly ExistingBackup[],
  from: Date,
  until: Date,
): ForecastBackup[] {
  const backups = [...existing.map(asEntry), ...futureBackups(policy, existing, from, until)].sort(
    (a, b) => a.created - b.created,
  );
  return computeLifetimes(policy, backups, { from: from.getTime(), until: until.getTime() });
}

/** Returns the backups of a forecast that exist at a time. */
export function backupsPresentAt(backups: readonly ForecastBackup[], at: Date): ForecastBackup[] {
  return backups.filter(({ made, until }) => made <= at && (until === undefined || at < until));
}

/** Returns the reasons to keep a backup at a time. Every schedule keeps the newest backup until the next is made. */
export function keepReasonsAt({ keepReasons }: ForecastBackup, at: Date): string[] {
  return keepReasons.filter(({ until }) => until === undefined || at < until).map(({ by }) => by);
}

function asEntry({ id, created, automated, expires }: ExistingBackup): ForecastEntry {
  const entry: ForecastEntry = {
    id,
    created: Date.parse(created),
    scheduled: automated,
    existing: true,
  };
  return expires === undefined ? entry : { ...entry, expires: Date.parse(expires) };
}

/** The automated backups that will be made. */
function futureBackups(
  policy: RetentionPolicy,
  existing: readonly ExistingBackup[],
  from: Date,
  until: Date,
): ForecastEntry[] {
  const [shortest] = validSchedules(policy).sort((a, b) =>
    compareIntervals(a.parsedInterval, b.parsedInterval),
  );
  if (shortest === undefined) return [];
  const newest = existing
    .filter(({ automated }) => automated)
    .reduce((time, { created }) => Math.max(time, Date.parse(created)), -Infinity);
  const isFirst = newest === -Infinity;
  const anchor = isFirst ? from : new Date(newest);
  const made: ForecastEntry[] = [];
  for (let times = isFirst ? 0 : 1; ; times += 1) {
    const date = addInterval(anchor, shortest.parsedInterval, times);
    if (!(date <= until)) return made;
    if (date < from) continue;
    const id = `${shortest.interval}@${date.getTime()}`;
    made.push({ id, created: date.getTime(), scheduled: true, existing: false });
  }
}

/** A backup that a policy change deletes earlier. */
export interface EarlierDeletion {
  backup: RetainedBackup;
  /** The deletion time under the old policy. Undefined if that is after the forecast. */
  before: Date | undefined;
  after: Date;
  why: string;
}

/** Groups backups by `group`, in the given order. Backups without a group are under ''. */
export function byGroup<T extends { group?: string }>(backups: readonly T[]): Map<string, T[]> {
  return groupBy(backups, ({ group }) => group ?? '');
}

/**
 * Returns the existing backups that a new policy deletes earlier. Each group is forecast separately.
 *
 * @param time the period of the forecast
 */
export function earlierDeletions(
  policies: { before: RetentionPolicy; after: RetentionPolicy },
  existing: readonly RetainedBackup[],
  time: { from: Date; until: Date },
): EarlierDeletion[] {
  return [...byGroup(existing).values()].flatMap((backups) => {
    const before = forecastById(policies.before, backups, time);
    const after = forecastById(policies.after, backups, time);
    return backups.flatMap((backup) => {
      const then = before.get(backup.id)?.until;
      const now = after.get(backup.id);
      if (now?.until === undefined || (then !== undefined && now.until >= then)) return [];
      return [{ backup, before: then, after: now.until, why: now.why ?? '' }];
    });
  });
}

function forecastById(
  policy: RetentionPolicy,
  backups: readonly ExistingBackup[],
  { from, until }: { from: Date; until: Date },
) {
  return new Map(forecastBackups(policy, backups, from, until).map((one) => [one.id, one]));
}
