import { filesInFolder, isUsableFile } from '../../backups/backup';
import type { StoredBackup } from '../../backups/backup';
import { hiddenTexts } from '../../copies/copyText';
import type { BackupFile } from '../../model';

/** Which backups of a cluster a refill downloads. The lists are newest first. */
export interface RefillPlan {
  wanted: StoredBackup[];
  /** They were deleted or pruned from this backup folder. */
  deleted: StoredBackup[];
  /** None of their copies is intact. */
  damaged: StoredBackup[];
}

/**
 * Selects the backups that have a copy, but no file in the backup folder.
 *
 * @param folderId undefined if the backup folder is new or lost
 * @param all also selects backups that were deleted or pruned
 */
export function planRefill(
  backups: readonly StoredBackup[],
  { folderId, all = false }: { folderId: string | undefined; all?: boolean | undefined },
): RefillPlan {
  // A folder that has no backup at all has lost them, because the newest is never pruned.
  const isEmpty = !backups.some(hasFileInFolder);
  const wasDeleted = ({ copyOnly, files }: StoredBackup) =>
    copyOnly === 'deleted' && files.some(({ manifest }) => manifest.vault === folderId);
  const plan: RefillPlan = { wanted: [], deleted: [], damaged: [] };
  for (const backup of backups) {
    if (hasFileInFolder(backup) || !backup.files.some(({ location }) => location)) continue;
    if (!all && !isEmpty && wasDeleted(backup)) plan.deleted.push(backup);
    else (intactCopiesOf(backup).length > 0 ? plan.wanted : plan.damaged).push(backup);
  }
  return plan;
}

export function intactCopiesOf({ files }: StoredBackup): (BackupFile & { location: string })[] {
  return files
    .filter(isUsableFile)
    .flatMap(({ location, ...file }) => (location === undefined ? [] : { ...file, location }));
}

/** Returns how many bytes a refill downloads. */
export function refillBytes({ wanted }: RefillPlan): number {
  return wanted.reduce((sum, one) => sum + (intactCopiesOf(one)[0]?.manifest.bytes ?? 0), 0);
}

/** Says for each location whether a refill has to use hidden versions there. */
export function refillWarnings({ wanted }: RefillPlan): string[] {
  const hidden = wanted.flatMap(intactCopiesOf).filter((copy) => copy.hidden !== undefined);
  return [...new Set(hidden.map(({ location }) => location))].flatMap((at) =>
    hiddenTexts(
      at,
      hidden.filter(({ location }) => location === at),
    ),
  );
}

function hasFileInFolder(backup: StoredBackup): boolean {
  return filesInFolder(backup).some(({ state }) => state === 'present');
}
