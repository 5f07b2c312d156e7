import type { ResolvedCluster } from '../../../runtime/cluster/resolvedCluster';
import { coreErrors, isCancellation, toErrorInfo } from '../../../core/errors';
import type { HostedRef } from '../../../core/model/model';
import { confirmRehearsalRisks } from '../../../flows/restore/confirmRehearsalRisks';
import { terminalDialog } from '../../terminal/terminalDialog';
import { countedObjects } from '../../../text/terminal';
import { withKeys } from '../../options/keys';
import { cliErrors, EXIT } from '../../cliErrors';
import type { Cli } from '../../cli';
import { findHostedBackup, resolveHostedCluster, hostedRefOf } from '../../lookup/hostedBackups';
import { startedText } from '../../../sheets/databases';
import { confirmByTyping, assertCanConfirm } from '../../terminal/prompt';
import { askYesOrNo, ONLY_YES_AGREES } from '../../terminal/questions';
import {
  findClusterOfSource,
  type ResolvedSource,
  resolveSource,
  resolveSourceDecryption,
} from '../../lookup/source';
import { assertRestorePossible } from '../restore/runRestore';
import type { RehearseOptions } from './rehearseOptions';
import { planForms } from '../../../sheets/printedPlan';
import { actionCommand } from '../../terminal/programCall';

/** Restores a backup into a temporary system, and prints the result. */
export async function rehearse(cli: Cli, text: string, options: RehearseOptions): Promise<void> {
  const source = await findRehearsalSource(cli, text);
  if ('cluster' in source) {
    await rehearseOnPlatform(cli, source, options);
    return;
  }
  if (options.dryRun) {
    throw cliErrors.usage({
      message: '--dry-run is only for backups on a platform.',
      next: 'Remove it: a rehearsal does not change your cluster.',
    });
  }
  const decryption = await resolveSourceDecryption(cli, source, options);
  const operations = await cli.operations();
  const cluster = await findClusterOfSource(cli, source);
  const system = source.backup?.backup.manifest.system.kind;
  const definition = await cli.services.system(system);
  let paidBy: ResolvedCluster | undefined;
  if (cluster && definition?.rehearsalCost) {
    assertCanConfirm(cli, options.yes, 'A rehearsal on a platform');
    paidBy = (await resolveHostedCluster(cli, cluster.name, {})).cluster;
    const group = source.backup?.backup.manifest.source?.['environment'];
    await confirmRisks(cli, { cluster: paidBy, group }, options.yes);
    await confirmByTyping(
      cli,
      options.yes,
      `${definition.rehearsalCost} Type the cluster's name to confirm: `,
      cluster.name,
    );
  }
  const rehearsal = await operations.rehearse(
    { source: source.ref, decryption, cluster, paidBy },
    (await withKeys(cli, options)).context,
  );
  const { result, seconds = 0, message = '', restored = {}, databases = [] } = rehearsal;
  cli.out.document({ backup: source.backup?.backup.manifest.id, rehearsal });
  const texts = definition?.rehearsalTexts;
  if (result === 'ok') {
    const objects = Object.entries(restored).map(([kind, count]) =>
      countedObjects(count, kind, definition?.countTitles?.[kind]),
    );
    const objectsText = objects.length === 0 ? '' : `: ${objects.join(', ')}`;
    const done = objects.length === 0 ? 'restored' : (texts?.done ?? 'restored and compared');
    const verdict = rehearsal.partial ? 'PARTIAL' : 'OK';
    cli.out.text(`${verdict}  ${source.name}: ${done} in ${seconds} s${objectsText}.\n`);
    for (const one of databases) cli.out.text(`${startedText(one)}.\n`);
    if (message !== '') cli.out.alert(message);
    if (rehearsal.partial) cli.outcome.exit = EXIT.incomplete;
    return;
  }
  cli.out.text(`FAILED  ${source.name}\n`);
  throw coreErrors.notRestorable({
    message: `The restore rehearsal of ${source.name} failed: ${message}`,
    next:
      texts?.failureAdvice ??
      'Make a new backup and rehearse again. Until then, use another backup for restores.',
  });
}

