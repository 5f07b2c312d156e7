import type { Command } from 'commander';
import { defined } from '../../core/util/defined';
import type { Operations } from '../../runtime/operations';
import type { PolicyLocation } from '../../runtime/calls/policyOperations';
import type { ClusterConfig } from '../../core/config/parse';
import { locationText } from '../../core/copies/copyAddress';
import { isStoppedByGuard, pruneStoppedError } from '../../core/operations/prune/prune';
import { type CopyForecast, forecastCopies } from '../../core/policy/copyForecast';
import { policyKey } from '../../core/policy/effectivePolicy';
import type { FolderRetention } from '../../core/config/policy';
import { policyProblems } from '../../core/config/retentionPolicy';
import { pruneResultText, pruneSummary, pruneTable, itemsToDelete } from '../../sheets/prune';
import { copiesText, counted } from '../../text/figures';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { selectClustersWithPolicy } from '../lookup/clustersWithPolicy';
import { confirmByTyping, assertCanConfirm } from '../terminal/prompt';
import { resolveDecryptionSecrets } from '../secrets';
import { utcTimeText } from '../../text/terminal';
import {
  applyPolicyOptions,
  hasPolicyOptions,
  type PolicyOptions,
  withPolicyOptions,
} from '../options/policyOptions';
import { secretsToFreeSpace } from '../../runtime/storage/unusedData';
import {
  deletableStorages,
  type PrunedStorage,
  prunedStorages,
} from '../../core/policy/prunedStorages';
import { resolvePruneTarget } from '../pruneAfterBackup';

interface Options extends PolicyOptions {
  all?: boolean;
  dryRun?: boolean;
  yes?: boolean;
}

export function pruneCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('prune')
    .description('delete the backups that the policy no longer keeps, and show the reason for each')
    .argument('[cluster]', 'name of a cluster of the configuration')
    .option('--all', 'prune all clusters that have a policy')
    .option('--dry-run', 'show what would be deleted and what would be kept, then exit')
    .option('--yes', 'do not ask for confirmation');
  withPolicyOptions(command, 'backupFolder').action(
    withCli<Options>(async (cli, [name], options) => {
      const { dryRun, yes } = options;
      assertPolicyOptionsAreDryRun(options);
      if (!dryRun) assertCanConfirm(cli, yes, 'Deleting backups');
      const clusters = await selectClustersWithPolicy(cli, name, {
        all: options.all === true,
        without: hasPolicyOptions(options),
      });
      const prunes = [];
      for (const cluster of clusters) {
        const definition = await cli.services.system(cluster.system);
        const [main] = prunedStorages(definition?.capabilities.modes ?? [], cluster.policy);
        const deletable = definition ? deletableStorages(definition, cluster.policy) : [];
        const others = deletable.filter(({ isHosted }) => isHosted !== main.isHosted);
        for (const storage of [
          { ...main, policy: effectiveRetention(cluster, options) },
          ...others,
        ])
          prunes.push(...(await pruneStorage(cli, cluster, storage, options)));
      }
      cli.out.document({ prunes });
      const stopped = prunes.find(({ plan }) => isStoppedByGuard(plan))?.plan.stopped;
      if (stopped !== undefined) throw pruneStoppedError(stopped);
    }),
  );
}

/** @throws `cli.usage` if policy options are given without --dry-run */
function assertPolicyOptionsAreDryRun(options: Options): void {
  if (!hasPolicyOptions(options) || options.dryRun) return;
  throw cliErrors.usage({
    message: 'A policy that is not in the configuration can only be used for a dry run.',
    next: 'Add --dry-run, or write the policy into the configuration.',
  });
}

/** A cluster's second storage has a result only if something is due there. */
async function pruneStorage(
  cli: Cli,
  cluster: ClusterConfig,
  storage: PrunedStorage,
  options: Options,
) {
  const operations = await cli.operations();
  const { policy } = storage;
  const target = await resolvePruneTarget(cli, cluster, storage);
  const plan = await operations.planPrune({ ...target, policy }, cli.context);
  const isMain = storage.mode === cluster.policy?.mode;
  if (!isMain && itemsToDelete(plan).length === 0 && !plan.stopped) return [];
  const copies = await forecastClusterCopies(cli, operations, cluster, { place: target, policy });
  const summary = pruneSummary(plan, utcTimeText);
  const forecasts = copies?.map((one) =>
    copiesText({ ...one, place: locationText(one.to) }, 'year'),
  );
  cli.out.sheet({
    tables: [pruneTable(plan, utcTimeText)],
    notices: [summary, ...(forecasts ?? [])].map((title) => ({ tone: 'info', title })),
  });
  const planResult = { vault: cluster.backupFolder, plan, copies };
  const count = itemsToDelete(plan).length;
  if (options.dryRun) return [planResult];
  const secrets = await secretsToFreeSpace(cluster, () => resolveDecryptionSecrets(cli, cluster));
  if (count === 0) {
    // This deletes nothing, but records the time, so that a later run can confirm it.
    if (plan.stopped?.code === 'clockJumped')
      await operations.prune({ ...target, ...secrets, policy, plan }, cli.context);
    else if (secrets.decryption && 'backupFolder' in target)
      await operations.freeSpace({ ...target, ...secrets }, cli.context);
    return [planResult];
  }
  const question = `${summary} Type ${count} to delete ${counted(count, 'backup')} permanently: `;
  await confirmByTyping(cli, options.yes, question, String(count));
  const result = await operations.prune(
    { ...target, ...secrets, policy: plan.policy, plan },
    cli.context,
  );
  cli.out.text(`${pruneResultText(plan.cluster, result)}\n`);
  return [{ ...planResult, ...result }];
}

/** Forecasts the copies at each configured location for the next year. */
async function forecastClusterCopies(
  { services, context }: Cli,
  operations: Operations,
  { name, backupFolder, policy: configured }: ClusterConfig,
  { place: target, policy }: { place: PolicyLocation; policy: FolderRetention },
): Promise<CopyForecast[] | undefined> {
  const copies = configured?.copies ?? [];
  if (copies.length === 0 || !('backupFolder' in target)) return undefined;
  const backups = await operations.policyBackups(target, context);
  const from = services.clock.now();
  const until = new Date(from);
  until.setUTCFullYear(from.getUTCFullYear() + 1);
  const key = policyKey({ backupFolder, name });
  return forecastCopies(copies, { ...configured, ...policy }, backups, { from, until, key });
}

/** @throws `cli.usage` if the resulting policy has a blocker */
function effectiveRetention(
  { policy = {} }: ClusterConfig,
  options: PolicyOptions,
): FolderRetention {
  const { schedules = [], manualCount, maxBackups, timeZone, smallerBy } = policy;
  const counts = defined({ manualCount, maxBackups });
  const merged = applyPolicyOptions({ schedules, ...counts }, options);
  const problem = policyProblems(merged, 'backupFolder').find(
    ({ severity }) => severity === 'blocker',
  );
  if (problem !== undefined) {
    throw cliErrors.usage({ message: problem.text, next: 'Correct the policy options.' });
  }
  const keepManual = options.manualCount === undefined ? policy.keepManual : undefined;
  return { ...merged, ...defined({ keepManual, timeZone, smallerBy }) };
}
