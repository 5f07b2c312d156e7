import { courseOf } from './course';
import type { Entry, ForecastBackup } from './course';
import { addInterval, compareIntervals } from './interval';
import { soundSchedules } from './rule';
import type { RetainedBackup, RetentionPolicy, ExistingBackup } from './settings';

/**
 * Which backups there will be under a policy, and how long each: a pure function of policy, backups and time.
 *
 * As Upsun words it: schedules of interval and count, `manualCount`, and `maxBackups` of both together. What follows
 * is our reading, as no description says it: an automated backup is made once in each finest interval, counted from the
 * newest automated one there is, or from `from` where there is none; coarser schedules make none of their own, they
 * hold one of those (`termsOf` says which); above `maxBackups` the oldest goes first, whether made by hand or not; one
 * with an end of its own (`expires`) is not kept beyond that. Nobody is assumed to make any by hand.
 *
 * @param existing in any order; those that go at once have `from` as their `until`
 * @param until the end of the forecast
 * @returns oldest first
 */
export function forecast(
  policy: RetentionPolicy,
  existing: readonly ExistingBackup[],
  from: Date,
  until: Date,
): ForecastBackup[] {
  const backups = [...existing.map(asEntry), ...coming(policy, existing, from, until)].sort(
    (a, b) => a.made - b.made,
  );
  return courseOf(policy, backups, { from: from.getTime(), until: until.getTime() });
}

/** Those of a forecast that are there at a moment. */
export function present(backups: readonly ForecastBackup[], at: Date): ForecastBackup[] {
  return backups.filter(({ made, until }) => made <= at && (until === undefined || at < until));
}

/** What holds a backup at a moment: the newest one is held by every schedule until the next one is made. */
export function heldAt({ holds }: ForecastBackup, at: Date): string[] {
  return holds.filter(({ until }) => until === undefined || at < until).map(({ by }) => by);
}

function asEntry({ id, created, automated, expires }: ExistingBackup): Entry {
  const entry: Entry = { id, made: Date.parse(created), automated, existing: true };
  return expires === undefined ? entry : { ...entry, expires: Date.parse(expires) };
}

/** The automated backups that will be made. */
function coming(
  policy: RetentionPolicy,
  existing: readonly ExistingBackup[],
  from: Date,
  until: Date,
): Entry[] {
  const [finest] = soundSchedules(policy).sort((a, b) => compareIntervals(a.rhythm, b.rhythm));
  if (finest === undefined) return [];
  const newest = existing
    .filter(({ automated }) => automated)
    .reduce((time, { created }) => Math.max(time, Date.parse(created)), -Infinity);
  const isFirst = newest === -Infinity;
  const anchor = isFirst ? from : new Date(newest);
  const made: Entry[] = [];
  for (let times = isFirst ? 0 : 1; ; times += 1) {
    const date = addInterval(anchor, finest.rhythm, times);
    if (!(date <= until)) return made;
    if (date < from) continue;
    const id = `${finest.interval}@${date.getTime()}`;
    made.push({ id, made: date.getTime(), automated: true, existing: false });
  }
}

/** A backup that would stay longer if the policy stayed as it is. */
export interface SoonerBackup {
  backup: RetainedBackup;
  /** When it would have gone; undefined: not within the time looked at. */
  before: Date | undefined;
  after: Date;
  why: string;
}

/** Backups by what they are of, in the order in which they come; those of a platform that names none under ''. */
export function byGroup<T extends { group?: string }>(backups: readonly T[]): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const backup of backups) {
    const group = backup.group ?? '';
    groups.set(group, [...(groups.get(group) ?? []), backup]);
  }
  return groups;
}

/**
 * Which of the backups there are go sooner under another policy, by `forecast`, each group by itself.
 *
 * @param time from now on, and how far is looked
 */
export function goingSooner(
  policies: { before: RetentionPolicy; after: RetentionPolicy },
  existing: readonly RetainedBackup[],
  time: { from: Date; until: Date },
): SoonerBackup[] {
  return [...byGroup(existing).values()].flatMap((backups) => {
    const before = endsOf(policies.before, backups, time);
    const after = endsOf(policies.after, backups, time);
    return backups.flatMap((backup) => {
      const [then, now] = [before.get(backup.id)?.until, after.get(backup.id)];
      if (now?.until === undefined || (then !== undefined && now.until >= then)) return [];
      return [{ backup, before: then, after: now.until, why: now.why ?? '' }];
    });
  });
}

function endsOf(
  policy: RetentionPolicy,
  backups: readonly ExistingBackup[],
  { from, until }: { from: Date; until: Date },
) {
  return new Map(forecast(policy, backups, from, until).map((one) => [one.id, one]));
}
