import type { BackupFile } from '../../model/model';
import type { RunContext, ClusterDependencies } from '../../ports';
import { hostedAction, listHosted } from '../backupStorage';
import { withClusterLock } from '../interruptedRuns';
import { type BackupOptions, hostedMode } from './backupRequest';
import { storeBackup } from './storeBackup';

/**
 * Downloads a backup from the platform into the backup folder, and verifies it like any other.
 *
 * @throws the platform's errors, `snapshot.*` if the data is damaged
 */
export async function downloadHosted(
  deps: ClusterDependencies,
  { id, ...options }: Pick<BackupOptions, 'label' | 'origin'> & { id: string },
  context: RunContext,
): Promise<BackupFile> {
  const download = hostedAction(deps, 'download');
  const { backups } = await listHosted(deps, context);
  // The file gets the time of the platform's backup. With the time of the download, an old state would count as the newest.
  const time = backups.find((backup) => backup.id === id)?.created;
  const dated = { ...options, ...(time && { created: new Date(time) }) };
  return withClusterLock(deps, 'backup', context, (locked) =>
    storeBackup(
      deps,
      { ...dated, mode: hostedMode(deps) },
      () => download.open(deps.adapter.connections, id, locked),
      locked,
    ),
  );
}
