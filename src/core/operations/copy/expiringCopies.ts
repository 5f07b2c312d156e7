import type { StoredBackup } from '../../backups/backup';
import type { PolicyConfig } from '../../config/policy';
import { writableLocations } from '../../copies/copyAddress';
import type { RunTimes } from '../../ports/folderRecords';
import { keptAtLocation } from './copyRetention';

/** The copies at one location that are deleted together with a prune. */
export interface ExpiringCopies {
  to: string;
  /** Of their backups. */
  ids: string[];
  /** The location refuses a deletion until the copy's lock has ended. */
  hasLock: boolean;
}

/**
 * Returns the copies that no location keeps once these backups are deleted from the backup folder, with those whose
 * backups were deleted earlier. No location is contacted.
 *
 * @param backups as last listed, with those that are only a copy; newest first
 * @param times from `trustedTime`
 */
export function expiringCopies(
  policy: PolicyConfig,
  backups: readonly StoredBackup[],
  deletedIds: readonly string[],
  times: RunTimes,
): ExpiringCopies[] {
  const deleted = new Set(deletedIds);
  const isGone = ({ ids, copyOnly }: StoredBackup) =>
    copyOnly !== undefined || ids.some((id) => deleted.has(id));
  return writableLocations(policy.copies).flatMap(({ to, keep, lock }) => {
    const hasCopy = ({ copies, files }: StoredBackup) =>
      copies?.includes(to) === true || files.some(({ location }) => location === to);
    const located = backups
      .filter((backup) => hasCopy(backup) || !isGone(backup))
      .map((backup) => ({
        backup,
        source: isGone(backup) ? undefined : backup,
        copies: hasCopy(backup) ? [to] : [],
      }));
    const kept = keptAtLocation({ policy, keep }, located, times).all;
    const ids = located
      .filter((candidate) => candidate.source === undefined && !kept.has(candidate))
      .filter(({ backup }) => backup.copyOnly !== 'vanished' && backup.otherMachine === undefined)
      .map(({ backup }) => backup.id);
    return ids.length === 0 ? [] : { to, ids, hasLock: lock !== undefined };
  });
}
