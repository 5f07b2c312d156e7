import { defined } from '../util/defined';
import type { PolicyBackup } from '../policy/policyBackup';
import { isCompleteBackup, lastRestoredIndex } from './guards';
import type { StorageKind } from './interval';
import { BACKUP_KINDS, backupKindIndex } from './kinds';
import { unprotectedBackupsOverLimit } from './limits';
import {
  ROLE,
  STILL_KEPT,
  manualReplacementOf,
  deletionReasonsOf,
  validSchedules,
  applySchedule,
} from './scheduleRule';
import type { ValidSchedule } from './scheduleRule';
import type { RetentionPolicy } from './settings';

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
  storage?: StorageKind | undefined;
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
function keepReasonsOf(
  policy: RetentionPolicy,
  backups: readonly KeptBackup[],
  calendar: PolicyCalendar = {},
): KeepReason[][] {
  const holds: KeepReason[][] = backups.map(() => []);
  const kinds = BACKUP_KINDS.map((): number[] => []);
  backups.forEach((backup, index) =>
    kinds[backupKindIndex({ ...backup, scheduled: backup.automated })]?.push(index),
  );
  kinds.forEach((indexes, kind) => {
    if (BACKUP_KINDS[kind]?.scheduled !== true) return;
    const scheduled = indexes.map((index) => backups[index] as KeptBackup);
    for (const schedule of validSchedules(policy, calendar.storage)) {
      keepReasonsOfSchedule(schedule, scheduled, calendar.zone).forEach((hold, at) =>
        holds[indexes[at] ?? 0]?.push(hold),
      );
    }
    if (calendar.storage === 'vault' && policy.schedules.length === 0) {
      for (const index of indexes) holds[index]?.push({ by: 'scheduled' });
    }
  });
  backups.forEach(({ pinned }, index) => pinned === true && holds[index]?.push({ by: 'pin' }));
  kinds.forEach((indexes, kind) => {
    const { scheduled, text = '' } = BACKUP_KINDS[kind] ?? {};
    if (scheduled === true) return;
    const counted = indexes.filter((index) => backups[index]?.pinned !== true);
    const { manualCount: kept = Infinity } = policy;
    counted.forEach((index, at) => {
      const until = backups[counted[manualReplacementOf(at, counted.length, kept)] ?? -1]?.made;
      const why =
        kept === 0 ? `backups ${text} are not kept` : `limit of ${kept} for backups ${text}`;
      holds[index]?.push(until === undefined ? { by: 'manual' } : { by: 'manual', until, why });
    });
  });
  return holds;
}

/** @param backups the scheduled backups of one kind, oldest first */
function keepReasonsOfSchedule(
  schedule: ValidSchedule,
  backups: readonly KeptBackup[],
  zone: string | undefined,
): KeepReason[] {
  const by = schedule.interval;
  const times = backups.map(({ made }) => made);
  const isIncomplete = (at: number) => backups[at]?.incomplete !== undefined;
  const { endedBy, roles } = applySchedule(times, schedule, zone, isIncomplete);
  const reasons = deletionReasonsOf(schedule).map((halves) => halves.join(''));
  return times.map((_, at) => {
    const until = times[endedBy[at] ?? STILL_KEPT];
    const role = roles[at] ?? ROLE.representative;
    if (until === undefined) return { by };
    const hold = { by, until, why: reasons[role] ?? '' };
    return role === ROLE.representative ? hold : { ...hold, isTemporary: true };
  });
}

/** An existing or future backup, before its lifetime is known. */
export interface ForecastEntry extends KeptBackup {
  id: string;
  existing: boolean;
  /** The backup's own expiry date, in milliseconds since 1970. */
  expires?: number;
  /** When the backup was last restored, in milliseconds since 1970. */
  restored?: number;
}

/** The period of a forecast, in milliseconds since 1970. */
export interface ForecastPeriod {
  from: number;
  until: number;
}

/** When and why a backup is deleted. `at` is Infinity if it is kept. */
interface Deletion {
  at: number;
  why: string;
  holds: KeepReason[];
}

