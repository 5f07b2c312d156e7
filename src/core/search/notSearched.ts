import type { BackupList } from '../backups/backupList';
import { coreErrors, toErrorInfo } from '../errors';
import { type NotSearched, unreadPart } from './searchResults';
import { isReadable, type PolicyBackup } from '../backups/policyBackup';

/** Returns what search and history leave out of a cluster's backups, before any of them is read. */
export function notSearchedIn({
  backups,
  vanished,
  unknown,
}: BackupList<PolicyBackup>): NotSearched[] {
  const parts = unknown.flatMap(({ what, where, error }): NotSearched[] => {
    if (what === 'manifest') return [unreadPart(error)];
    if (what === 'import') return [{ reason: 'notImported', paths: [where], error }];
    // A backup folder that can't be listed fails the search itself, and a bucket the backups that need it.
    if (what === 'backupFolder' || what === 'platform' || what === 'repository') return [];
    return [{ reason: 'location', location: where, message: error.message }];
  });
  const idsOf = (some: readonly { id: string }[]) => some.map(({ id }) => id);
  const missing = idsOf(backups.filter((one) => !isReadable(one) && !one.copyOnly));
  if (missing.length > 0) {
    const error = coreErrors.unknownBackup({
      message: 'Their files are missing from the backup folder.',
      next: 'If they have copies, search each one with "cluster-backup find".',
    });
    parts.push(unreadPart(toErrorInfo(error), missing));
  }
  const copies = idsOf(backups.filter(({ copyOnly }) => copyOnly));
  if (copies.length > 0) parts.push({ reason: 'onlyCopies', backups: copies });
  const gone = idsOf(vanished).filter((id) => !copies.includes(id));
  if (gone.length > 0) parts.push({ reason: 'vanished', backups: gone });
  return parts;
}
