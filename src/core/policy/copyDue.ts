import { defined } from '../defined';
import type { CopyTarget } from '../config/policy';
import type { PolicyBackup } from './policyBackup';

/** How long (ms) a copy may take before it counts as overdue: that of a large backup by a slow line takes hours. */
export const COPY_GRACE_MS = 6 * 3_600_000;

/**
 * Places that have no copy of the newest good backup, which every policy keeps there. None where the platform stores the
 * backups: they can't be copied.
 */
export function placesWithoutNewest(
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
