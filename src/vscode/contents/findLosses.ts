import type { StoredBackup } from '../../core/backups/backup';
import { missingObjectsIn } from '../../core/contents/missingObjects';
import { backupSourceOf, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { hasUncomparedData, unlistedLossTexts } from '../../sheets/missing';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { Losses } from '../store/missingStore';

/** Compares a backup with the objects and tables that its cluster has now. It asks nothing, and reads no volume. */
export async function findLosses(
  services: Services,
  entry: ClusterEntry,
  backup: StoredBackup,
  signal: AbortSignal,
): Promise<Losses> {
  const { objectsScope, restores = () => false } = entry.definition.capabilities.inside ?? {};
  const decryption = await configuredDecryption(services, entry);
  const before = { source: backupSourceOf(entry, backup.id), decryption };
  const after = { cluster: await services.store.resolve(entry, 'stored'), scope: objectsScope };
  const machine = services.machines.of(entry);
  const compared = await machine.call('contentsDiff', { before, after }, { own: true, signal });
  return {
    objects: missingObjectsIn(compared, restores),
    unlisted: unlistedLossTexts(compared, entry.definition.capabilities),
    hasData: hasUncomparedData(compared),
  };
}
