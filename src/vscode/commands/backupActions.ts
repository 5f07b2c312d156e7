import {
  type Backup,
  isStored,
  type PlatformBackup,
  type StoredBackup,
} from '../../core/backups/backup';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { hasDatabases, hasFile, hasOnlyTables } from '../store/backupFiles';
import type { ClusterEntry } from '../store/clusterStore';

export type BackupAction =
  keyof ReturnType<typeof fileActions> | keyof ReturnType<typeof platformActions>;

/** What can be done with a backup. Its menu, its page and the pickers offer the same. */
export function backupActions(
  entry: ClusterEntry,
  backup: Backup,
): Partial<Record<BackupAction, boolean | undefined>> {
  return isStored(backup) ? fileActions(entry, backup) : platformActions(entry, backup);
}

function fileActions({ definition }: ClusterEntry, backup: StoredBackup) {
  const isInFolder = backup.copyOnly === undefined;
  const present = isInFolder && backup.files[0].state === 'present';
  const isUsable = hasFile(backup) && (backup.check !== 'damaged' || !!backup.intactCopy);
  const restores = restoresFromBackupFolder(definition);
  return {
    present,
    stored: hasFile(backup),
    removable: isInFolder,
    inside: isUsable && definition.capabilities.inside !== undefined,
    restorable: isUsable && restores,
    byName: isUsable && definition.capabilities.secretByName !== undefined,
    rehearsable: isUsable && definition.loadRehearsal !== undefined && !hasOnlyTables(backup),
    databases: isUsable && hasDatabases(backup),
    pinned: isInFolder && restores && backup.pinned,
    unpinned: present && restores && !backup.pinned,
  };
}

function platformActions({ definition }: ClusterEntry, { onPlatform, pinned }: PlatformBackup) {
  const { download, restore, rehearse, remove } = definition.capabilities.hosted ?? {};
  const fetch = download && onPlatform.fetch === true;
  return {
    platform: true,
    fetch,
    // What a platform can't restore by itself is downloaded first.
    restorable: restore ? onPlatform.restore === true : fetch,
    rehearsable: rehearse && onPlatform.restore === true,
    removable: remove && onPlatform.state !== 'deleting',
    pinned,
    unpinned: onPlatform.state === 'ready' && !pinned,
  };
}
