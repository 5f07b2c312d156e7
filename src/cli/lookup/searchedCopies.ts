import { isStored, type StoredBackup } from '../../core/backups/backup';
import { isReadable } from '../../core/backups/policyBackup';
import type { ClusterConfig } from '../../core/config/parse';
import { locationsOf } from '../../core/copies/copyAddress';
import type { SearchedCluster } from '../../runtime/calls/searchOperations';
import type { Cli } from '../cli';
import { listBackupsOf } from './clusterBackups';
import { listedBackup, warnIfOnlyCopies } from './folderBackups';

/**
 * Returns the backups for a history or a search, with the copies, if the backup folder has at most safety backups.
 * Otherwise it returns undefined: no index has the copies, so each command would download them all.
 */
export async function backupsWithCopiesIfNeeded(
  cli: Cli,
  cluster: ClusterConfig,
): Promise<StoredBackup[] | undefined> {
  if (locationsOf(cluster).length === 0) return undefined;
  const inFolder = await listBackupsOf(cli, cluster, { locations: 'never' });
  if (inFolder.backups.some(({ safety }) => !safety)) return undefined;
  const list = await listBackupsOf(cli, cluster, { locations: 'always', isPatient: true });
  const backups = list.backups.filter(isStored);
  const copy = backups.find(({ copyOnly }) => copyOnly);
  if (copy === undefined) return undefined;
  await warnIfOnlyCopies(cli, listedBackup({ ...list, backups, cluster }, copy));
  return backups.filter((backup) => backup.copyOnly !== undefined || isReadable(backup));
}

/** Returns the request for the index of a searched cluster. */
export function indexRequest(searched: SearchedCluster) {
  const { backupFolder, cluster, decryption, withCopies } = searched;
  return { backupFolder, cluster, locations: locationsOf(searched), decryption, withCopies };
}
