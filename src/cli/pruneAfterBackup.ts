import { stat } from 'node:fs/promises';
import type { ClusterConfig } from '../core/config/parse';
import { toErrorInfo } from '../core/errors';
import type { PrunedStorage } from '../core/policy/prunedStorages';
import { limitsManualBackups } from '../core/retention/manualRule';
import { copyAndPrune, type PrunableCluster, type PruneDialog } from '../flows/backup/afterBackup';
import type { PolicyLocation } from '../runtime/calls/policyOperations';
import { secretsToFreeSpace } from '../runtime/storage/unusedData';
import { utcTimeText } from '../text/terminal';
import type { Cli } from './cli';
import { EXIT } from './cliErrors';
import { loadConfiguration, requireCluster, type Configuration } from './configuration';
import { copyNewBackups, type NewBackup } from './copyNewBackups';
import { requireSystem, resolveClusterSecrets, resolveDecryptionSecrets } from './secrets';
import { keepManualText } from '../sheets/retention';

/** For a dry run. */
export function notePruneAfterBackup({ out }: Cli, { policy = {} }: ClusterConfig): void {
  const { keepManual = 'all' } = policy;
  if (limitsManualBackups(policy))
    out.note(
      `Afterwards, the policy deletes older backups. Manual backups are kept: ${keepManualText(keepManual)}.`,
    );
}

export function copyAndPruneAfter(cli: Cli, newBackups: readonly NewBackup[]): Promise<void> {
  const { out } = cli;
  const dialog: PruneDialog = {
    note: (text, tone) => (tone === 'warning' ? out.warn(text) : out.note(text)),
    timeText: utcTimeText,
  };
  const reportFailure = (error: unknown) => {
    const { code, message, next } = toErrorInfo(error);
    // A command that has waited for this backup takes the lock at once.
    if (code === 'vault.locked') {
      out.note(`${message} Older backups are deleted after the next backup.`);
      return;
    }
    out.alert(`The backup was made, but pruning did not finish: ${message} ${next}`);
    cli.outcome.exit ||= EXIT.incomplete;
  };
  return copyAndPrune(
    {
      copy: () => copyNewBackups(cli, newBackups),
      currentCluster: (name) => currentCluster(cli, name),
      reportingFailure: (prune) => prune().catch(reportFailure),
    },
    dialog,
    newBackups.map(({ config }) => config),
  );
}

async function currentConfiguration(cli: Cli): Promise<Configuration> {
  const first = await cli.configuration();
  // A pipe can be read only once.
  const stats = await stat(first.file).catch(() => undefined);
  if (!stats?.isFile()) return first;
  return loadConfiguration(cli.services, cli.terminal, first.file, cli.context.log);
}

async function currentCluster(cli: Cli, name: string): Promise<PrunableCluster> {
  const { context } = cli;
  const config = requireCluster(await currentConfiguration(cli), name);
  const operations = await cli.operations();
  return {
    config,
    definition: await requireSystem(cli, config),
    async open(storage) {
      const target = {
        ...(await resolvePruneTarget(cli, config, storage)),
        policy: storage.policy,
      };
      return {
        plan: () => operations.planPrune(target, context),
        async prune(plan) {
          const lookUp = () => resolveDecryptionSecrets(cli, config);
          const secrets = await secretsToFreeSpace(config, lookUp);
          return operations.prune({ ...target, ...secrets, plan }, context);
        },
      };
    },
  };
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
