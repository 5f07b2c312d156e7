import {
  type PrunableCluster,
  type PruneDialog,
  pruneWithoutAsking,
} from '../../flows/backup/afterBackup';
import { timeText } from '../../text/localTime';
import { runOperation } from '../commands/runOperation';
import { decryptionToFreeSpace } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { resolvePruneTarget } from '../store/pruning';
import { editorDialog } from '../ui/editorDialog';

/**
 * Prunes without asking, after a policy was saved.
 *
 * @param confirmed if set, no backup with another ID is deleted
 */
export function applyRetention(
  services: Services,
  entry: ClusterEntry,
  confirmed?: ReadonlySet<string>,
): Promise<void> {
  return pruneWithoutAsking(prunableCluster(services, entry), pruneDialog(services), confirmed);
}

export function pruneDialog({ ui }: Services): PruneDialog {
  return { ...editorDialog(ui, 'Prune'), timeText };
}

export function prunableCluster(services: Services, entry: ClusterEntry): PrunableCluster {
  const { store, machines, hosted } = services;
  const { config, definition } = entry;
  return {
    config,
    definition,
    async open(storage) {
      const location = await resolvePruneTarget(store, entry, 'storedOrPrompt', storage);
      const target = { ...location, policy: storage.policy };
      return {
        plan: () => machines.of(entry).call('planPrune', target),
        async prune(plan) {
          const decryption = await decryptionToFreeSpace(services, entry);
          const params = { ...target, plan, decryption };
          try {
            return await runOperation(services, entry, `Prune ${config.name}`, 'prune', params);
          } finally {
            if (storage.isHosted) await hosted.refresh(entry);
          }
        },
      };
    },
  };
}
