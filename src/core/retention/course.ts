import { defined } from '../defined';
import { isWhole, lastRestored } from './guards';
import { holdsOf } from './holds';
import type { Hold, KeptBackup, PolicyCalendar } from './holds';
import { beyondBut } from './limits';
import type { RetentionPolicy } from './settings';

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
