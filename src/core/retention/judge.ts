import type { PolicyBackup } from '../policy/policyBackup';
import type { VaultRetention } from '../config/policy';
import type { DateWords } from './decideWords';
import { isSound, staying } from './guards';
import { KINDS, kindOf } from './kinds';
import { beyondBut } from './limits';
import type { Sorted } from './order';
import { byHandEndedBy, reasonsOf, soundSchedules, STILL_HELD, termsOf } from './rule';
import type { Reason } from './rule';

/** The reasons to keep a backup, as codes and as text. */
export interface Held {
  holds: string[];
  why: string[];
}

/** The outcome for each backup, by index. */
export interface Judgement {
  /** Undefined for a backup that is deleted. */
  held: (Held | undefined)[];
  /** Returns why a backup is deleted. */
  goesBy: (index: number) => string;
}

/** Adds a reason to keep the backup at an index. */
export type Hold = (index: number, by: string, why: string) => void;

/**
 * Applies the rules described at `decideRetention`, including the guards that keep single backups. Indexes refer to the
 * backups sorted by age.
 */
export function judge(
  policy: VaultRetention,
  sorted: Sorted,
  { time, words }: { time: number; words: DateWords },
): Judgement {
  const { byAge } = sorted;
  const held = new Array<Held | undefined>(byAge.length).fill(undefined);
  const hold: Hold = (index, by, why) => {
    const one = (held[index] ??= { holds: [], why: [] });
    one.holds.push(by);
    one.why.push(why);
  };
  const of = (index: number) => byAge[index] as PolicyBackup;
  const { kindsOf, kinds, places, lacking, pins, aside } = byKind(sorted, time);
  const whyGone = KINDS.map(({ scheduled, text }, kind) => {
    const { indexes, times } = kinds[kind] as (typeof kinds)[number];
    return scheduled
      ? judgeScheduled(policy, { indexes, times, lacking, places, words }, hold)
      : judgeByHand(
          policy,
          text,
          indexes.filter((index) => !of(index).pinned),
          hold,
        );
  });
  for (const index of pins) hold(index, 'pin', 'pinned');
  const guarded = staying(byAge, time);
  for (const { index, by, why } of guarded) if (held[index] === undefined) hold(index, by, why);
  const { maxBackups } = policy;
  const isGuarded = (index: number) => guarded.some((one) => one.index === index);
  const over = new Set(
    maxBackups === undefined ? [] : beyondBut(limitedOf(byAge, held), maxBackups, isGuarded),
  );
  for (const index of over) held[index] = undefined;
  for (const index of aside) setAside(index, of(index), { hold, time });
  return {
    held,
    goesBy: (index) =>
      over.has(index)
        ? `limit of ${maxBackups} backups in total`
        : (whyGone[kindsOf[index] ?? 0]?.(index) ?? ''),
  };
}

/** Backups by their index, oldest first. */
interface ByKind {
  /** The index in `BACKUP_KINDS` of each backup, or `ASIDE` if it is set aside. */
  kindsOf: Uint8Array;
  /** The indexes and start times of the backups of each kind. */
  kinds: { indexes: Uint32Array; times: Float64Array }[];
  /** The position of each backup within its kind. */
  places: Uint32Array;
  /** 1 for an incomplete backup. */
  lacking: Uint8Array;
  pins: number[];
  aside: number[];
}

const ASIDE = KINDS.length;

function byKind({ given, places: order }: Sorted, time: number): ByKind {
  const many = given.length;
  const kindsOf = new Uint8Array(many);
  const begun = new Float64Array(many);
  const lacking = new Uint8Array(many);
  const counts = new Uint32Array(KINDS.length + 1);
  const pins: number[] = [];
  const aside: number[] = [];
  // Iterate in memory order: any other order is slow for a hundred thousand backups.
  given.forEach((backup, place) => {
    const index = order[place] as number;
    const isAside = backup.created > time || !isSound(backup);
    const kind = isAside ? ASIDE : kindOf(backup);
    kindsOf[index] = kind;
    counts[kind] = (counts[kind] as number) + 1;
    begun[index] = backup.created;
    if (backup.incomplete !== undefined) lacking[index] = 1;
    if (isAside) aside.push(index);
    else if (backup.pinned) pins.push(index);
  });
  const kinds = Array.from(counts, (count) => ({
    indexes: new Uint32Array(count),
    times: new Float64Array(count),
  }));
  const places = new Uint32Array(many);
  counts.fill(0);
  for (let index = 0; index < many; index += 1) {
    const kind = kindsOf[index] as number;
    const place = counts[kind] as number;
    counts[kind] = place + 1;
    places[index] = place;
    const { indexes, times } = kinds[kind] as (typeof kinds)[number];
    indexes[place] = index;
    times[place] = begun[index] as number;
  }
  return { kindsOf, kinds, places, lacking, pins, aside };
}