/**
 * Returns how long each existing and future backup is kept, in the given order.
 *
 * @param backups oldest first
 * @param isGuarded always keeps the newest complete backup and the last restored one
 */
export function computeLifetimes(
  policy: RetentionPolicy,
  backups: readonly ForecastEntry[],
  span: ForecastPeriod,
  { isGuarded = false, ...calendar }: PolicyCalendar & { isGuarded?: boolean } = {},
): ForecastBackup[] {
  const all = keepReasonsOf(policy, backups, calendar);
  const guards = isGuarded ? guardsOf(backups) : [];
  for (const { index, by, until } of guards) addGuardReason(all[index] ?? [], by, until);
  const ends = all.map((holds, index) =>
    deletionOf(backups[index] as ForecastEntry, holds, span.from),
  );
  const { maxBackups } = policy;
  if (maxBackups !== undefined) applyMaxBackups(maxBackups, { backups, ends, guards }, span.from);
  return backups.map((backup, index) => toForecastBackup(backup, ends[index] as Deletion, span));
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
function guardsOf(backups: readonly ForecastEntry[]): Guard[] {
  const guards: Guard[] = [];
  let last: Guard | undefined;
  backups.forEach((backup, index) => {
    if (
      !isCompleteBackup(backup) &&
      last !== undefined &&
      isCompleteBackup(backups[last.index] ?? {})
    )
      return;
    if (last !== undefined) last.until = backup.made;
    last = { index, by: 'newestVerified', until: Infinity };
    guards.push(last);
  });
  const index = lastRestoredIndex(backups);
  return index < 0 ? guards : [...guards, { index, by: 'restored', until: Infinity }];
}

function addGuardReason(holds: KeepReason[], by: string, until: number): void {
  if (holds.some((hold) => (hold.until ?? Infinity) >= until)) return;
  const why = holds.at(-1)?.why;
  holds.push({ by, isTemporary: true, ...(until !== Infinity && { until }), ...defined({ why }) });
}

/** Returns when a backup's last reason to be kept ends, or when it expires if that is earlier. */
function deletionOf(
  { made, automated, expires = Infinity }: ForecastEntry,
  holds: KeepReason[],
  from: number,
): Deletion {
  const start = Math.max(made, from);
  const latest = holds.reduce<KeepReason | undefined>(
    (last, hold) =>
      last === undefined || (hold.until ?? Infinity) > (last.until ?? Infinity) ? hold : last,
    undefined,
  );
  const released = latest === undefined ? start : Math.max(latest.until ?? Infinity, start);
  if (expires < released) {
    return { at: Math.max(expires, start), why: 'it has an expiry date', holds };
  }
  const defaultReason = automated ? 'no schedule keeps it' : 'manual backups are not kept';
  return { at: released, why: latest?.why ?? defaultReason, holds };
}

/** Deletes the oldest backups earlier whenever a new one exceeds the limit. */
function applyMaxBackups(
  max: number,
  {
    backups,
    ends,
    guards,
  }: { backups: readonly ForecastEntry[]; ends: Deletion[]; guards: readonly Guard[] },
  from: number,
): void {
  const why = `limit of ${max} backups in total`;
  const deletedAt = Float64Array.from(ends, ({ at }) => at);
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
    live = live.filter((other) => (deletedAt[other] as number) > now);
    const over = new Set(
      unprotectedBackupsOverLimit(live, max, (other) => (guardedUntil[other] as number) > now),
    );
    if (over.size === 0) return;
    for (const other of over) ends[other] = { at: now, why, holds: ends[other]?.holds ?? [] };
    live = live.filter((other) => !over.has(other));
  });
}

function toForecastBackup(
  { id, made, automated, existing }: ForecastEntry,
  { at, why, holds }: Deletion,
  { from, until }: ForecastPeriod,
): ForecastBackup {
  const date = (time: number) => (time > until ? undefined : new Date(Math.max(time, from)));
  const lasting = holds.filter(({ isTemporary: passing }) => passing !== true);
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
