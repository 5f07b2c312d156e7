import type { PlanLine } from '../plan';
import type { PolicyBackup } from '../policy/policyBackup';
import type { VaultRetention } from '../config/policy';
import type { DateWords } from './decideWords';

/** How much smaller, in percent, the newest backup may be than the one before where the policy does not say. */
export const SMALLER_BY = 50;

/** Whether a backup counts as one at all: its content lies there and no check has found it damaged. */
export function isSound({ missing, check }: PolicyBackup): boolean {
  return !missing && check !== 'damaged';
}

/** Whether a backup is known to be good. */
export function isVerified({ missing, check }: PolicyBackup): boolean {
  return !missing && check === 'ok';
}

/** Whether all of a cluster is in a backup: nothing was left out by choice, and nothing is missing. */
export function isWhole({ part, incomplete }: Pick<PolicyBackup, 'part' | 'incomplete'>): boolean {
  return part !== true && incomplete === undefined;
}

/**
 * The backups that a cluster would be restored from, by their index: the newest complete backup that is known to be good. As
 * long as there is none, the newest known to be good and the newest complete backup.
 *
 * @param byAge oldest first
 * @param time now: what is dated after it is not looked at
 */
export function lastGood(byAge: readonly PolicyBackup[], time: number): number[] {
  const newest = (is: (backup: PolicyBackup) => boolean) =>
    byAge.findLastIndex((backup) => backup.created <= time && isSound(backup) && is(backup));
  const good = newest((backup) => isVerified(backup) && isWhole(backup));
  const found = good >= 0 ? [good] : [newest(isVerified), newest(isWhole)];
  return [...new Set(found)].filter((index) => index >= 0);
}

/** The backup that was last restored from, by its index; -1 where none was. */
export function lastRestored(backups: readonly Pick<PolicyBackup, 'restored'>[]): number {
  let [last, latest] = [-1, -Infinity];
  for (let index = 0; index < backups.length; index += 1) {
    const time = backups[index]?.restored;
    if (time !== undefined && time > latest) [last, latest] = [index, time];
  }
  return last;
}

/** A backup that never goes, by its index, whatever the policy says. */
interface Staying {
  index: number;
  by: string;
  why: string;
}

/** As in `lastGood`; and the one that was last restored from. */
export function staying(byAge: readonly PolicyBackup[], time: number): Staying[] {
  const all = lastGood(byAge, time).map((index): Staying => {
    const backup = byAge[index] as PolicyBackup;
    const which = !isWhole(backup)
      ? 'newest verified backup'
      : isVerified(backup)
        ? 'newest complete and verified backup'
        : 'newest complete backup';
    return { index, by: 'newestVerified', why: `the ${which} is always kept` };
  });
  const index = lastRestored(byAge);
  const restored = byAge[index];
  // One that is set aside stays as it is.
  if (restored !== undefined && restored.created <= time && isSound(restored)) {
    all.push({ index, by: 'restored', why: 'the last restored backup is always kept' });
  }
  return all;
}

/**
 * Why nothing may go while the newest backup is what it is; undefined where it is as it should be.
 *
 * @param backups oldest first, none of them dated after now
 */
export function stopOf(
  { smallerBy = SMALLER_BY }: Pick<VaultRetention, 'smallerBy'>,
  backups: readonly PolicyBackup[],
  words: DateWords,
): RetentionStop | undefined {
  const newest = backups.at(-1);
  if (newest === undefined) return undefined;
  const made = `The newest backup, made ${words.moment(newest.created)},`;
  const another = 'make another backup';
  if (newest.missing) {
    return {
      code: 'newestMissing',
      text: `${made} is missing its file.`,
      next: `Restore the file, or delete the backup from the list and ${another}.`,
    };
  }
  if (newest.check === 'damaged') {
    return {
      code: 'newestDamaged',
      text: `${made} is damaged.`,
      next: `Check the disk or share, and ${another}. Then prune again.`,
    };
  }
  if (newest.check === 'none') {
    return {
      code: 'newestUnverified',
      text: `${made} was never verified.`,
      next: 'Verify it. If it is intact, prune again.',
    };
  }
  const before = oneBefore(backups, newest);
  if (before === undefined) return undefined;
  const less = before.bytes - newest.bytes;
  if (less * 100 <= before.bytes * smallerBy) return undefined;
  const percent = Math.floor((less * 100) / before.bytes);
  return {
    code: 'newestSmaller',
    text: `${made} is ${percent}% smaller than the previous one, made ${words.moment(before.created)}. The limit is ${smallerBy}%.`,
    next: `Check whether data is missing from the cluster. If not, ${another}, or set smallerBy higher.`,
  };
}

/** The newest sound one of the same kind that is older. */
function oneBefore(
  backups: readonly PolicyBackup[],
  newest: PolicyBackup,
): PolicyBackup | undefined {
  for (let at = backups.length - 2; at >= 0; at -= 1) {
    const backup = backups[at] as PolicyBackup;
    if (backup.alike === newest.alike && isSound(backup)) return backup;
  }
  return undefined;
}

/**
 * What a person should know before a backup is deleted by hand: whether it is one that no policy would take.
 *
 * @param backups all of the cluster, in any order
 * @returns none where nothing speaks against it
 */
export function beforeDeletion(
  id: string,
  backups: readonly PolicyBackup[],
  now: Date,
): PlanLine[] {
  const warning = (code: string, title: string): PlanLine => ({ severity: 'warning', code, title });
  const isGood = (backup: PolicyBackup) =>
    backup.created <= now.getTime() && isVerified(backup) && isWhole(backup);
  const good = backups.filter(isGood);
  const isLast = good.length === 1 && good[0]?.id === id;
  const isRestored = backups[lastRestored(backups)]?.id === id;
  return [
    ...(isLast
      ? [warning('vault.lastWhole', 'This is the last backup of this cluster that can be restored')]
      : []),
    ...(isRestored
      ? [
          warning(
            'vault.lastRestored',
            'This is the backup from which the cluster was last restored',
          ),
        ]
      : []),
  ];
}

/** Why nothing goes for now, though something would. */
export interface RetentionStop {
  code: 'noPolicy' | 'newestUnverified' | 'newestDamaged' | 'newestMissing' | 'newestSmaller';
  text: string;
  next: string;
}
