import {
  type Backup,
  isStored,
  type PlatformBackup,
  type StoredBackup,
} from '../../core/backups/backup';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { hasDatabases, hasFile, hasOnlyChangedParts } from '../store/backupFiles';
import type { ClusterEntry } from '../store/clusterStore';

/**
 * What can be done with a backup. A row's context value lists the flags that are true, and the `when` clauses in
 * package.json match them by name, so renaming a flag hides its menu entries.
 */
interface BackupActions {
  /** The file is in the backup folder, so it can be labelled and revealed, and its path copied. */
  present: boolean;
  /** The file is in the backup folder or at a location for copies, so it can be verified and exported. */
  stored: boolean;
  /** Only the platform stores the backup, so it has a page and an ID, but no file. */
  platform: boolean;
  /** It can be downloaded from the platform into the backup folder. */
  fetch: boolean;
  /** It can be deleted. False if only a copy is left, because only the policy deletes copies. */
  removable: boolean;
  /** The objects inside it can be read, so it can be browsed and compared. */
  inside: boolean;
  restorable: boolean;
  /** A single secret can be restored from it, by a name that the user types. */
  byName: boolean;
  rehearsable: boolean;
  /** It has dumps, from which a temporary database can be started. */
  databases: boolean;
  /** It can be unpinned. */
  pinned: boolean;
  /** It can be pinned. If neither is possible, `pinned` is false too. */
  unpinned: boolean;
}

export type BackupAction = keyof BackupActions;

/** A flag that is absent or undefined is false. */
type OfferedActions = { [Action in BackupAction]?: BackupActions[Action] | undefined };

/** A backup's menu, its page and the pickers all use this, so that they offer the same. */
export function backupActions(entry: ClusterEntry, backup: Backup): OfferedActions {
  return isStored(backup) ? fileActions(entry, backup) : platformActions(entry, backup);
}

function fileActions({ definition }: ClusterEntry, backup: StoredBackup): OfferedActions {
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
    rehearsable: isUsable && definition.loadRehearsal !== undefined && !hasOnlyChangedParts(backup),
    databases: isUsable && hasDatabases(backup),
    pinned: isInFolder && restores && backup.pinned,
    unpinned: present && restores && !backup.pinned,
  };
}

function platformActions(
  { definition }: ClusterEntry,
  { onPlatform, pinned }: PlatformBackup,
): OfferedActions {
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
