import type { PolicyBackup } from '../policy/policyBackup';
import type { VaultRetention } from '../config/policy';
import type { DateFormatter } from './dateText';
import { isUsable, alwaysKeptBackups } from './guards';
import { BACKUP_KINDS, backupKindIndex } from './kinds';
import { unprotectedBackupsOverLimit } from './limits';
import type { SortedBackups } from './order';
import {
  manualReplacementOf,
  deletionReasonsOf,
  validSchedules,
  STILL_KEPT,
  applySchedule,
} from './scheduleRule';
import type { SplitReason } from './scheduleRule';

/** The reasons to keep a backup, as codes and as text. */
export interface KeepReasons {
  holds: string[];
  why: string[];
}

/** The outcome for each backup, by index. */
export interface PolicyOutcome {
  /** Undefined for a backup that is deleted. */
  held: (KeepReasons | undefined)[];
  /** Returns why a backup is deleted. */
  deletionReason: (index: number) => string;
}

/** Adds a reason to keep the backup at an index. */
export type AddKeepReason = (index: number, by: string, why: string) => void;

/**
 * Applies the rules described at `decideRetention`, including the guards that keep single backups. Indexes refer to the
 * backups sorted by age.
 */
export function applyPolicy(
  policy: VaultRetention,
  sorted: SortedBackups,
  { time, dates }: { time: number; dates: DateFormatter },
): PolicyOutcome {
  const { byAge } = sorted;
  const held = new Array<KeepReasons | undefined>(byAge.length).fill(undefined);
  const keep: AddKeepReason = (index, by, why) => {
    const one = (held[index] ??= { holds: [], why: [] });
    one.holds.push(by);
    one.why.push(why);
  };
  const of = (index: number) => byAge[index] as PolicyBackup;
  const { kindsOf, kinds, positions, incomplete, pins, aside } = byKind(sorted, time);
  const deletionReasons = BACKUP_KINDS.map(({ scheduled, text }, kind) => {
    const { indexes, times } = kinds[kind] as (typeof kinds)[number];
    return scheduled
      ? applySchedules(policy, { indexes, times, incomplete, positions, dates }, keep)
      : applyManualCount(
          policy,
          text,
          indexes.filter((index) => !of(index).pinned),
          keep,
        );
  });
  for (const index of pins) keep(index, 'pin', 'pinned');
  const guarded = alwaysKeptBackups(byAge, time);
  for (const { index, by, why } of guarded) if (held[index] === undefined) keep(index, by, why);
  const { maxBackups } = policy;
  const isGuarded = (index: number) => guarded.some((one) => one.index === index);
  const over = new Set(
    maxBackups === undefined
      ? []
      : unprotectedBackupsOverLimit(countedForLimit(byAge, held), maxBackups, isGuarded),
  );
  for (const index of over) held[index] = undefined;
  for (const index of aside) keepIfExemptFromPolicy(index, of(index), { keep, time });
  return {
    held,
    deletionReason: (index) =>
      over.has(index)
        ? `limit of ${maxBackups} backups in total`
        : (deletionReasons[kindsOf[index] ?? 0]?.(index) ?? ''),
  };
}

/** Backups by their index, oldest first. */
interface ByKind {
  /** The index in `BACKUP_KINDS` of each backup, or `ASIDE` if it is set aside. */
  kindsOf: Uint8Array;
  /** The indexes and start times of the backups of each kind. */
  kinds: { indexes: Uint32Array; times: Float64Array }[];
  /** The position of each backup within its kind. */
  positions: Uint32Array;
  /** 1 for an incomplete backup. */
  incomplete: Uint8Array;
  pins: number[];
  aside: number[];
}

const ASIDE = BACKUP_KINDS.length;

function byKind({ given, positions: order }: SortedBackups, time: number): ByKind {
  const total = given.length;
  const kindsOf = new Uint8Array(total);
  const startTimes = new Float64Array(total);
  const lacking = new Uint8Array(total);
  const counts = new Uint32Array(BACKUP_KINDS.length + 1);
  const pins: number[] = [];
  const aside: number[] = [];
  // Iterate in memory order: any other order is slow for a hundred thousand backups.
  given.forEach((backup, position) => {
    const index = order[position] as number;
    const isAside = backup.created > time || !isUsable(backup);
    const kind = isAside ? ASIDE : backupKindIndex(backup);
    kindsOf[index] = kind;
    counts[kind] = (counts[kind] as number) + 1;
    startTimes[index] = backup.created;
    if (backup.incomplete !== undefined) lacking[index] = 1;
    if (isAside) aside.push(index);
    else if (backup.pinned) pins.push(index);
  });
  const kinds = Array.from(counts, (count) => ({
    indexes: new Uint32Array(count),
    times: new Float64Array(count),
  }));
  const places = new Uint32Array(total);
  counts.fill(0);
  for (let index = 0; index < total; index += 1) {
    const kind = kindsOf[index] as number;
    const position = counts[kind] as number;
    counts[kind] = position + 1;
    places[index] = position;
    const { indexes, times } = kinds[kind] as (typeof kinds)[number];
    indexes[position] = index;
    times[position] = startTimes[index] as number;
  }
  return { kindsOf, kinds, positions: places, incomplete: lacking, pins, aside };
}

