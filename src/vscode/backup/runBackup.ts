import * as vscode from 'vscode';
import {
  backupFolderErrorOf,
  type ClusterEntry,
  withServer,
} from '../../runtime/cluster/clusterEntry';
import { undecidedFoldersOf } from '../../core/mountedFolders/undecided';
import type { BackupFile, HostedBackup } from '../../core/model/model';
import { isHostedMode } from '../../core/backups/hostedPolicy';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import { inventoryReasons } from '../../core/protection/protection';
import { commands } from '../../ids';
import { applicableEntries } from '../../core/model/sheet';
import { backedUpTitle, newBackupSheet, newHostedSheet } from '../../sheets/result';
import { askApproval } from '../secrets/approvals';
import { initialProgressText } from './backupPlanText';
import { copyAndPrune } from '../../flows/backup/afterBackup';
import { hasWarnings } from '../../flows/backup/confirmBackup';
import { makeBackup, type ConfirmedChanges } from '../../flows/backup/makeBackup';
import type { ConfirmQuestion } from '../../flows/dialog';
import { editorDialog } from '../ui/editorDialog';
import { notify, type CommandButton } from '../ui/messages/notify';
import { resultMessage } from '../ui/messages/resultMessage';
import { nextSetupStep } from '../ui/setupSteps';
import { finishWalkthroughStep } from '../ui/walkthrough';
import { runCommand } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ConfirmedBackup } from './askBackup';
import { spanText } from '../../text/figures';
import type { Ui } from '../ui/ui';
import { prunableCluster, pruneDialog } from '../policy/applyRetention';
import { FIX_BUTTONS } from '../ui/messages/fixButtons';

const OPEN = 'Open';

/** A backup that is ready to run. */
export interface BackupRun extends ConfirmedBackup {
  /** Offered when the backup is done. */
  companion?: { title: string; start: () => Promise<unknown> } | undefined;
}

/** Runs a backup with cancellable progress, and reports the result. */
export async function runBackup(services: Services, run: BackupRun): Promise<void> {
  const { entry, cluster, choices, items } = run;
  const { mode, on } = choices;
  const title =
    on === undefined || run.subject !== entry.config.name ? run.title : `${run.title} on ${on}`;
  await approveBackup(services, run);
  const isHosted = isHostedMode(entry, mode);
  const newBackupFolder = isHosted ? undefined : await confirmNewBackupFolder(services, entry);
  let start = 0;
  const backUp = async ({ newCluster, newPassphrase = false }: ConfirmedChanges) => {
    start = performance.now();
    const params = {
      ...choices,
      cluster,
      newBackupFolder,
      newCluster,
      handOverCopying: () => Promise.resolve(),
      knownPassphrase: newPassphrase,
    };
    const progress = initialProgressText(items);
    try {
      return await runOperation(services, entry, title, 'backup', params, undefined, progress);
    } finally {
      // The platform also lists backups that failed or are still running.
      if (isHosted) void services.hosted.reload(entry);
      void services.store.refreshHealth(entry);
    }
  };
  const dialog = editorDialog(services.ui, title);
  const confirmByName = (question: ConfirmQuestion) => dialog.confirm(question);
  const made = await makeBackup(backUp, { ...dialog, confirmByName }, entry.config.name);
  const took = spanText((performance.now() - start) / 1000);
  void finishWalkthroughStep('backUp');
  if (made.backup === undefined) notifyHostedBackupDone(services, run, made.hosted, took);
  else notifyBackupDone(services, run, made.backup, took);
  const isCopied = made.backup !== undefined && (entry.config.policy?.copies ?? []).length > 0;
  const finishing = finishBackup(services, entry, isCopied);
  // The backup is done, so the command does not wait for a location.
  if (!isCopied) await finishing;
}

/** Asks the user to allow a backup that reads secrets or runs commands, unless that is allowed already. */
export async function approveBackup(
  services: Services,
  { entry, cluster, choices }: BackupRun,
): Promise<void> {
  // A server's configuration is its user's own, and no workspace can change it.
  if (entry.server === undefined) await askApproval(services, cluster, choices.scope);
}

