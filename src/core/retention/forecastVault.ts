import type { PolicyBackup } from '../policy/policyBackup';
import type { Rhythm } from '../schedule/moments';
import { momentsOf } from '../schedule/moments';
import { dueOf } from '../schedule/planned';
import { courseOf } from './course';
import type { Entry, Span, ForecastBackup } from './course';

import type { VaultRetention } from '../config/policy';
import { isSound } from './guards';
import { olderFirst } from './order';
import { retentionOf } from './settings';

/** The size of future backups is the mean of this many recent ones. */
const SAMPLES = 10;

/** An existing or future backup in a vault, with its lifetime. */
export interface VaultForecastBackup extends ForecastBackup {
  /** An estimate, for a future backup. */
  bytes: number;
  pinned: boolean;
}

/** The estimated size of future backups. */
export interface SizeGuess {
  bytes: number;
  /** The basis of the mean: the newest usable `scheduled` backups, `all` usable ones, or `none`. */
  of: 'scheduled' | 'all' | 'none';
  /** The number of backups in the mean. */
  count: number;
}

export interface VaultForecast {
  /** Oldest first. */
  backups: VaultForecastBackup[];
  size: SizeGuess;
}

/**
 * Forecasts a cluster's backups in a vault: what `decideRetention` would keep if it ran after every backup. It assumes
 * that each scheduled backup is made on time and verified as intact, that no manual ones are made, and so that no guard
 * stops pruning.
 *
 * @param backups in any order; those that are deleted immediately get `now` as their `until`
 * @param until the end of the forecast
 * @param options `key` is for the jitter, see `backupDueOf`; `keep` overrides the policy's retention
 */
export function forecastVault(
  policy: VaultRetention & Rhythm,
  backups: readonly PolicyBackup[],
  now: Date,
  until: Date,
  { key = '', keep = policy }: { key?: string; keep?: VaultRetention | undefined } = {},
): VaultForecast {
  const size = sizeOfComing(backups);
  const span: Span = { from: now.getTime(), until: until.getTime() };
  const coming = momentsToCome(policy, backups, { key, now, until });
  const counted = [...backups.filter(isSound), ...coming.map((one) => asComing(one, size.bytes))];
  counted.sort(olderFirst);
  const isComing = new Set(coming.map(({ id }) => id));
  const options = { whose: 'vault', zone: keep.timeZone, isGuarded: true } as const;
  const entries = counted.map(({ created, scheduled, ...backup }): Entry => ({
    ...backup,
    made: created,
    automated: scheduled,
    existing: !isComing.has(backup.id),
  }));
  const course = courseOf(retentionOf(keep), entries, span, options);
  const told = course.map((one, at): VaultForecastBackup => {
    const { bytes, pinned, created } = counted[at] as PolicyBackup;
    const isAhead = one.existing && created > span.from;
    return { ...one, bytes, pinned, ...(isAhead && waiting(one)) };
  });
  const aside = backups.filter((backup) => !isSound(backup)).map(asAside);
  const all = [...told, ...aside].sort((a, b) => a.made.getTime() - b.made.getTime());
  return { backups: all, size };
}

/**
 * Returns the backups of a vault's forecast that exist at a time. An existing backup counts even if its date is later.
 */
export function presentInVault(
  backups: readonly VaultForecastBackup[],
  at: Date,
): VaultForecastBackup[] {
  return backups.filter(
    ({ made, until, existing }) => (existing || made <= at) && (until === undefined || at < until),
  );
}

/** Returns the estimated total size of the backups at a time. */
export function storageAt(backups: readonly VaultForecastBackup[], at: Date): number {
  return presentInVault(backups, at).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the total size at the start of a period, and its peak with the time of that peak. */
export function storageOver(
  backups: readonly VaultForecastBackup[],
  { from, until }: { from: Date; until: Date },
): { now: number; highest: { bytes: number; at: Date } } {
  const changes: [time: number, bytes: number][] = backups.flatMap(
    ({ made, existing, until: end, bytes }) => [
      [existing ? from.getTime() : made.getTime(), bytes] as [number, number],
      ...(end === undefined ? [] : [[end.getTime(), -bytes] as [number, number]]),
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
export function sizeOfComing(backups: readonly PolicyBackup[]): SizeGuess {
  const sound = backups.filter(isSound);
  const scheduled = sound.filter((backup) => backup.scheduled).sort(olderFirst);
  const samples = scheduled.length > 0 ? scheduled.slice(-SAMPLES) : sound;
  const count = samples.length;
  if (count === 0) return { bytes: 0, of: 'none', count };
  const bytes = Math.round(samples.reduce((sum, one) => sum + one.bytes, 0) / count);
  return { bytes, of: scheduled.length > 0 ? 'scheduled' : 'all', count };
}

interface Coming {
  id: string;
  at: number;
}

/** Returns the times of future backups: now if one is due, then each scheduled time. */
function momentsToCome(
  policy: VaultRetention & Rhythm,
  backups: readonly PolicyBackup[],
  { key, now, until }: { key: string; now: Date; until: Date },
): Coming[] {
  const moments = momentsOf(policy, key);
  if (moments === undefined) return [];
  const times = dueOf(policy, key, backups, now)?.due === true ? [now.getTime()] : [];
  for (let at = moments.after(now.getTime()); at <= until.getTime(); at = moments.after(at)) {
    times.push(at);
  }
  return times.map((at) => ({ id: `${moments.schedule}@${at}`, at }));
}

function asComing({ id, at }: Coming, bytes: number): PolicyBackup {
  const made = { created: at, scheduled: true, pinned: false, missing: false } as const;
  return { id, ...made, check: 'ok', bytes, alike: '' };
}

/** A damaged or missing backup is kept until a user deletes it. */
function asAside({ id, created, scheduled, pinned, missing, bytes }: PolicyBackup) {
  const by = missing ? 'missing' : 'damaged';
  return {
    id,
    made: new Date(created),
    until: undefined,
    automated: scheduled,
    existing: true,
    heldBy: [by],
    holds: [{ by, until: undefined }],
    bytes,
    pinned,
  };
}

/** A backup with a future date is kept until that date, in addition to its other reasons. */
function waiting({
  heldBy,
  holds,
  made,
}: ForecastBackup): Pick<ForecastBackup, 'heldBy' | 'holds'> {
  return { heldBy: ['future', ...heldBy], holds: [{ by: 'future', until: made }, ...holds] };
}
