import { newestRestorable, type Requirement } from '../backups/restorable';
import { lastRestored } from './guards';
import {
  isCompleteBackup,
  isDatedBy,
  isUsable,
  isVerified,
  type PolicyBackup,
} from '../backups/policyBackup';
import { lastGoodOfPlaces } from '../protection/lastGood';
import { truncatedListText } from '../../text/figures';

/**
 * Returns the backups you would restore from: the one that the verdict rests on, and the newest that is complete and
 * verified, which may be a safety backup. If none is both, the newest verified one and the newest complete one.
 *
 * @param byAge oldest first
 * @param time the current time; later backups are ignored
 */
export function lastGoodBackups<T extends PolicyBackup>(
  byAge: readonly T[],
  requirement: Requirement,
  time: number,
): T[] {
  const usable = byAge.filter((backup) => isDatedBy(backup, time) && isUsable(backup));
  const good = usable.findLast((backup) => isVerified(backup) && isCompleteBackup(backup));
  const newest =
    good === undefined ? [usable.findLast(isVerified), usable.findLast(isCompleteBackup)] : [good];
  const restorable = newestRestorable(usable, requirement, new Date(time));
  return [...new Set([...newest, restorable])].filter((backup) => backup !== undefined);
}

/** For each gap of the newest backup, the last backup without it, which may be the only one with those objects. */
function lastBeforeGaps<T extends PolicyBackup>(
  byAge: readonly T[],
  requirement: Requirement,
  now: Date,
): T[] {
  return (newestRestorable(byAge, requirement, now)?.gaps ?? []).flatMap(({ cause }) => {
    const without = byAge.filter(({ gaps = [] }) => gaps.every((gap) => gap.cause !== cause));
    return newestRestorable(without, requirement, now) ?? [];
  });
}

/** A platform can delete a backup whatever the policy says. */
function keptText({ expires, pushedOutAfter, isLimitUnknown }: PolicyBackup): string {
  const hasOwnEnd = (expires ?? pushedOutAfter ?? isLimitUnknown) !== undefined;
  return hasOwnEnd ? 'is kept only as long as the platform allows' : 'is always kept';
}

export const LAST_OF_PLACE = 'lastOfPlace';

const isUnread = ({ incremental, checked }: PolicyBackup) =>
  incremental !== undefined && checked === undefined;

/** Returns the backups that are kept regardless of the counts: `lastGoodBackups`, the newest whose data was read, `lastBeforeGaps`, `lastGoodOfPlaces`, those that an unfinished restore needs, and the last restored one. */
export function alwaysKeptBackups<T extends PolicyBackup>(
  byAge: readonly T[],
  requirement: Requirement,
  time: number,
): { backup: T; by: string; why: string }[] {
  const all = lastGoodBackups(byAge, requirement, time).map((backup) => {
    const which = !isCompleteBackup(backup)
      ? 'newest verified backup'
      : isVerified(backup)
        ? 'newest complete and verified backup'
        : 'newest complete backup';
    return { backup, by: 'newestVerified', why: `the ${which} ${keptText(backup)}` };
  });
  const waits = all.some(({ backup }) => isUnread(backup));
  const read =
    waits &&
    newestRestorable(
      byAge.filter((one) => !isUnread(one)),
      requirement,
      new Date(time),
    );
  if (read)
    all.push({
      backup: read,
      by: 'newestVerified',
      why: 'kept until the data of a newer backup is verified',
    });
  for (const backup of lastBeforeGaps(byAge, requirement, new Date(time))) {
    all.push({ backup, by: 'newestVerified', why: 'kept while newer backups leave something out' });
  }
  for (const [backup, ids] of lastGoodOfPlaces(byAge)) {
    const why = `the last with the contents of ${truncatedListText([...new Set(ids)], 10)}`;
    all.push({ backup, by: LAST_OF_PLACE, why });
  }
  for (const backup of byAge.filter(({ neededBy }) => neededBy !== undefined))
    all.push({ backup, by: 'unfinishedRestore', why: 'an unfinished restore needs it' });
  const backup = lastRestored(byAge);
  if (backup !== undefined) {
    all.push({ backup, by: 'restored', why: `the last restored backup ${keptText(backup)}` });
  }
  return all;
}
