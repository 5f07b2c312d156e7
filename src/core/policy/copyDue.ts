import { utcTimeText } from '../../text/terminal';
import { defined } from '../util/defined';
import { newerFirst } from '../backups/backup';
import type { CopyTarget } from '../config/policy';
import { locationText } from '../copies/copyAddress';
import { isDatedBy, isUsable, type PolicyBackup } from '../backups/policyBackup';

/** How long a copy may take before it is overdue. A large backup takes hours on a slow connection. */
const COPY_GRACE_MS = 6 * 3_600_000;

/**
 * Returns the locations that lack the newest usable backup, which every policy keeps. Backups on a platform are
 * ignored, because they can't be copied.
 */
export function locationsWithoutNewest(
  copies: readonly CopyTarget[] | undefined,
  backups: readonly PolicyBackup[],
  now: Date,
): { to: string; newest: PolicyBackup; last?: PolicyBackup }[] {
  if (copies === undefined || copies.length === 0) return [];
  const time = now.getTime();
  const good = backups
    .filter((one) => isDatedBy(one, time) && isUsable(one) && !one.hosted)
    .sort(newerFirst);
  const [newest] = good;
  if (newest === undefined) return [];
  return copies.flatMap(({ to }) => {
    if (newest.copies?.includes(to) === true) return [];
    const last = good.find((backup) => backup.copies?.includes(to));
    return { to, newest, ...defined({ last }) };
  });
}

/**
 * Returns a sentence for each location that has waited too long for a copy, with the ID of the newest backup.
 *
 * @param backups newest first
 */
export function overdueCopies(
  copies: readonly CopyTarget[] | undefined,
  backups: readonly PolicyBackup[],
  now: Date,
): { id: string; text: string }[] {
  return locationsWithoutNewest(copies, backups, now).flatMap(({ to, newest, last }) => {
    const since =
      backups.findLast(
        ({ created, undated }) => !undated && created > (last?.created ?? -Infinity),
      ) ?? newest;
    if (now.getTime() - since.created < COPY_GRACE_MS) return [];
    const newerThan = last === undefined ? '' : ` newer than ${utcTimeText(last.created)}`;
    return { id: newest.id, text: `${locationText(to)} has no copy of a backup${newerThan}.` };
  });
}