async function confirmRisks(
  cli: Cli,
  request: { cluster: ResolvedCluster; group: string | undefined },
  yes = false,
): Promise<void> {
  const risks = await (await cli.operations()).rehearsalRisks(request, cli.context);
  await confirmRehearsalRisks(terminalDialog(cli, cli.interactive && !yes), risks);
}

/** A backup on a platform. `--remove` needs no `ref`. */
interface HostedSource {
  name: string;
  cluster: ResolvedCluster;
  ref?: HostedRef;
}

/** Returns the named backup, from a backup folder or a platform. With `--remove`, the text may be a cluster. */
async function findRehearsalSource(cli: Cli, text: string): Promise<ResolvedSource | HostedSource> {
  if ((await cli.configuration()).clusters.some(({ name }) => name === text))
    return { name: text, cluster: (await resolveHostedCluster(cli, text, {})).cluster };
  try {
    return await resolveSource(cli, text);
  } catch (error) {
    const found =
      toErrorInfo(error).code === 'config.unreadable'
        ? await findHostedBackup(cli, text)
        : undefined;
    if (found === undefined) throw error;
    return { name: found.config.name, cluster: found.cluster, ref: hostedRefOf(found.hosted) };
  }
}

/**
 * Rehearses on a platform, which is only done by hand: plans, confirms, restores into a new environment, and offers to
 * remove it.
 */
async function rehearseOnPlatform(
  cli: Cli,
  { name, cluster, ref }: HostedSource,
  { dryRun, yes, remove }: RehearseOptions,
): Promise<void> {
  const { out, context } = cli;
  const operations = await cli.operations();
  if (remove !== undefined) {
    await operations.removeRehearsal({ cluster, place: remove }, context);
    out.document({ removed: remove });
    out.text(`Removed ${remove}.\n`);
    return;
  }
  if (!dryRun) assertCanConfirm(cli, yes, 'A rehearsal on a platform');
  const plan = await operations.planHostedRehearsal({ cluster, ref }, context);
  const { rehearsedIn: environment, source: backup } = plan;
  out.fitted(planForms(plan), cli.services.clock.now());
  if (dryRun || !plan.possible) {
    out.document({ plan, place: environment, rehearsed: false });
    assertRestorePossible(plan);
    return;
  }
  await confirmRisks(cli, { cluster, group: plan.backup.group }, yes);
  const question = `${backup} will be restored into the new environment ${environment}, which may cost money. Type the cluster's name to confirm: `;
  await confirmByTyping(cli, yes, question, name);
  const costWarning = `It may cost money until you remove it: ${actionCommand('rehearse', name, '--remove', environment)}`;
  /** Also offered after a failed restore, because the user may want to inspect the environment first. */
  const offerRemoval = async (): Promise<boolean> => {
    const removalQuestion = `You can inspect ${environment} now. Remove it?`;
    const shouldRemove = yes === true || (await askYesOrNo(cli, removalQuestion, ONLY_YES_AGREES));
    if (shouldRemove) await operations.removeRehearsal({ cluster, place: environment }, context);
    else out.alert(`${environment} was not removed. ${costWarning}`);
    return shouldRemove;
  };
  const source = { kind: 'hosted' as const, id: plan.backup.id };
  const start = performance.now();
  try {
    await operations.restore({ source, cluster, plan }, context);
  } catch (error) {
    if (isCancellation(error)) out.alert(`${environment} may still exist. ${costWarning}`);
    else {
      out.text(`FAILED  ${backup}\n`);
      await offerRemoval().catch((removalError: unknown) => {
        out.alert(
          `${environment} was not removed: ${toErrorInfo(removalError).message} ${costWarning}`,
        );
      });
    }
    throw error;
  }
  const seconds = Math.round((performance.now() - start) / 100) / 10;
  out.text(`OK  ${backup}: restored into ${environment} in ${seconds} s.\n`);
  const removed = await offerRemoval();
  out.document({ plan, place: environment, rehearsed: true, seconds, removed });
}