/**
 * Returns the backups that `maxBackups` counts, oldest first.
 * @param held the reasons of the backups that are not set aside
 */
function limitedOf(byAge: readonly PolicyBackup[], held: readonly (Held | undefined)[]): number[] {
  const limited: number[] = [];
  for (let index = 0; index < held.length; index += 1) {
    if (held[index] !== undefined && byAge[index]?.pinned === false) limited.push(index);
  }
  return limited;
}

function setAside(
  index: number,
  { created, check, missing, pinned }: PolicyBackup,
  { hold, time }: { hold: Hold; time: number },
): void {
  const forPerson = 'kept until you delete it';
  if (pinned) hold(index, 'pin', 'pinned');
  if (check === 'damaged') hold(index, 'damaged', `damaged: ${forPerson}`);
  if (missing) hold(index, 'missing', `its file is missing: ${forPerson}`);
  if (created > time) hold(index, 'future', 'its date is in the future: kept until then');
}

/** The scheduled backups of one kind that are not set aside. */
interface Scheduled {
  /** Oldest first. */
  indexes: Uint32Array;
  /** The start time of each backup. */
  times: Float64Array;
  /** 1 if the backup at an index is incomplete. */
  lacking: Uint8Array;
  /** The position within `indexes` of the backup at an index. */
  places: Uint32Array;
  words: DateWords;
}

/** Returns why the backup at an index is deleted, if there is no reason to keep it. */
type WhyGone = (index: number) => string;

/** Keeps the backups of one kind according to the schedules, or all if there is no schedule. */
export function judgeScheduled(
  { schedules = [], timeZone }: VaultRetention,
  { indexes, times, lacking, places: orders, words }: Scheduled,
  hold: Hold,
): WhyGone {
  const lacks = (at: number) => lacking[indexes[at] as number] === 1;
  const sound = soundSchedules({ schedules }, 'vault');
  if (sound.length === 0) {
    for (const index of indexes) hold(index, 'scheduled', 'made by a schedule, without a limit');
  }
  const judged = sound.map((schedule) => ({
    schedule,
    terms: termsOf(times, schedule, timeZone, lacks),
  }));
  for (const { schedule, terms } of judged) {
    const { interval, count, rhythm } = schedule;
    for (let at = indexes.length - 1; at >= 0; at -= 1) {
      if (terms.endedBy[at] !== STILL_HELD) continue;
      const which = words.interval(times[at] ?? NaN, rhythm);
      // The position of this interval among those with a backup, newest first.
      const rank = terms.count - (terms.intervals[at] ?? NaN);
      const why = `newest of ${which} (${interval}, ${rank} of ${count})`;
      hold(indexes[at] as number, interval, why);
    }
  }
  const reasons = new Reasons(judged.map(({ schedule }) => reasonsOf(schedule)));
  const roles = judged.map(({ terms }) => terms.roles);
  return (index) => reasons.of(roles, orders[index] ?? 0);
}

/**
 * Keeps the newest `manualCount` backups of one kind.
 *
 * @param indexes the backups of that kind that are neither set aside nor pinned, oldest first
 */
export function judgeByHand(
  { manualCount }: VaultRetention,
  kind: string,
  indexes: Uint32Array,
  hold: Hold,
): WhyGone {
  const ranks = new Map<number, number>();
  indexes.forEach((index, at) => {
    const rank = indexes.length - at;
    if (manualCount === undefined) hold(index, 'manual', kind);
    else if (byHandEndedBy(at, indexes.length, manualCount) !== STILL_HELD) ranks.set(index, rank);
    else hold(index, 'manual', `${kind} (${rank} of ${manualCount})`);
  });
  return (index) => {
    if (manualCount === 0) return `backups ${kind} are not kept`;
    return `limit of ${manualCount} for backups ${kind}: ${(ranks.get(index) ?? NaN) - 1} newer`;
  };
}

interface Joined {
  text: string;
  /** The beginning of the last reason. */
  beginning: string;
  /** The cached continuations, by the role in the next schedule. */
  next: (Joined | undefined)[];
}

/** Joins the reasons of several schedules. Many backups share few combinations, so each is built only once. */
class Reasons {
  private readonly none: Joined = { text: '', beginning: '', next: [] };

  constructor(private readonly reasons: readonly (readonly Reason[])[]) {}

  /** @param roles for each schedule, the role of every backup */
  of(roles: readonly Uint8Array[], at: number): string {
    let joined = this.none;
    for (let schedule = 0; schedule < roles.length; schedule += 1) {
      const role = roles[schedule]?.[at] ?? 0;
      joined = joined.next[role] ??= this.join(joined, this.reasons[schedule]?.[role] ?? ['', '']);
    }
    return joined.text;
  }

  private join({ text, beginning: before }: Joined, [beginning, rest]: Reason): Joined {
    const said = beginning === before ? rest : beginning + rest;
    return { text: text === '' ? said : `${text}, ${said}`, beginning, next: [] };
  }
}
