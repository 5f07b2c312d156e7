import * as vscode from 'vscode';
import { writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { newestRestorable } from '../../core/backups/restorable';
import { isUsableFile } from '../../core/backups/backup';
import { locationText } from '../../core/copies/copyAddress';
import { defectTexts } from '../../core/copies/copyText';
import { judgedCluster, verdictSourcesOf } from '../../runtime/verdictSources';
import { verdictOf } from '../../core/backups/verdict';
import { describeCopyRemotes } from '../../runtime/copyRemotes';
import { rememberSheet } from '../../runtime/state/printedSheets';
import { userFolders } from '../../runtime/environment/userFolders';
import { recoverySheet, recoverySheetCluster } from '../../core/recovery/recoverySheet';
import { unreadWarning } from '../../core/recovery/sheetAdvice';
import { toErrorInfo } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import type { PlanLine } from '../../core/plan';
import { spanText } from '../../text/figures';
import { planLineText } from './backup/backupPlanText';
import { copiedText, copyTargets } from '../copyLocations';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { commands, views } from '../../ids';
import { TRY_AGAIN, runCommand, withCurrentEntry } from './runCommand';
import { runInBackground, runOperation } from './runOperation';
import type { Services } from '../services';
import { backupSourceOf } from '../../runtime/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseBackup, chooseCluster } from './choose';
import type { BackupArgument, ClusterArgument } from './choose';
import { hasCopies } from './palette/filters';
import { PALETTE_CAPABILITIES } from './paletteCapabilities';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { messageFrom } from '../ui/messages/message';
import { errorMessage } from '../ui/messages/errorMessage';
import type { Message } from '../ui/messages/message';
import { flashStatusMessage } from '../ui/progress';
import { backupName } from '../tree/backupItem';
import { storageAddressesOf } from '../../core/recovery/repositorySteps';

const rehearsesOnPlatform = ({ definition }: ClusterEntry): boolean =>
  definition.capabilities.hosted?.rehearse !== undefined;

/** *Test Restore (Rehearse)…*: rehearses the selected backup, or a cluster's newest one. */
export async function rehearseRestore(
  services: Services,
  argument?: BackupArgument,
): Promise<void> {
  const cluster = await chooseCluster(
    services,
    argument,
    'Select a cluster to rehearse a restore for',
    PALETTE_CAPABILITIES.rehearse,
  );
  if (cluster === undefined) return;
  if (rehearsesOnPlatform(cluster)) {
    await rehearseHosted(services, cluster, argument?.hosted);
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
  if (chosen === undefined) return;
  const { entry, backup } = chosen;
  const { manifest, path } = backup.files[0];
  const name = `"${backupName(backup)}"`;
  const configured = await configuredDecryption(services, entry);
  const rehearsal = await withDecryption(services, path, configured, (decryption) =>
    runOperation(services, `Rehearse the restore of ${name}`, 'rehearse', {
      source: backupSourceOf(entry, manifest.id),
      cluster: entry.config,
      decryption,
    }),
  );
  if (rehearsal === undefined) return;
  const { result, seconds = 0, message: more } = rehearsal;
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
    'Back Up Now…',
    commands.createBackup,
    { entry },
  ]);
}

/** Shows the plan, restores into a new environment on the platform, and offers to remove that environment. */
async function rehearseHosted(
  services: Services,
  entry: ClusterEntry,
  hosted: HostedBackup | undefined,
): Promise<void> {
  const { name } = entry.config;
  const title = `Rehearse a restore of ${name}`;
  const cluster = await services.store.resolve(entry, services.secrets.storedOrPrompt);
  const ref = hosted && { id: hosted.id, group: hosted.group };
  const plan = await runOperation(services, title, 'planHostedRehearsal', { cluster, ref });
  const { rehearsedIn: place, source: backup } = plan;
  const linesOf = (severity: PlanLine['severity']) =>
    plan.items.filter((line) => line.severity === severity).map(planLineText);
  if (!plan.possible) {
    const blocked = `The restore can't be rehearsed now: ${linesOf('blocker').join(' ')}`;
    notify(services.ui.error, messageFrom(blocked), [
      TRY_AGAIN,
      commands.rehearseRestore,
      { entry, hosted },
    ]);
    return;
  }
  const isConfirmed = await services.ui.confirm({
    ...fitDialog(
      `Restore ${backup} into the new environment ${place}?`,
      plan.items.map(({ severity, title }) => severity === 'warning' && `${title}.`),
      linesOf('warning'),
    ),
    accept: 'Rehearse Restore',
  });
  if (!isConfirmed) return;
  const source = { kind: 'hosted' as const, id: plan.backup.id };
  const start = performance.now();
  let outcome: string;
  let failure: string | undefined;
  try {
    await runOperation(services, title, 'restore', { source, cluster, plan });
    const took = spanText((performance.now() - start) / 1000);
    outcome = `${backup} can be restored: the rehearsal took ${took}.`;
  } catch (error) {
    outcome = `The restore of ${backup} failed in the rehearsal.`;
    failure = toErrorInfo(error).message;
  }
  const shouldRemove = await services.ui.confirm({
    ...fitDialog(
      outcome,
      [`The environment ${place} uses resources until you remove it.`],
      [
        failure,
        `To inspect it first, select Cancel and remove it later with: cluster-backup rehearse ${name} --remove ${place}`,
      ],
    ),
    accept: 'Remove Environment',
  });
  if (!shouldRemove) return;
  await runOperation(services, `Remove ${place}`, 'removeRehearsal', { cluster, place });
  flashStatusMessage('trash', `Removed ${place}`);
}

