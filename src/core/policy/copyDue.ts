import { defined } from '../util/defined';
import type { CopyTarget } from '../config/policy';
import type { PolicyBackup } from './policyBackup';

/** How long a copy may take before it is overdue. A large backup takes hours on a slow connection. */
export const COPY_GRACE_MS = 6 * 3_600_000;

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
    .filter(
      ({ created, missing, check, failed, hosted }) =>
        created <= time && !missing && check !== 'damaged' && !failed && !hosted,
    )
    .sort((a, b) => b.created - a.created);
  const [newest] = good;
  if (newest === undefined) return [];
  return copies.flatMap(({ to }) => {
    if (newest.copies?.includes(to) === true) return [];
    const last = good.find((backup) => backup.copies?.includes(to));
    return { to, newest, ...defined({ last }) };
  });
}