/**
 * Returns the backups that `maxBackups` counts, oldest first.
 * @param held the reasons of the backups that are not set aside
 */
function countedForLimit(
  byAge: readonly PolicyBackup[],
  held: readonly (KeepReasons | undefined)[],
): number[] {
  const limited: number[] = [];
  for (let index = 0; index < held.length; index += 1) {
    if (held[index] !== undefined && byAge[index]?.pinned === false) limited.push(index);
  }
  return limited;
}

function keepIfExemptFromPolicy(
  index: number,
  { created, check, missing, pinned }: PolicyBackup,
  { keep, time }: { keep: AddKeepReason; time: number },
): void {
  const forPerson = 'kept until you delete it';
  if (pinned) keep(index, 'pin', 'pinned');
  if (check === 'damaged') keep(index, 'damaged', `damaged: ${forPerson}`);
  if (missing) keep(index, 'missing', `its file is missing: ${forPerson}`);
  if (created > time) keep(index, 'future', 'its date is in the future: kept until then');
}

/** The scheduled backups of one kind that are not set aside. */
interface ScheduledBackups {
  /** Oldest first. */
  indexes: Uint32Array;
  /** The start time of each backup. */
  times: Float64Array;
  /** 1 if the backup at an index is incomplete. */
  incomplete: Uint8Array;
  /** The position within `indexes` of the backup at an index. */
  positions: Uint32Array;
  dates: DateFormatter;
}

/** Returns why the backup at an index is deleted, if there is no reason to keep it. */
type DeletionReason = (index: number) => string;

/** Keeps the backups of one kind according to the schedules, or all if there is no schedule. */
export function applySchedules(
  { schedules = [], timeZone }: VaultRetention,
  { indexes, times, incomplete, positions: orders, dates }: ScheduledBackups,
  keep: AddKeepReason,
): DeletionReason {
  const isIncomplete = (at: number) => incomplete[indexes[at] as number] === 1;
  const valid = validSchedules({ schedules }, 'vault');
  if (valid.length === 0) {
    for (const index of indexes) keep(index, 'scheduled', 'made by a schedule, without a limit');
  }
  const results = valid.map((schedule) => ({
    schedule,
    terms: applySchedule(times, schedule, timeZone, isIncomplete),
  }));
  for (const { schedule, terms } of results) {
    const { interval, count, parsedInterval } = schedule;
    for (let at = indexes.length - 1; at >= 0; at -= 1) {
      if (terms.endedBy[at] !== STILL_KEPT) continue;
      const which = dates.interval(times[at] ?? NaN, parsedInterval);
      // The position of this interval among those with a backup, newest first.
      const rank = terms.count - (terms.intervals[at] ?? NaN);
      const why = `newest of ${which} (${interval}, ${rank} of ${count})`;
      keep(indexes[at] as number, interval, why);
    }
  }
  const reasons = new ReasonJoiner(results.map(({ schedule }) => deletionReasonsOf(schedule)));
  const roles = results.map(({ terms }) => terms.roles);
  return (index) => reasons.of(roles, orders[index] ?? 0);
}

/**
 * Keeps the newest `manualCount` backups of one kind.
 *
 * @param indexes the backups of that kind that are neither set aside nor pinned, oldest first
 */
export function applyManualCount(
  { manualCount }: VaultRetention,
  kind: string,
  indexes: Uint32Array,
  keep: AddKeepReason,
): DeletionReason {
  const ranks = new Map<number, number>();
  indexes.forEach((index, at) => {
    const rank = indexes.length - at;
    if (manualCount === undefined) keep(index, 'manual', kind);
    else if (manualReplacementOf(at, indexes.length, manualCount) !== STILL_KEPT)
      ranks.set(index, rank);
    else keep(index, 'manual', `${kind} (${rank} of ${manualCount})`);
  });
  return (index) => {
    if (manualCount === 0) return `backups ${kind} are not kept`;
    return `limit of ${manualCount} for backups ${kind}: ${(ranks.get(index) ?? NaN) - 1} newer`;
  };
}

interface JoinedReasons {
  text: string;
  /** The beginning of the last reason. */
  beginning: string;
  /** The cached continuations, by the role in the next schedule. */
  next: (JoinedReasons | undefined)[];
}

/** Joins the reasons of several schedules. Many backups share few combinations, so each is built only once. */
class ReasonJoiner {
  private readonly none: JoinedReasons = { text: '', beginning: '', next: [] };

  constructor(private readonly reasons: readonly (readonly SplitReason[])[]) {}

  /** @param roles for each schedule, the role of every backup */
  of(roles: readonly Uint8Array[], at: number): string {
    let joined = this.none;
    for (let schedule = 0; schedule < roles.length; schedule += 1) {
      const role = roles[schedule]?.[at] ?? 0;
      joined = joined.next[role] ??= this.join(joined, this.reasons[schedule]?.[role] ?? ['', '']);
    }
    return joined.text;
  }

  private join(
    { text, beginning: before }: JoinedReasons,
    [beginning, rest]: SplitReason,
  ): JoinedReasons {
    const addition = beginning === before ? rest : beginning + rest;
    return { text: text === '' ? addition : `${text}, ${addition}`, beginning, next: [] };
  }
}
