import { toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model/model';
import type { BackupFolder, RunContext } from '../../ports';
import { writeIfPossible } from '../optionalWrite';

/** Errors after which the cluster has at least some of the backup's content. */
const PARTIAL_RESTORE_CODES =
  /^core\.(restoreIncomplete|restoreUnfinished|checkAfterRestore)$|\.restoreSealed$/;

/**
 * Runs a restore and records it in the backup's manifest, so that the backup is not pruned. An incomplete restore is
 * recorded too, because the backup is needed again. A failure to record does not fail the restore.
 *
 * @param backupFolder the backup folder that contains the backup
 */
export async function withLastRestored<T>(
  backup: BackupFile | undefined,
  backupFolder: Pick<BackupFolder, 'update'>,
  context: RunContext,
  restoring: () => Promise<T>,
): Promise<T> {
  const record = async (): Promise<void> => {
    if (backup === undefined) return;
    const { id, file } = backup.manifest;
    const restored = context.clock.now().toISOString();
    const consequence = `The restore could not be recorded in the backup folder. To keep ${file}, pin it.`;
    try {
      const saving = backupFolder.update(id, (manifest) => ({ ...manifest, restored }));
      await writeIfPossible(saving, consequence, context.log);
    } catch (error) {
      context.log.warn(`${toErrorInfo(error).message} ${consequence}`);
    }
  };
  try {
    const result = await restoring();
    await record();
    return result;
  } catch (error) {
    if (PARTIAL_RESTORE_CODES.test(toErrorInfo(error).code)) await record();
    throw error;
  }
}
