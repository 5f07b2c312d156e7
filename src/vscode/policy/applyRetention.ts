import { deletableStorages } from '../../core/policy/prunedStorages';
import { itemsToDelete, narrowPrunePlan, pruneResultText, pruneSummary } from '../../sheets/prune';
import { timeText } from '../../text/localTime';
import { runOperation } from '../commands/runOperation';
import { decryptionToFreeSpace } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { resolvePruneTarget } from '../store/pruning';
import { messageFrom } from '../ui/messages/message';
import { limitsManualBackups } from '../../core/retention/manualRule';
import { commands } from '../../ids';
import { runCommand } from '../commands/runCommand';

/** Applies `keepManual`. A failure gets its own notification, because the backup was made. */
export async function pruneAfterBackup(services: Services, { key }: ClusterEntry): Promise<void> {
  // The policy may have changed while the backup ran.
  const entry = services.store.entries.find((current) => current.key === key);
  if (entry && limitsManualBackups(entry.config.policy))
    await runCommand(services, commands.pruneCluster, () => applyRetention(services, entry));
}

/**
 * Prunes without asking, after a policy was saved or a manual backup was made.
 *
 * @param confirmed if set, no backup with another ID is deleted
 */
export async function applyRetention(
  services: Services,
  entry: ClusterEntry,
  confirmed?: ReadonlySet<string>,
): Promise<void> {
  const { store, machines, hosted, ui } = services;
  const { name, policy } = entry.config;
  for (const storage of deletableStorages(entry.definition, policy)) {
    const location = await resolvePruneTarget(store, entry, 'storedOrPrompt', storage);
    const target = { ...location, policy: storage.policy };
    const due = await machines.of(entry).call('planPrune', target);
    const plan = confirmed ? narrowPrunePlan(due, confirmed) : due;
    if (plan.stopped) void ui.warn(messageFrom(pruneSummary(plan, timeText)));
    if (itemsToDelete(plan).length === 0) continue;
    const params = { ...target, plan, decryption: await decryptionToFreeSpace(services, entry) };
    try {
      const result = await runOperation(services, entry, `Prune ${name}`, 'prune', params);
      void ui.info(messageFrom(pruneResultText(name, result)));
    } finally {
      if (storage.isHosted) await hosted.refresh(entry);
    }
  }
}
