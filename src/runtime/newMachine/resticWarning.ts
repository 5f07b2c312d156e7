import { isClusterBackupError } from '../../core/errors';
import { assertResticInstalled } from '../../restic/program';
import type { ClusterAtLocation } from './findClusters';

/** Says how to get restic, if this machine needs it for the restore and lacks it. */
export async function resticWarning(
  { backups, restorable }: Pick<ClusterAtLocation, 'backups' | 'restorable'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const candidates = backups.filter(({ id }) => restorable === undefined || id === restorable);
  try {
    if (candidates.some(({ incremental }) => incremental)) await assertResticInstalled(signal);
    return undefined;
  } catch (error) {
    if (!isClusterBackupError(error) || error.code !== 'restic.missing') throw error;
    return `${error.message} ${error.next}`;
  }
}
