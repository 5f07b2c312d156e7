import { backupsOf, filesInFolder } from '../backups/backup';
import { coreErrors } from '../errors';
import type { BackupFolder, RunContext } from '../ports';
import { withAcknowledgement, type Acknowledgement } from '../protection/acknowledge';
import { newestInventoried } from '../protection/lastGood';
import { runWithLock } from './optionalWrite';

/**
 * Records in the newest manifest that the state of some places is intended. The next backup passes that on, so this
 * takes the cluster's lock.
 *
 * @param backupId the newest backup that the user saw
 * @throws `vault.locked`, `core.planChanged`
 */
export async function acknowledgePlaces(
  backupFolder: BackupFolder,
  { cluster, backupId, ...answer }: Acknowledgement & { cluster: string; backupId: string },
  context: RunContext,
): Promise<void> {
  await runWithLock(await backupFolder.lock(cluster, 'acknowledge'), context, async () => {
    const newest = newestInventoried(backupsOf(await backupFolder.list(cluster)));
    if (newest?.id !== backupId) {
      throw coreErrors.planChanged({
        message: `Backup ${backupId} is not the newest in the backup folder of "${cluster}". Nothing was acknowledged.`,
        next: 'If a backup was just made, acknowledge again. Otherwise, back up first.',
      });
    }
    for (const file of filesInFolder(newest)) {
      await backupFolder.update(file.manifest.id, (manifest) => ({
        ...manifest,
        ...(manifest.inventory && { inventory: withAcknowledgement(manifest.inventory, answer) }),
      }));
    }
  });
}
