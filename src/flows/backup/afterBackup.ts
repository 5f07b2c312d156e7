import type { PolicyConfig } from '../../core/config/policy';
import type { PrunePlan, PruneResult } from '../../core/operations/prune/prune';
import { deletableStorages, type PrunedStorage } from '../../core/policy/prunedStorages';
import type { SystemDefinition } from '../../core/ports';
import { limitsManualBackups } from '../../core/retention/manualRule';
import { itemsToDelete, narrowPrunePlan, pruneResultText, pruneSummary } from '../../sheets/prune';
import type { Dialog } from '../dialog';

interface Configured {
  name: string;
  policy?: PolicyConfig | undefined;
}

/** A cluster, and the operations that prune its backup folder or its platform. */
export interface PrunableCluster {
  config: Configured;
  definition: SystemDefinition;
  open(storage: PrunedStorage): Promise<{
    plan(): Promise<PrunePlan>;
    prune(plan: PrunePlan): Promise<PruneResult>;
  }>;
}

export interface PruneDialog extends Pick<Dialog, 'note'> {
  timeText: (iso: string) => string;
}

interface AfterBackup {
  copy(): Promise<void>;
  /** Reads the configuration again. Returns undefined if the cluster was removed. */
  currentCluster(name: string): Promise<PrunableCluster | undefined>;
  /** Shows a failure without throwing it, because the backup was made. */
  reportingFailure(prune: () => Promise<void>): Promise<void>;
}

/** Copies new backups, and only then deletes older ones by `keepManual`. */
export async function copyAndPrune(
  steps: AfterBackup,
  dialog: PruneDialog,
  backedUp: readonly Configured[],
): Promise<void> {
  await steps.copy();
  for (const { name } of backedUp.filter(({ policy }) => limitsManualBackups(policy))) {
    await steps.reportingFailure(async () => {
      // The policy may have changed while the backup ran.
      const cluster = await steps.currentCluster(name);
      if (cluster && limitsManualBackups(cluster.config.policy))
        await pruneWithoutAsking(cluster, dialog);
    });
  }
}

/** @param confirmed if set, no backup with another ID is deleted */
export async function pruneWithoutAsking(
  cluster: PrunableCluster,
  dialog: PruneDialog,
  confirmed?: ReadonlySet<string>,
): Promise<void> {
  const { name, policy } = cluster.config;
  for (const storage of deletableStorages(cluster.definition, policy)) {
    const opened = await cluster.open(storage);
    const due = await opened.plan();
    const plan = confirmed ? narrowPrunePlan(due, confirmed) : due;
    if (plan.stopped) dialog.note(pruneSummary(plan, dialog.timeText), 'warning');
    if (itemsToDelete(plan).length === 0) continue;
    dialog.note(pruneResultText(name, await opened.prune(plan)));
  }
}
