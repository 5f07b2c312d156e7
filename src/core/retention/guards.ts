import type { FolderRetention } from '../config/policy';
import type { DateFormatter } from '../time/dateText';
import { isUsable, type PolicyBackup } from '../backups/policyBackup';

/** By how many percent the newest backup may be smaller than the previous one, unless the policy sets it. */
const DEFAULT_SMALLER_BY_PERCENT = 50;

/** Returns the backup that was restored last, if any was. */
export function lastRestored<T extends Pick<PolicyBackup, 'restored'>>(
  backups: readonly T[],
): T | undefined {
  let last: T | undefined;
  for (const backup of backups) {
    if ((backup.restored ?? -Infinity) > (last?.restored ?? -Infinity)) last = backup;
  }
  return last;
}

/**
 * Returns why the state of the newest backup stops pruning, if it does.
 *
 * @param backups oldest first, without future dates
 */
export function pruneStopOf(
  { smallerBy = DEFAULT_SMALLER_BY_PERCENT }: Pick<FolderRetention, 'smallerBy'>,
  backups: readonly PolicyBackup[],
  dates: DateFormatter,
): RetentionStop | undefined {
  const newest = backups.at(-1);
  if (newest === undefined) return undefined;
  const made = `The newest backup, made ${dates.moment(newest.created)},`;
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
  // With inventories, the last backup before a loss is kept until the loss is acknowledged.
  if (backups.some(({ inventory }) => inventory)) return undefined;
  const before = backups
    .slice(0, -1)
    .findLast((backup) => backup.alike === newest.alike && isUsable(backup));
  if (before === undefined) return undefined;
  const sizeOf = ({ incremental, bytes }: PolicyBackup) => incremental?.size ?? bytes;
  const less = sizeOf(before) - sizeOf(newest);
  if (less * 100 <= sizeOf(before) * smallerBy) return undefined;
  const percent = Math.floor((less * 100) / sizeOf(before));
  return {
    code: 'newestSmaller',
    text: `${made} is ${percent}% smaller than the previous one, made ${dates.moment(before.created)}. The limit is ${smallerBy}%.`,
    next: `Check whether data is missing from the cluster. If not, ${another}, or set smallerBy higher.`,
  };
}

/** Why nothing is deleted for now, although the policy would delete something. */
export interface RetentionStop {
  code:
    | 'noPolicy'
    | 'newestUnverified'
    | 'newestDamaged'
    | 'newestMissing'
    | 'newestSmaller'
    | 'clockJumped';
  text: string;
  next: string;
}
