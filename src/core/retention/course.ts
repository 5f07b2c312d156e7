import { defined } from '../defined';
import type { PolicyBackup } from '../policy/policyBackup';
import { isWhole, lastRestored } from './guards';
import type { Whose } from './interval';
import { KINDS, kindOf } from './kinds';
import { beyondBut } from './limits';
import { ROLE, STILL_HELD, byHandEndedBy, reasonsOf, soundSchedules, termsOf } from './rule';
import type { SoundSchedule } from './rule';
import type { RetentionPolicy } from './settings';

/** A reason why a backup is kept. Times are in milliseconds since 1970. */
interface Hold {
  /** The schedule's interval, or `manual` for a manual backup. */
  by: string;
  /** When the reason ends, which is when the replacing backup is made. Absent if none is. */
  until?: number;
  /** Why the reason ends. */
  why?: string;
  /** The backup is the newest of its interval only until another is made in the same interval. */
  passing?: boolean;
}

/** The facts that decide how long a backup is kept. */
interface KeptBackup extends Pick<PolicyBackup, 'safety' | 'part' | 'incomplete'> {
  /** Milliseconds since 1970. */
  made: number;
  automated: boolean;
  /** Kept permanently. It represents its interval like any other backup, and counts for no limit. */
  pinned?: boolean;
}

/** The calendar that a policy uses. */
interface PolicyCalendar {
  /** Platforms use UTC, and support neither seconds nor minutes. Default: platform. */
  whose?: Whose | undefined;
  /** Default: UTC. */
  zone?: string | undefined;
}

/**
 * Returns the reasons to keep each backup, ignoring `maxBackups`. Only backups of the same kind compete.
 *
 * If a vault's policy has no schedule, all scheduled backups are kept.
 *
 * @param backups all that were made, oldest first, including those that are deleted by the end
 */
function holdsOf(
  policy: RetentionPolicy,
  backups: readonly KeptBackup[],
  calendar: PolicyCalendar = {},
): Hold[][] {
  const holds: Hold[][] = backups.map(() => []);
  const kinds = KINDS.map((): number[] => []);
  backups.forEach((backup, index) =>
    kinds[kindOf({ ...backup, scheduled: backup.automated })]?.push(index),
  );
  kinds.forEach((indexes, kind) => {
    if (KINDS[kind]?.scheduled !== true) return;
    const scheduled = indexes.map((index) => backups[index] as KeptBackup);
    for (const schedule of soundSchedules(policy, calendar.whose)) {
      holdsOfSchedule(schedule, scheduled, calendar.zone).forEach((hold, at) =>
        holds[indexes[at] ?? 0]?.push(hold),
      );
    }
    if (calendar.whose === 'vault' && policy.schedules.length === 0) {
      for (const index of indexes) holds[index]?.push({ by: 'scheduled' });
    }
  });
  backups.forEach(({ pinned }, index) => pinned === true && holds[index]?.push({ by: 'pin' }));
  kinds.forEach((indexes, kind) => {
    const { scheduled, text = '' } = KINDS[kind] ?? {};
    if (scheduled === true) return;
    const counted = indexes.filter((index) => backups[index]?.pinned !== true);
    const { manualCount: kept = Infinity } = policy;
    counted.forEach((index, at) => {
      const until = backups[counted[byHandEndedBy(at, counted.length, kept)] ?? -1]?.made;
      const why =
        kept === 0 ? `backups ${text} are not kept` : `limit of ${kept} for backups ${text}`;
      holds[index]?.push(until === undefined ? { by: 'manual' } : { by: 'manual', until, why });
    });
  });
  return holds;
}

/** @param backups the scheduled backups of one kind, oldest first */
function holdsOfSchedule(
  schedule: SoundSchedule,
  backups: readonly KeptBackup[],
  zone: string | undefined,
): Hold[] {
  const by = schedule.interval;
  const times = backups.map(({ made }) => made);
  const lacks = (at: number) => backups[at]?.incomplete !== undefined;
  const { endedBy, roles } = termsOf(times, schedule, zone, lacks);
  const reasons = reasonsOf(schedule).map((halves) => halves.join(''));
  return times.map((_, at) => {
    const until = times[endedBy[at] ?? STILL_HELD];
    const role = roles[at] ?? ROLE.stands;
    if (until === undefined) return { by };
    const hold = { by, until, why: reasons[role] ?? '' };
    return role === ROLE.stands ? hold : { ...hold, passing: true };
  });
}

/** An existing or future backup, before its lifetime is known. */
export interface Entry extends KeptBackup {
  id: string;
  existing: boolean;
  /** The backup's own expiry date, in milliseconds since 1970. */
  expires?: number;
  /** When the backup was last restored, in milliseconds since 1970. */
  restored?: number;
}

/** The period of a forecast, in milliseconds since 1970. */
export interface Span {
  from: number;
  until: number;
}

/** When and why a backup is deleted. `at` is Infinity if it is kept. */
interface End {
  at: number;
  why: string;
  holds: Hold[];
}

