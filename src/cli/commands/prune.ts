import type { Command } from 'commander';
import { defined } from '../../core/defined';
import type { Operations } from '../../app/operations';
import type { PolicyPlace } from '../../app/policyOperations';
import type { ClusterConfig } from '../../core/config/parse';
import { placeText } from '../../core/copyAddress';
import { isHeldUp, pruneStopped } from '../../core/operations/prune';
import { forecastCopies } from '../../core/policy/copyForecast';
import type { CopyForecast } from '../../core/policy/copyForecast';
import { policyKey } from '../../core/policy/effective';
import { isHostedMode } from '../../core/policy/hosted';
import type { VaultRetention } from '../../core/config/policy';
import { policyProblems } from '../../core/retention/settings';
import { prunedText, pruneSummary, pruneTable, toDelete } from '../../sheets/prune';
import { copiesText, counted } from '../../text/figures';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { clustersWithPolicy } from '../clustersWithPolicy';
import { confirmByTyping, needConfirmation } from '../prompt';
import { resolved } from '../secrets';
import { timeText } from '../../text/terminal';
import { policyWith, saysPolicy, withPolicyOptions } from './retention/policyOptions';
import type { PolicyOptions } from './retention/policyOptions';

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
  withPolicyOptions(command, 'vault').action(
    withCli<Options>(async (cli, [name], options) => {
      const { dryRun, yes } = options;
      refuseTrial(options);
      if (!dryRun) needConfirmation(cli, yes, 'Deleting backups');
      const clusters = await clustersWithPolicy(cli, name, {
        all: options.all === true,
        without: saysPolicy(options),
      });
      const prunes = [];
      for (const cluster of clusters) prunes.push(await prune(cli, cluster, options));
      cli.out.document({ prunes });
      const stopped = prunes.find(({ plan }) => isHeldUp(plan))?.plan.stopped;
      if (stopped !== undefined) throw pruneStopped(stopped);
    }),
  );
}

/** @throws `cli.usage` if policy options are given without --dry-run */
function refuseTrial(options: Options): void {
  if (!saysPolicy(options) || options.dryRun) return;
  throw cliErrors.usage({
    message: 'A policy that is not in the configuration can only be used for a dry run.',
    next: 'Add --dry-run, or write the policy into the configuration.',
  });
}

async function prune(cli: Cli, cluster: ClusterConfig, options: Options) {
  const operations = await cli.operations();
  const policy = retentionOf(cluster, options);
  const place = await placeOf(cli, cluster);
  const plan = await operations.planPrune({ ...place, policy }, cli.context);
  const copies = await copiesOf(cli, operations, cluster, { place, policy });
  const summary = pruneSummary(plan, timeText);
  const forecasts = copies?.map((one) => copiesText({ ...one, place: placeText(one.to) }, 'year'));
  cli.out.sheet({
    tables: [pruneTable(plan, timeText)],
    notices: [summary, ...(forecasts ?? [])].map((title) => ({ tone: 'info', title })),
  });
  const planned = { vault: cluster.vault, plan, copies };
  const count = toDelete(plan).length;
  if (options.dryRun || count === 0) return planned;
  const question = `${summary} Type ${count} to delete ${counted(count, 'backup')} permanently: `;
  await confirmByTyping(cli, options.yes, question, String(count));
  const result = await operations.prune({ ...place, policy: plan.policy, plan }, cli.context);
  cli.out.text(`${prunedText(plan.cluster, result)}\n`);
  return { ...planned, ...result };
}

/** Forecasts the copies at each configured location for the next year. */
async function copiesOf(
  { services, context }: Cli,
  operations: Operations,
  { name, vault, policy: configured }: ClusterConfig,
  { place, policy }: { place: PolicyPlace; policy: VaultRetention },
): Promise<CopyForecast[] | undefined> {
  const copies = configured?.copies ?? [];
  if (copies.length === 0 || !('vault' in place)) return undefined;
  const backups = await operations.policyBackups(place, context);
  const from = services.clock.now();
  const until = new Date(from);
  until.setUTCFullYear(from.getUTCFullYear() + 1);
  const key = policyKey({ vault, name });
  return forecastCopies(copies, { ...configured, ...policy }, backups, { from, until, key });
}

/** Secrets are only resolved for backups on a platform. */
async function placeOf(cli: Cli, cluster: ClusterConfig): Promise<PolicyPlace> {
  const definition = (await cli.services.systems()).find(({ id }) => id === cluster.system);
  const mode = cluster.policy?.mode;
  if (definition === undefined || !isHostedMode({ definition }, mode)) {
    return { vault: cluster.vault, cluster: cluster.name };
  }
  return { cluster: await resolved(cli, cluster), mode };
}

/** @throws `cli.usage` if the resulting policy has a blocker */
function retentionOf({ policy = {} }: ClusterConfig, options: PolicyOptions): VaultRetention {
  const { schedules = [], manualCount, maxBackups, timeZone, smallerBy } = policy;
  const counts = defined({ manualCount, maxBackups });
  const tried = policyWith({ schedules, ...counts }, options);
  const problem = policyProblems(tried, 'vault').find(({ severity }) => severity === 'blocker');
  if (problem !== undefined) {
    throw cliErrors.usage({ message: problem.text, next: 'Correct the policy options.' });
  }
  return { ...tried, ...defined({ timeZone, smallerBy }) };
}
