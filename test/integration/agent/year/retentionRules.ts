import type { PolicyConfig } from '../../../../src/core/config/policy';
import type { Calendar } from './calendar';

/** A backup as the model remembers it. Times are in milliseconds since 1970, by the clock of that time. */
export interface ModelBackup {
  created: number;
  byHand: boolean;
  pinned: boolean;
  bytes: number;
  check: 'ok' | 'damaged';
  checked: number;
  /** The file is corrupted, whether or not a verification has found it. */
  corrupted: boolean;
  missing: boolean;
}

/** Applies the documented retention rules, one after the other. */
export function expectedPrune(
  policy: PolicyConfig,
  calendar: Calendar,
  all: readonly ModelBackup[],
  now: number,
): { goes: ModelBackup[]; stopped: string | undefined } {
  const newestFirst = [...all].sort((a, b) => b.created - a.created);
  // Backups dated in the future are ignored until their time.
  const past = newestFirst.filter(({ created }) => created <= now);
  // Damaged and missing backups are never counted, and are kept until a user deletes them.
  const sound = past.filter(({ check, missing }) => check === 'ok' && !missing);

  const held = new Set<ModelBackup>();
  // Pinned backups are kept. They fill their interval, but do not count for manualCount and maxBackups.
  for (const backup of sound) if (backup.pinned) held.add(backup);

  // Schedules keep only scheduled backups: the newest of each of the last `count` intervals that have one.
  for (const { interval, count } of policy.schedules ?? []) {
    const seen = new Set<string>();
    for (const backup of sound.filter(({ byHand }) => !byHand)) {
      const name = calendar.nameOf(backup.created, interval);
      if (seen.has(name)) continue;
      seen.add(name);
      if (seen.size <= count) held.add(backup);
    }
  }

  // manualCount keeps the newest manual backups, or all if it is not set.
  let manual = 0;
  for (const backup of sound.filter(({ byHand, pinned }) => byHand && !pinned)) {
    manual += 1;
    if (manual <= (policy.manualCount ?? Infinity)) held.add(backup);
  }

  // Above maxBackups, the oldest are deleted first, whether manual or scheduled.
  const counted = sound.filter((backup) => held.has(backup) && !backup.pinned);
  for (const backup of counted.slice(policy.maxBackups ?? Infinity)) held.delete(backup);

  // The newest complete, restorable backup is never deleted. All backups here are complete.
  if (sound[0] !== undefined) held.add(sound[0]);

  const goes = sound.filter((backup) => !held.has(backup)).reverse();
  const stopped = pruneBlocker(policy, past);
  return { goes: stopped === undefined ? goes : [], stopped };
}

/** Nothing is deleted while the newest backup is damaged, missing, or much smaller than the one before. */
function pruneBlocker(policy: PolicyConfig, past: readonly ModelBackup[]): string | undefined {
  const [newest, ...older] = past;
  if (newest === undefined) return undefined;
  if (newest.missing) return 'newest missing';
  if (newest.check === 'damaged') return 'newest damaged';
  const before = older.find(({ check, missing }) => check === 'ok' && !missing);
  if (before === undefined) return undefined;
  const lost = 100 * (1 - newest.bytes / before.bytes);
  return lost > (policy.smallerBy ?? 50) ? 'newest smaller' : undefined;
}
