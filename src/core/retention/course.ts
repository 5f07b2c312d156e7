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
  /** The schedule's interval; `manual` for one that was made by hand. */
  by: string;
  /** When it lets go: as the backup is made that takes its place. Left out where none does. */
  until?: number;
  /** Why it lets go then. */
  why?: string;
  /** It is the newest of its interval only until the next one is made in the same. */
  passing?: boolean;
}

/** What is to be known of a backup to say how long it is kept. */
interface KeptBackup extends Pick<PolicyBackup, 'safety' | 'part' | 'incomplete'> {
  /** Milliseconds since 1970. */
  made: number;
  automated: boolean;
  /** Held for ever. It stands for its interval as any other, and counts for no limit. */
  pinned?: boolean;
}

/** Whose calendar a policy goes by. */
interface PolicyCalendar {
  /** Platforms know no seconds and no minutes, and go by UTC. Default: platform. */
  whose?: Whose | undefined;
  /** Default: UTC. */
  zone?: string | undefined;
}

/**
 * What holds each backup, in their order, `maxBackups` left aside. Only those of the same kind compete.
 *
 * Where a vault's policy has no schedule, nobody said how many automated ones stay: all do.
 *
 * @param backups oldest first, all that were made, also those that are gone by the end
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

/** @param backups automated ones of a kind, oldest first */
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

/** A backup that is there or will be made, before it is known how long it stays. */
export interface Entry extends KeptBackup {
  id: string;
  existing: boolean;
  /** An end of its own, milliseconds since 1970. */
  expires?: number;
  /** When it was last restored from, milliseconds since 1970. */
  restored?: number;
}

/** What a forecast looks at: milliseconds since 1970. */
export interface Span {
  from: number;
  until: number;
}

/** Infinity where it stays. */
interface End {
  at: number;
  why: string;
  holds: Hold[];
}

/**
 * How long each of the backups stays that there are and will be, in their order.
 *
 * @param backups oldest first
 * @param isGuarded the newest whole one and the one last restored from stay, whatever the policy says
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

/** That a backup stays whatever the policy says. */
interface Guard {
  index: number;
  by: string;
  /** Milliseconds since 1970; Infinity for good. */
  until: number;
}

/**
 * The newest whole one is guarded until the next is made; as long as there is none, the newest of all. The one that was
 * last restored from is for good.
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

/** When the last that holds a backup lets go, or its own end comes. */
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

/** Ends the oldest ones earlier, wherever one is made and there are too many. */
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
    // All that is there when the forecast begins counts at once.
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

/** A backup that is there or will be, and how long. */
export interface ForecastBackup {
  /** Of an existing one; else made of the moment at which it will be made. */
  id: string;
  made: Date;
  /** When it goes; undefined: not before the end of the forecast. Never before the forecast begins. */
  until: Date | undefined;
  automated: boolean;
  existing: boolean;
  /** Intervals of the schedules that keep it, in the policy's order; `manual` for one made by hand. */
  heldBy: string[];
  /** All that hold it, also only until the next one is made, with the end of each: `heldAt` asks for a date. */
  holds: { by: string; until: Date | undefined }[];
  /** Why it goes; left out where it stays. */
  why?: string;
}
