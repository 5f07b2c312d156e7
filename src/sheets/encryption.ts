import { locationText } from '../core/copies/copyAddress';
import type { BackupFile } from '../core/model';
import { listText } from '../text/figures';

/** Whether a backup is in the backup folder and not encrypted. */
export function isUnencrypted({ manifest, state }: BackupFile): boolean {
  return manifest.encryption.kind === 'none' && state === 'present';
}

/** Says what happens to the copies of backups that are encrypted afterwards. Undefined if they have none. */
export function unencryptedCopiesText(backups: readonly BackupFile[]): string | undefined {
  const locations = backups.flatMap(({ manifest }) => manifest.copies ?? []).map(({ at }) => at);
  if (locations.length === 0) return undefined;
  const where = listText([...new Set(locations)].map(locationText));
  return `The copies at ${where} stay unencrypted. Copy the encrypted backups there, then delete the old copies by hand.`;
}
