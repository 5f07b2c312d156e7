import { toErrorInfo } from '../../errors';
import type { RestorePlanItem } from '../../model/plan';
import { NO_SAFETY_BACKUP_CODE, warning, info } from '../../model/planLines';
import type { ClusterDependencies } from '../../ports';
import { isUnwritable } from '../optionalWrite';
import type { SystemPlan } from './systemPlan';

interface SafetyRequest {
  /** False after --no-safety-backup. */
  isWanted: boolean;
  /** As decided by `withSafetyEncryption`. */
  usesSourceEncryption: boolean;
}

/** Returns the lines of a plan about its safety backup, and the reason if none can be made. */
export async function planSafetyBackup(
  deps: ClusterDependencies,
  { needsNoSafetyBackup, noSafetyBackup }: SystemPlan,
  { isWanted, usesSourceEncryption }: SafetyRequest,
): Promise<{ items: RestorePlanItem[]; noSafetyBackup?: string | undefined }> {
  if (!isWanted || needsNoSafetyBackup || noSafetyBackup !== undefined)
    return { items: [], noSafetyBackup };
  const unwritable = await unwritableBackupFolderWarning(deps);
  if (unwritable !== undefined) return { items: [unwritable], noSafetyBackup: unwritable.detail };
  if (!usesSourceEncryption) return { items: [] };
  const detail = 'It opens with the same passphrase or private key as the backup that is restored.';
  return { items: [info('core.safetyEncrypted', 'The safety backup is encrypted too', detail)] };
}

/** Returns a warning if the backup folder can't store a safety backup. This does not block the restore. */
export async function unwritableBackupFolderWarning({
  backupFolder,
}: ClusterDependencies): Promise<RestorePlanItem | undefined> {
  try {
    await backupFolder.assertWritable();
    return undefined;
  } catch (error) {
    if (!isUnwritable(error)) throw error;
    return warning(
      NO_SAFETY_BACKUP_CODE,
      "The safety backup can't be made",
      toErrorInfo(error).message,
    );
  }
}