/** Never rejects. */
function finishBackup(services: Services, entry: ClusterEntry, isCopied: boolean): Promise<void> {
  return copyAndPrune(
    {
      async copy() {
        if (!isCopied) return;
        await runCommand(services, commands.copyBackups, async () =>
          (await import('../copies/copyBackups')).copyNewBackup(services, entry),
        );
      },
      currentCluster() {
        const current = services.store.entries.find(({ key }) => key === entry.key);
        return Promise.resolve(current && prunableCluster(services, current));
      },
      reportingFailure: (prune) => runCommand(services, commands.pruneCluster, prune),
    },
    pruneDialog(services),
    [entry.config],
  );
}

function notifyBackupDone(
  services: Services,
  run: BackupRun,
  backup: BackupFile,
  took: string,
): void {
  const { entry, subject, companion, items } = run;
  // If there was a warning, its dialog already offered the companion.
  const offered = companion !== undefined && !hasWarnings(items) ? [companion.title] : [];
  const sheet = newBackupSheet(
    backedUpTitle(withServer(subject, entry), entry.definition.capabilities),
    backup,
    took,
  );
  const [level, message] = resultMessage(sheet);
  const isUndecided = undecidedFoldersOf(backup.manifest).length > 0;
  const isFirst = entry.backups.every(({ id }) => id === backup.manifest.id);
  const reasons = inventoryReasons(backup.manifest, entry.config.name);
  const needsRelay = reasons.some(({ fixes }) => fixes.some(({ type }) => type === 'allowRelay'));
  const allowRelay: CommandButton = ['Allow Relay…', commands.allowRelay, { entry }];
  const setupStep = isFirst ? nextSetupStep(entry) : undefined;
  const step = needsRelay ? allowRelay : setupStep;
  const buttons = applicableEntries([
    isUndecided && FIX_BUTTONS.chooseFolders.title,
    step?.[0],
    !isUndecided && OPEN,
    ...offered,
  ]);
  void services.ui[level](message, ...buttons).then(async (answer) => {
    if (step && answer === step[0]) {
      await vscode.commands.executeCommand(step[1], step[2]);
    } else if (answer === FIX_BUTTONS.chooseFolders.title) {
      await vscode.commands.executeCommand(FIX_BUTTONS.chooseFolders.command, { entry });
    } else if (answer === OPEN) {
      await vscode.commands.executeCommand(commands.openBackup, { entry, backup: backup.manifest });
    } else if (answer !== undefined) await companion?.start();
  });
}

function notifyHostedBackupDone(
  services: Services,
  { entry, subject }: BackupRun,
  hosted: HostedBackup,
  took: string,
): void {
  const downloads = entry.definition.capabilities.hosted?.download !== undefined;
  const context = { cluster: entry.config.name, downloads, took };
  const title = backedUpTitle(`${subject} on the platform`);
  const sheet = newHostedSheet(title, hosted, context);
  const [level, message] = resultMessage(sheet);
  const [download] = applicableEntries(sheet.actions);
  const row = { entry, backup: platformBackupsOf({ backups: [hosted] })[0] };
  notify(
    services.ui[level],
    message,
    download ? [download.title, commands.fetchHosted, row] : [OPEN, commands.openBackup, row],
  );
}

/**
 * Asks before backing up to a backup folder that existed before and is missing now, because its share may not be
 * mounted.
 *
 * @returns true to create a new backup folder, or undefined if the backup folder is not missing
 */
export async function confirmNewBackupFolder(
  { ui }: { ui: Pick<Ui, 'confirm'> },
  entry: ClusterEntry,
): Promise<true | undefined> {
  const backupFolderError = backupFolderErrorOf(entry);
  if (backupFolderError?.code !== 'vault.notMounted') return undefined;
  await ui.confirm({
    message: `The backup folder of ${entry.config.name} may not be mounted.`,
    detail:
      'Cancel, mount the disk or share, and try again.\nMounting it later would hide a new backup folder.',
    more: backupFolderError.message,
    accept: 'Create New Backup Folder',
  });
  return true;
}