/**
 * Returns how long each existing and future backup is kept, in the given order.
 *
 * @param backups oldest first
 * @param isGuarded always keeps the newest complete backup and the last restored one
 */
export function courseOf(
  policy: RetentionPolicy,
  backups: readonly Entry[],
  span: Span,
  { isGuarded = false, ...calendar }: PolicyCalendar & { isGuarded?: boolean } = {},
): ForecastBackup[] {
  const all = holdsOf(policy, backups, calendar);
  const guards = isGuarded ? guardsOf(backups) : [];
  for (const { index, by, until } of guards) guard(all[index] ?? [], by, until);
  const ends = all.map((holds, index) => endOf(backups[index] as Entry, holds, span.from));
  const { maxBackups } = policy;
  if (maxBackups !== undefined) capTotal(maxBackups, { backups, ends, guards }, span.from);
  return backups.map((backup, index) => told(backup, ends[index] as End, span));
}

/** Keeps a backup regardless of the policy. */
interface Guard {
  index: number;
  by: string;
  /** In milliseconds since 1970, or Infinity. */
  until: number;
}

/**
 * Guards the newest complete backup until the next one is made, or the newest backup while none is complete. The last
 * restored backup is guarded permanently.
 */
function guardsOf(backups: readonly Entry[]): Guard[] {
  const guards: Guard[] = [];
  let last: Guard | undefined;
  backups.forEach((backup, index) => {
    if (!isWhole(backup) && last !== undefined && isWhole(backups[last.index] ?? {})) return;
    if (last !== undefined) last.until = backup.made;
    last = { index, by: 'newestVerified', until: Infinity };
    guards.push(last);
  });
  const index = lastRestored(backups);
  return index < 0 ? guards : [...guards, { index, by: 'restored', until: Infinity }];
}

function guard(holds: Hold[], by: string, until: number): void {
  if (holds.some((hold) => (hold.until ?? Infinity) >= until)) return;
  const why = holds.at(-1)?.why;
  holds.push({ by, passing: true, ...(until !== Infinity && { until }), ...defined({ why }) });
}

/** Returns when a backup's last reason to be kept ends, or when it expires if that is earlier. */
function endOf({ made, automated, expires = Infinity }: Entry, holds: Hold[], from: number): End {
  const start = Math.max(made, from);
  const latest = holds.reduce<Hold | undefined>(
    (last, hold) =>
      last === undefined || (hold.until ?? Infinity) > (last.until ?? Infinity) ? hold : last,
    undefined,
  );
  const released = latest === undefined ? start : Math.max(latest.until ?? Infinity, start);
  if (expires < released) {
    return { at: Math.max(expires, start), why: 'it has an expiry date', holds };
  }
  const nothing = automated ? 'no schedule keeps it' : 'manual backups are not kept';
  return { at: released, why: latest?.why ?? nothing, holds };
}

/** Deletes the oldest backups earlier whenever a new one exceeds the limit. */
function capTotal(
  max: number,
  { backups, ends, guards }: { backups: readonly Entry[]; ends: End[]; guards: readonly Guard[] },
  from: number,
): void {
  const why = `limit of ${max} backups in total`;
  const goes = Float64Array.from(ends, ({ at }) => at);
  const guardedUntil = new Float64Array(backups.length);
  for (const { index, until } of guards) {
    guardedUntil[index] = Math.max(guardedUntil[index] ?? 0, until);
  }
  let live: number[] = [];
  backups.forEach(({ made, pinned }, index) => {
    if (pinned !== true) live.push(index);
    // The backups that exist at the start of the forecast are counted together.
    if (live.length <= max || (backups[index + 1]?.made ?? Infinity) <= from) return;
    const now = Math.max(made, from);
    live = live.filter((other) => (goes[other] as number) > now);
    const over = new Set(beyondBut(live, max, (other) => (guardedUntil[other] as number) > now));
    if (over.size === 0) return;
    for (const other of over) ends[other] = { at: now, why, holds: ends[other]?.holds ?? [] };
    live = live.filter((other) => !over.has(other));
  });
}

function told(
  { id, made, automated, existing }: Entry,
  { at, why, holds }: End,
  { from, until }: Span,
): ForecastBackup {
  const date = (time: number) => (time > until ? undefined : new Date(Math.max(time, from)));
  const lasting = holds.filter(({ passing }) => passing !== true);
  return {
    id,
    made: new Date(made),
    until: date(at),
    automated,
    existing,
    heldBy: (lasting.length === 0 ? holds : lasting).map(({ by }) => by),
    holds: holds.map((hold) => ({
      by: hold.by,
      until: date(Math.min(hold.until ?? Infinity, at)),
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
  heldBy: string[];
  /** All reasons to keep the backup, including temporary ones, each with its end. See `keepReasonsAt`. */
  holds: { by: string; until: Date | undefined }[];
  /** Why the backup is deleted. Absent if it is kept. */
  why?: string;
}