/**
 * *Copy Backups Now*: copies missing backups to the configured locations. Failures are shown as they happen.
 */
export async function copyBackupsNow(
  services: Services,
  argument?: ClusterArgument,
  /** Shows failures only. */
  isQuiet = false,
): Promise<void> {
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to copy its backups',
    hasCopies,
  );
  if (entry === undefined) return;
  const { name, backupFolder, policy } = entry.config;
  const run: typeof runInBackground = isQuiet ? runInBackground : runOperation;
  const showActivity = ['Show Activity', `${views.activity}.focus`] as const;
  const reports = await run(services, `Copy backups of ${name}`, 'copyBackups', {
    backupFolder,
    cluster: name,
    policy,
    targets: copyTargets(entry),
    onReport: (report) => {
      const { to, error } = report;
      for (const text of defectTexts(report)) void services.ui.warn(messageFrom(text));
      if (error === undefined || error.code === 'vault.locked') return;
      const text = `Backups of ${name} could not be copied to ${locationText(to)}.`;
      void offerToCopyAgain(services, entry, errorMessage(error, text));
    },
  });
  if (reports === undefined) {
    if (isQuiet) return;
    notify(services.ui.info, `Backups of ${name} are already being copied.`, showActivity);
    return;
  }
  const done = reports.filter(({ error }) => error === undefined).map(({ to }) => to);
  if (done.length === 0 || isQuiet) return;
  notify(services.ui.info, messageFrom(copiedText(entry, done)), showActivity);
}

async function offerToCopyAgain(services: Services, entry: ClusterEntry, message: Message) {
  if ((await services.ui.error(message, TRY_AGAIN)) === undefined) return;
  const retry = () =>
    copyBackupsNow(services, withCurrentEntry(services, { entry }) as ClusterArgument);
  await runCommand(services, commands.copyBackups, retry, { retry });
}

/** Copies a manual or safety backup in the background, and shows only failures. */
export async function copyNewBackup(services: Services, entry: ClusterEntry): Promise<void> {
  if (hasCopies(entry)) await copyBackupsNow(services, { entry }, true);
}

/** *Save Recovery Sheet…*: saves the sheet for one cluster or for all. */
export async function saveRecoverySheet(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const entries = argument?.entry === undefined ? services.store.entries : [argument.entry];
  const file = await services.ui.saveFile({
    title: 'Save the recovery sheet',
    saveLabel: 'Save',
    // By default VS Code would suggest the backup folder, but the sheet is needed when that folder is lost.
    defaultUri: vscode.Uri.file(join(homedir(), 'cluster-backup-recovery.md')),
    filters: { Markdown: ['md'] },
  });
  if (file === undefined) return;
  const { env } = process;
  const addresses = entries.flatMap(({ config }) => storageAddressesOf(config));
  const access = await describeCopyRemotes(addresses, env);
  const clusters = await Promise.all(
    entries.map(async (entry) => {
      const { config, definition } = entry;
      const resolve = () => services.store.resolve(entry, services.secrets.stored);
      const sources = await verdictSourcesOf(config, resolve);
      const list = await services.client.call('clusterBackups', {
        ...sources,
        locations: 'always',
      });
      const now = new Date();
      const verdict = verdictOf(list, judgedCluster(config), now);
      return recoverySheetCluster(config, definition, { list, verdict, now, access, env });
    }),
  );
  const missing =
    argument?.entry === undefined
      ? services.store.problems.flatMap(({ cluster }) => cluster ?? [])
      : [];
  await writeFile(file.fsPath, recoverySheet(clusters, new Date(), missing), { mode: 0o600 });
  await rememberSheet(userFolders(env).state, clusters, new Date());
  for (const settings of clusters.flatMap(({ unread = [] }) => unread)) {
    void services.ui.warn(messageFrom(unreadWarning(settings)));
  }
  // The Markdown preview is an extension, which may be disabled.
  await vscode.commands
    .executeCommand('markdown.showPreview', file)
    .then(undefined, () => vscode.window.showTextDocument(file));
}
