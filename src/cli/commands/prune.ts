import type { Command } from 'commander';
import { defined } from '../../core/defined';
import type { Operations } from '../../app/operations';
import type { PolicyPlace } from '../../app/policyOperations';
import type { ClusterConfig } from '../../core/config/parse';
import { placeText } from '../../core/copyAddress';
import { isHeldUp, pruneStopped } from '../../core/operations/prune';
import type { PrunePlan, PruneResult } from '../../core/operations/prune';
import { forecastCopies } from '../../core/policy/copyForecast';
import type { CopyForecast } from '../../core/policy/copyForecast';
import { policyKey } from '../../core/policy/effective';
import { isHostedMode } from '../../core/policy/hosted';
import type { VaultRetention } from '../../core/config/policy';
import { policyProblems } from '../../core/retention/settings';
import { bytesText, copiesText, counted } from '../../text/figures';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { clustersWithPolicy } from '../clustersWithPolicy';
import { confirmByTyping, needConfirmation } from '../prompt';
import { resolved } from '../secrets';
import { table, timeText } from '../../text/terminal';
import { policyWith, saysPolicy, withPolicyOptions } from './retention/policyOptions';
import type { PolicyOptions } from './retention/policyOptions';

interface Options extends PolicyOptions {
  all?: boolean;
  dryRun?: boolean;
  yes?: boolean;
}

interface Planned {
  place: PolicyPlace;
  vault: string;
  plan: PrunePlan;
  /** Where copies go, and what will lie there. */
  copies?: CopyForecast[];
  result?: PruneResult;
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
      const operations = await cli.operations();
      const clusters = await clustersWithPolicy(cli, name, {
        all: options.all === true,
        without: saysPolicy(options),
      });
      const planned: Planned[] = [];
      for (const cluster of clusters) {
        const one = await planOf(cli, operations, cluster, options);
        planned.push(one);
        tellPlan(cli, one);
        if (dryRun || !one.plan.items.some(({ keep }) => !keep)) continue;
        const count = one.plan.items.filter(({ keep }) => !keep).length;
        const question = `${pruneSummary(one.plan)} Type ${count} to delete them permanently: `;
        await confirmByTyping(cli, yes, question, String(count));
        const { place, plan } = one;
        one.result = await operations.prune({ ...place, policy: plan.policy, plan }, cli.context);
        cli.out.text(`${prunedText(plan.cluster, one.result)}\n`);
      }
      cli.out.document({
        prunes: planned.map(({ vault, plan, copies, result }) => ({
          ...{ vault, plan, ...result },
          ...defined({ copies }),
        })),
      });
      refuseStopped(planned);
    }),
  );
}

/** @throws `cli.usage` where another policy than the configuration's is to be carried out */
function refuseTrial(options: Options): void {
  if (!saysPolicy(options) || options.dryRun) return;
  throw cliErrors.usage({
    message: 'A policy that is not in the configuration can only be used for a dry run.',
    next: 'Add --dry-run, or write the policy into the configuration.',
  });
}

async function planOf(
  cli: Cli,
  operations: Operations,
  cluster: ClusterConfig,
  options: PolicyOptions,
): Promise<Planned> {
  const policy = retentionOf(cluster, options);
  const place = await placeOf(cli, cluster);
  const plan = await operations.planPrune({ ...place, policy }, cli.context);
  const copies = await copiesOf(cli, operations, cluster, { place, policy });
  return { place, vault: cluster.vault, plan, ...defined({ copies }) };
}

/** What will lie where the configuration has backups copied, within a year. */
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

/** No secret is looked up for backups that lie in a vault. */
async function placeOf(cli: Cli, cluster: ClusterConfig): Promise<PolicyPlace> {
  const definition = (await cli.services.systems()).find(({ id }) => id === cluster.system);
  const mode = cluster.policy?.mode;
  if (definition === undefined || !isHostedMode({ definition }, mode)) {
    return { vault: cluster.vault, cluster: cluster.name };
  }
  return { cluster: await resolved(cli, cluster), mode };
}

/** @throws `cli.usage` for numbers that can't be meant */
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

function tellPlan({ out }: Cli, { plan, copies = [] }: Planned): void {
  out.text(prunePlanText(plan));
  if (plan.items.length > 0) out.text(`\n${pruneSummary(plan)}\n`);
  for (const one of copies) {
    out.text(`${copiesText({ ...one, place: placeText(one.to) }, 'year')}\n`);
  }
  if (plan.stopped === undefined) return;
  out.text(`${plan.stopped.text} ${plan.stopped.next}\n`);
}

/** @throws `core.pruneStopped` where a guard keeps what would go */
function refuseStopped(planned: readonly Planned[]): void {
  const held = planned.find(({ plan }) => isHeldUp(plan));
  if (held?.plan.stopped !== undefined) throw pruneStopped(held.plan.stopped);
}

/** Every backup of a cluster: whether it stays, what holds it, and why. */
export function prunePlanText(plan: PrunePlan): string {
  if (plan.items.length === 0) return `"${plan.cluster}" has no backups.\n`;
  const rows = plan.items.map(({ id, created, bytes, label, keep, holds, why }) => [
    id,
    created === '' ? '-' : timeText(created),
    bytesText(bytes),
    keep ? 'keep' : 'DELETE',
    holds.join(', ') || '-',
    why + (label === undefined ? '' : ` (${label})`),
  ]);
  const head = [
    { title: 'ID' },
    { title: 'CREATED' },
    { title: 'SIZE', align: 'right' as const },
    { title: 'PRUNE' },
    { title: 'KEPT BY' },
    { title: 'WHY' },
  ];
  return table(head, rows);
}

/** What a prune would take away, in a sentence. */
export function pruneSummary({ cluster, items, frees, lastGood }: PrunePlan): string {
  const going = items.filter(({ keep }) => !keep).length;
  if (going === 0) return `Nothing to delete for "${cluster}". Backups kept: ${items.length}.`;
  const rest = items.length - going;
  const verb = 'will be deleted';
  const good =
    lastGood === undefined
      ? ''
      : ` The newest backup that can be restored, made ${timeText(lastGood)}, is kept.`;
  return `${counted(going, 'backup')} of "${cluster}" ${verb}, which frees ${bytesText(frees)}; ${rest} will be kept.${good}`;
}

/** What a prune has taken away. */
export function prunedText(cluster: string, { removed, frees }: PruneResult): string {
  if (removed.length === 0) return `No backups of "${cluster}" were deleted.`;
  return `Deleted ${counted(removed.length, 'backup')} of "${cluster}", which freed ${bytesText(frees)}.`;
}
