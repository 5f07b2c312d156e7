import { isHostedMode } from '../../core/backups/hostedPolicy';
import { newestRestorable } from '../../core/backups/restorable';
import { isUsableFile, platformPartOf, type Backup } from '../../core/backups/backup';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { PlanLine } from '../../core/model/plan';
import { confirmRehearsalRisks } from '../../flows/restore/confirmRehearsalRisks';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { editorDialog } from '../ui/editorDialog';
import { startedText } from '../../sheets/databases';
import { spanText } from '../../text/figures';
import { planLineText } from '../backup/backupPlanText';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { commands } from '../../ids';
import { TRY_AGAIN } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseBackup, chooseCluster, type ClusterArgument } from '../commands/choose';
import { backupOfRow } from '../commands/chooseAnyBackup';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { messageFrom } from '../ui/messages/message';
import { flashStatusMessage } from '../ui/progress';
import { backupName } from '../tree/backupItem';

const rehearsesOnPlatform = (entry: ClusterEntry, { backup }: ClusterArgument = {}): boolean =>
  entry.definition.capabilities.hosted?.rehearse !== undefined &&
  (backup ? backup.hosted === true : isHostedMode(entry, entry.config.policy?.mode));

/** *Test Restore (Rehearse)…*: rehearses the selected backup, or a cluster's newest one. */
export async function rehearseRestore(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const cluster = await chooseCluster(
    services,
    argument,
    'Select a cluster to rehearse a restore for',
    PALETTE_CAPABILITIES.rehearse,
  );
  if (rehearsesOnPlatform(cluster, argument)) {
    await rehearseHosted(services, cluster, backupOfRow(services, argument)?.backup);
    return;
  }
  // On a cluster's row, use its newest restorable backup. From the palette, ask.
  const preselected =
    argument?.backup ??
    (argument?.entry && newestRestorable(cluster.backups, cluster.config, new Date()));
  const chosen = await chooseBackup(
    services,
    { entry: cluster, ...(preselected && { backup: preselected }) },
    'Select a backup to rehearse with',
    (backup) => backup.files.some(isUsableFile),
  );
  const { entry, backup } = chosen;
  const { manifest, path } = backup.files[0];
  const name = `"${backupName(backup)}"`;
  const cost = entry.definition.rehearsalCost;
  const dialog = cost && fitDialog(`Rehearse the restore of ${name}?`, [cost], []);
  if (dialog) await services.ui.confirm({ ...dialog, accept: 'Rehearse Restore' });
  const paidBy = cost ? await services.store.resolve(entry, 'storedOrPrompt') : undefined;
  if (paidBy) await confirmRisks(services, entry, paidBy, manifest.source?.['environment']);
  const configured = await configuredDecryption(services, entry);
  const rehearsal = await withDecryption(services, entry, path, configured, (decryption) =>
    runOperation(services, entry, `Rehearse the restore of ${name}`, 'rehearse', {
      source: backupSourceOf(entry, manifest.id),
      cluster: entry.config,
      paidBy,
      decryption,
    }),
  );
  const { result, seconds = 0, message, databases = [] } = rehearsal;
  const more = [...databases.map((one) => `${startedText(one)}.`), message ?? []].flat().join('\n');
  if (result === 'ok') {
    const text = rehearsal.partial
      ? `The rehearsal restored ${name}, but did not prove that its data can be read.`
      : `${name} can be restored: the rehearsal took ${spanText(seconds)}.`;
    notify(rehearsal.partial ? services.ui.warn : services.ui.info, { text, more }, [
      'Open',
      commands.openBackup,
      chosen,
    ]);
    return;
  }
  const text = `The restore of ${name} failed in the rehearsal.`;
  const next =
    entry.definition.rehearsalTexts?.failureAdvice ?? 'Make a new backup and rehearse again.';
  notify(services.ui.error, { text, more, next }, [
    'Back Up Now',
    commands.createBackup,
    { entry },
  ]);
}

async function confirmRisks(
  services: Services,
  entry: ClusterEntry,
  cluster: ResolvedCluster,
  group: string | undefined,
): Promise<void> {
  const title = `Rehearse a restore of ${entry.config.name}`;
  const risks = await runOperation(services, entry, title, 'rehearsalRisks', { cluster, group });
  await confirmRehearsalRisks(editorDialog(services.ui, title), risks);
}

/** Shows the plan, restores into a new environment on the platform, and offers to remove that environment. */
async function rehearseHosted(
  services: Services,
  entry: ClusterEntry,
  chosen: Backup | undefined,
): Promise<void> {
  const { name } = entry.config;
  const title = `Rehearse a restore of ${name}`;
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  const ref = chosen && { id: chosen.id, group: platformPartOf(chosen)?.group };
  const plan = await runOperation(services, entry, title, 'planHostedRehearsal', { cluster, ref });
  const { rehearsedIn: place, source: backup } = plan;
  const linesOf = (severity: PlanLine['severity']) =>
    plan.items.filter((line) => line.severity === severity).map(planLineText);
  if (!plan.possible) {
    const blocked = `The restore can't be rehearsed now: ${linesOf('blocker').join(' ')}`;
    notify(services.ui.error, messageFrom(blocked), [
      TRY_AGAIN,
      commands.rehearseRestore,
      { entry, backup: chosen },
    ]);
    return;
  }
  await confirmRisks(services, entry, cluster, plan.backup.group);
  await services.ui.confirm({
    ...fitDialog(
      `Restore ${backup} into the new environment ${place}?`,
      plan.items.map(({ severity, title }) => severity === 'warning' && `${title}.`),
      linesOf('warning'),
    ),
    accept: 'Rehearse Restore',
  });
  const source = { kind: 'hosted' as const, id: plan.backup.id };
  const start = performance.now();
  let outcome: string;
  let failure: string | undefined;
  try {
    await runOperation(services, entry, title, 'restore', { source, cluster, plan });
    const took = spanText((performance.now() - start) / 1000);
    outcome = `${backup} can be restored: the rehearsal took ${took}.`;
  } catch (error) {
    outcome = isCancellation(error)
      ? `The rehearsal of ${backup} was cancelled.`
      : `The restore of ${backup} failed in the rehearsal.`;
    failure = toErrorInfo(error).message;
  }
  await services.ui.confirm({
    ...fitDialog(
      outcome,
      [`The environment ${place} uses resources until you remove it.`],
      [
        failure,
        `To inspect it first, select Cancel and remove it later with: cluster-backup verify ${name} --restore --remove ${place}`,
      ],
    ),
    accept: 'Remove Environment',
  });
  await runOperation(services, entry, `Remove ${place}`, 'removeRehearsal', { cluster, place });
  flashStatusMessage('trash', `Removed ${place}`);
}
