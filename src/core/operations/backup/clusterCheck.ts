import { advise, commandPart } from '../../advice';
import { backupsOf } from '../../backups/backup';
import { newestRestorable } from '../../backups/restorable';
import { coreErrors } from '../../errors';
import type { BackupFile } from '../../model';
import { isSafetyBackup } from '../../backups/policyBackup';
import type { BackupSource, RunContext, ClusterDependencies } from '../../ports';

/**
 * Refuses a backup of another cluster than the previous backup's, because it would displace that cluster's backups. If
 * the user has confirmed the change, the last of them is pinned. The new backup is the record of the confirmation.
 *
 * @throws `core.otherCluster`, and the errors of an unreadable backup folder
 */
export async function guardClusterChange(
  { backupFolder, name }: Pick<ClusterDependencies, 'backupFolder' | 'name'>,
  { isSameCluster, notes }: Pick<BackupSource, 'isSameCluster' | 'notes'>,
  isConfirmed: boolean,
  { clock }: Pick<RunContext, 'clock'>,
): Promise<void> {
  if (isSameCluster === undefined) return;
  const isSame = ({ manifest }: BackupFile) => manifest.source && isSameCluster(manifest.source);
  const files = (await backupFolder.list(name)).filter(
    ({ manifest }) => manifest.source !== undefined && !isSafetyBackup(manifest),
  );
  const previous = files.find((file) => isSame(file) !== undefined);
  const isUnreadable = files.length === 0 && backupFolder.problems(name).length > 0;
  if (previous === undefined ? !isUnreadable : isSame(previous)) return;
  if (!isConfirmed) {
    throw coreErrors.otherCluster({
      message: previous
        ? `"${name}" now leads to another cluster than at its backup from ${previous.manifest.created}. Nothing was backed up.`
        : `The manifests of "${name}" can't be read, so it may now lead to another cluster. Nothing was backed up.`,
      next: advise`Check the connection in the configuration. If this is the right cluster, run ${commandPart('backUp', `create ${name} --new-cluster`)} once.`,
    });
  }
  const others = backupsOf(files.filter((file) => isSame(file) === false));
  const last = newestRestorable(others, {}, clock.now()) ?? others[0];
  if (last === undefined) return;
  await backupFolder.update(last.id, (manifest) => ({ ...manifest, pin: true }));
  notes.push(`This is a new cluster. The last backup of the previous one, ${last.id}, was pinned.`);
}
