import type { AnyRestorePlan } from '../../core/model/plan';
import { confirmNewBackupFolder } from '../backup/runBackup';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { isFolderMissing } from '../tree/menus';

/**
 * Offers to create a lost backup folder, if the plan has no safety backup without it.
 *
 * @returns whether it was created, so that the plan is outdated
 * @throws `core.cancelled`
 */
export async function offerBackupFolder(
  { machines, ui }: Pick<Services, 'machines' | 'ui'>,
  entry: ClusterEntry,
  { noSafetyBackup }: Pick<AnyRestorePlan, 'noSafetyBackup'>,
): Promise<boolean> {
  if (noSafetyBackup === undefined || !isFolderMissing(entry)) return false;
  const text = `The safety backup of ${entry.config.name} needs a backup folder.`;
  if ((await ui.info(text, 'Create New Backup Folder…')) === undefined) return false;
  await confirmNewBackupFolder({ ui }, entry);
  await machines.of(entry).call('beginBackupFolder', { backupFolder: entry.config.backupFolder });
  return true;
}
