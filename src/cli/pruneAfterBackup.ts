import type { ClusterConfig } from '../core/config/parse';
import { toErrorInfo } from '../core/errors';
import { deletableStorages } from '../core/policy/prunedStorages';
import type { PrunedStorage } from '../core/policy/prunedStorages';
import { limitsManualBackups } from '../core/retention/manualRule';
import type { PolicyLocation } from '../runtime/calls/policyOperations';
import { secretsToFreeSpace } from '../runtime/storage/unusedData';
import { itemsToDelete, pruneResultText, pruneSummary } from '../sheets/prune';
import { utcTimeText } from '../text/terminal';
import type { Cli } from './cli';
import { resolveClusterSecrets, resolveDecryptionSecrets } from './secrets';
import { keepManualText } from '../sheets/retention';

/** For a dry run. */
export function notePruneAfterBackup({ out }: Cli, { policy = {} }: ClusterConfig): void {
  const { keepManual = 'all' } = policy;
  if (limitsManualBackups(policy))
    out.note(
      `Afterwards, the policy deletes older backups. Manual backups are kept: ${keepManualText(keepManual)}.`,
    );
}

/** Applies `keepManual`. A failure is only a warning, because the backup was made. */
export async function pruneAfterBackup(cli: Cli, cluster: ClusterConfig): Promise<void> {
  const definition = await cli.services.system(cluster.system);
  if (definition === undefined || !limitsManualBackups(cluster.policy)) return;
  const operations = await cli.operations();
  try {
    for (const storage of deletableStorages(definition, cluster.policy)) {
      const target = {
        ...(await resolvePruneTarget(cli, cluster, storage)),
        policy: storage.policy,
      };
      const plan = await operations.planPrune(target, cli.context);
      if (plan.stopped) cli.out.warn(pruneSummary(plan, utcTimeText));
      if (itemsToDelete(plan).length === 0) continue;
      const secrets = await secretsToFreeSpace(cluster, () =>
        resolveDecryptionSecrets(cli, cluster),
      );
      const result = await operations.prune({ ...target, ...secrets, plan }, cli.context);
      cli.out.note(pruneResultText(cluster.name, result));
    }
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    cli.out.warn(`The backup was made, but pruning did not finish: ${message} ${next}`);
  }
}

/** Secrets are only resolved for backups on a platform. */
export async function resolvePruneTarget(
  cli: Cli,
  cluster: ClusterConfig,
  { isHosted, mode }: PrunedStorage,
): Promise<PolicyLocation> {
  if (!isHosted) return { backupFolder: cluster.backupFolder, cluster: cluster.name };
  return { cluster: await resolveClusterSecrets(cli, cluster), mode };
}
