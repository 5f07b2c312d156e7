import type { Command } from 'commander';
import type { ListedCluster } from '../../../runtime/cluster/clusterBackups';
import type { FolderRefillPlan, RefilledCluster } from '../../../runtime/calls/refillOperations';
import { locationText, locationsOf } from '../../../core/copies/copyAddress';
import { incrementalSettingsIn } from '../../../core/incremental/settings';
import {
  refillBytes,
  refillWarnings,
  repairsText,
} from '../../../core/operations/refill/refillPlan';
import { bytesText, counted, listText } from '../../../text/figures';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { assertAllClustersValid, requireCluster } from '../../configuration';
import { unknownTexts } from '../../lookup/allBackups';
import { assertCanConfirm, confirmByTyping } from '../../terminal/prompt';
import { parseLocationOption } from '../../options/optionValues';
import { availableDecryption } from '../../options/keys';
import { actionCommand } from '../../terminal/programCall';

export interface RefillOptions {
  from?: string;
  all?: boolean;
  dryRun?: boolean;
  yes?: boolean;
}

/** The result for one cluster, in the `--json` output. Fields may be added, never changed. */
interface RefillDocument {
  cluster: string;
  /** IDs. With --dry-run, those that would be downloaded. */
  refilled: string[];
  /** The IDs of deleted and pruned backups, which --all downloads too. */
  leftOut: string[];
  /** The IDs of backups without an intact copy. */
  damaged: string[];
  failed: { id: string; error: { code: string; message: string; next: string } }[];
  /** The addresses of the locations and copies that could not be read. */
  unknown: string[];
}

export function withRefillOptions(command: Command): Command {
  return command
    .option(
      '--from <location>',
      'with --refill: download from this location instead of those in "copies"',
    )
    .option('--all', 'with --refill: also download backups that were deleted or pruned')
    .option('--dry-run', 'only show what would be downloaded')
    .option('--yes', 'create the backup folder without asking, if it is gone');
}

/** @param name default: all clusters that have copies */
export async function refill(
  cli: Cli,
  name: string | undefined,
  options: RefillOptions,
): Promise<void> {
  const configuration = await cli.configuration();
  const from = options.from === undefined ? undefined : parseLocationOption(cli, options.from);
  const clusters = (
    name === undefined ? configuration.clusters : [requireCluster(configuration, name)]
  )
    .map(({ name: cluster, system, backupFolder, policy, connection }) => ({
      name: cluster,
      system,
      backupFolder,
      bucket: incrementalSettingsIn(connection)?.bucket,
      policy: { copies: from === undefined ? policy?.copies : [{ to: from }] },
    }))
    .filter((cluster) => locationsOf(cluster).length > 0);
  if (clusters.length === 0) {
    if (name === undefined) assertAllClustersValid(cli.out, configuration);
    throw cliErrors.usage({
      message: 'No location for copies is configured.',
      next: 'Add "copies" to the configuration, or use --from.',
    });
  }
  const results: RefillDocument[] = [];
  for (const cluster of clusters) results.push(await refillCluster(cli, cluster, options));
  cli.out.document({ dryRun: options.dryRun === true, results });
  const incomplete = results.filter(
    ({ failed, damaged, unknown }) => failed.length + damaged.length + unknown.length > 0,
  );
  if (incomplete.length > 0) {
    throw cliErrors.someFailed({
      message: `Backups of ${listText(incomplete.map(({ cluster }) => cluster))} may still be missing.`,
      next: `Fix the problems above, and run "${actionCommand('refill')}" again. It continues with what is missing.`,
    });
  }
  if (name === undefined) assertAllClustersValid(cli.out, configuration);
}

async function refillCluster(
  cli: Cli,
  cluster: RefilledCluster,
  { all, dryRun, yes }: RefillOptions,
): Promise<RefillDocument> {
  const { out, context } = cli;
  const { name } = cluster;
  const operations = await cli.operations();
  const plan = await operations.planRefill({ cluster, all }, context);
  const idsOf = (backups: FolderRefillPlan['wanted']) => backups.map(({ id }) => id);
  const document: RefillDocument = {
    cluster: name,
    refilled: idsOf(plan.wanted),
    leftOut: idsOf(plan.deleted),
    damaged: idsOf(plan.damaged),
    failed: [],
    unknown: plan.unknown.map(({ where }) => where),
  };
  out.text(planText(cluster, plan));
  const repairs = repairsText(plan);
  if (repairs !== undefined) out.text(`  ${repairs}\n`);
  for (const text of [...refillWarnings(plan), ...unknownTexts(plan.unknown)]) out.warn(text);
  for (const id of document.damaged) out.warn(`Backup ${id} has no intact copy.`);
  if (dryRun || plan.wanted.length === 0) return document;
  if (plan.notMounted !== undefined) {
    out.note(`${plan.notMounted.message} If it is only unmounted, mount it instead.`);
    assertCanConfirm(cli, yes, 'Creating a new backup folder');
    await confirmByTyping(cli, yes, `To create a new backup folder, type "${name}": `, name);
  }
  const decryption = await availableDecryption(
    cli,
    requireCluster(await cli.configuration(), name),
  );
  const report = await operations.refill({ cluster, plan, decryption }, context);
  const failed = report.failed.map(({ id, error: { code, message, next } }) => ({
    id,
    error: { code, message, next },
  }));
  for (const { id, error } of failed)
    out.warn(`Backup ${id} is not back: ${error.message} ${out.nextStep(error)}`);
  out.text(`${name}: ${counted(report.refilled.length, 'backup')} downloaded.\n`);
  return { ...document, refilled: report.refilled, failed };
}

function planText(cluster: ListedCluster, plan: FolderRefillPlan): string {
  const { wanted, deleted } = plan;
  const from = listText(locationsOf(cluster).map(locationText));
  const summary =
    wanted.length === 0
      ? `found no intact copy at ${from} of a backup that is missing or damaged in ${cluster.backupFolder}.`
      : `${counted(wanted.length, 'backup')} (${bytesText(refillBytes(plan))}) to download into ${cluster.backupFolder}.`;
  const leftOut =
    deleted.length === 0
      ? ''
      : `  Left out: ${counted(deleted.length, 'deleted or pruned backup')}. To download them too, add --all.\n`;
  return `${cluster.name}: ${summary}\n${leftOut}`;
}
