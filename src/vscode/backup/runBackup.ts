import { backupFolderErrorOf, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { isHostedMode } from '../../core/backups/hostedPolicy';
import { commands } from '../../ids';
import { askApproval } from '../secrets/approvals';
import { initialProgressText } from './backupPlanText';
import { copyAndPrune } from '../../flows/backup/afterBackup';
import { makeBackup, type ConfirmedChanges } from '../../flows/backup/makeBackup';
import type { ConfirmQuestion } from '../../flows/dialog';
import { editorDialog } from '../ui/editorDialog';
import { finishWalkthroughStep } from '../ui/walkthrough';
import { runCommand } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ConfirmedBackup } from './askBackup';
import { spanText } from '../../text/figures';
import type { Ui } from '../ui/ui';
import { prunableCluster, pruneDialog } from '../policy/applyRetention';
import { type FinishedBackup, notifyBackupDone, notifyHostedBackupDone } from './notifyBackup';
import { withBackupAlerts } from '../../flows/backup/backupAlerts';
import { alertSender } from '../commands/alertSender';

/** A backup that is ready to run. */
export type BackupRun = ConfirmedBackup & Pick<FinishedBackup, 'companionButton'>;

/** Makes a backup with cancellable progress, reports it, and then copies and prunes as the policy says. */
export async function runBackup(services: Services, run: BackupRun): Promise<void> {
  const { entry } = run;
  await approveBackup(services, run);
  const { made, duration } = await withBackupAlerts(
    entry.config,
    alertSender(services, entry),
    () => makeTimedBackup(services, run),
    () => true,
  );
  void finishWalkthroughStep('backUp');
  if (made.backup === undefined) notifyHostedBackupDone(services, run, made.hosted, duration);
  else notifyBackupDone(services, run, made.backup, duration);

  const hasLocations = (entry.config.policy?.copies ?? []).length > 0;
  const needsCopy = made.backup !== undefined && hasLocations;
  const followUp = copyAndPruneAfterBackup(services, entry, needsCopy);
  // A location may be slow, and the backup is done. So the command ends without waiting for the copy.
  if (!needsCopy) await followUp;
}

/** Asks the user to allow a backup that reads secrets or runs commands, unless that is allowed already. */
export async function approveBackup(
  services: Services,
  { entry, cluster, choices }: BackupRun,
): Promise<void> {
  // Someone else may have written a workspace's configuration. No workspace can change that of a server, so it needs no approval.
  if (entry.server === undefined) await askApproval(services, cluster, choices.scope);
}

/** Calls the operation `backup` on the cluster's machine. `duration` leaves out the time that the user took to answer. */
async function makeTimedBackup(services: Services, run: BackupRun) {
  const { entry, cluster, choices, items } = run;
  const title = progressTitle(run);
  const isHosted = isHostedMode(entry, choices.mode);
  const newBackupFolder = isHosted ? undefined : await confirmNewBackupFolder(services, entry);

  let startOfLastAttempt = 0;
  // `makeBackup` calls this again after the user has confirmed that the cluster or the passphrase is a new one.
  const attempt = async ({ newCluster, newPassphrase = false }: ConfirmedChanges) => {
    startOfLastAttempt = performance.now();
    const params = {
      ...choices,
      cluster,
      newBackupFolder,
      newCluster,
      // The user knows that it is new, so it need not open an earlier backup.
      knownPassphrase: newPassphrase,
      // The operation runs in another process, and calls this at its end. If this window no longer answers, the operation copies
      // the backup itself.
      handOverCopying: () => Promise.resolve(),
    };
    const initialMessage = initialProgressText(items);
    try {
      return await runOperation(services, entry, title, 'backup', params, { initialMessage });
    } finally {
      // The platform also lists backups that failed or are still running, so its list changes in any case.
      if (isHosted) void services.hosted.reload(entry);
      void services.store.refreshHealth(entry);
    }
  };
  const dialog = editorDialog(services.ui, title);
  // Only a terminal has the user type the cluster's name. The editor shows its usual dialog.
  const confirmByName = (question: ConfirmQuestion) => dialog.confirm(question);
  const made = await makeBackup(attempt, { ...dialog, confirmByName }, entry.config.name);
  const seconds = (performance.now() - startOfLastAttempt) / 1000;
  return { made, duration: spanText(seconds) };
}

/** Adds the server that makes the backup, unless `subject` says more than the cluster's name: "Back Up prod on manager2". */
function progressTitle({ entry, subject, title, choices }: BackupRun): string {
  const namesOnlyCluster = subject === entry.config.name;
  return choices.on !== undefined && namesOnlyCluster ? `${title} on ${choices.on}` : title;
}

/** Never rejects: copying and pruning each run in a `runCommand`, which shows their failures. */
function copyAndPruneAfterBackup(
  services: Services,
  entry: ClusterEntry,
  needsCopy: boolean,
): Promise<void> {
  const copyNewBackup = async () => {
    const copies = await import('../copies/copyBackups');
    await copies.copyNewBackup(services, entry);
  };
  return copyAndPrune(
    {
      async copy() {
        if (needsCopy) await runCommand(services, commands.copyBackups, copyNewBackup);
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
  // This throws unless the user accepts.
  await ui.confirm({
    message: `The backup folder of ${entry.config.name} may not be mounted.`,
    detail:
      'Cancel, mount the disk or share, and try again.\nMounting it later would hide a new backup folder.',
    more: backupFolderError.message,
    accept: 'Create New Backup Folder',
  });
  return true;
}
