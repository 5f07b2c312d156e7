import * as vscode from 'vscode';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { decryptionToFreeSpace } from '../secrets/decryption';
import { backupName } from '../tree/backupItem';
import { backupDisplayName } from '../../sheets/backup';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { BackupFile, HostedBackup } from '../../core/model/model';
import { isInBackupFolder } from '../../core/operations/prune/deleteBackup';
import type { RemovePlan } from '../../core/model/plan';
import type { DecryptionSecrets } from '../../core/ports';
import { hostedLabel } from '../../sheets/hosted';
import {
  confirmAndDelete,
  type DeleteDialog,
  type Selection,
} from '../../flows/delete/confirmAndDelete';
import { counted } from '../../text/figures';
import { rm } from '../../host/fs/retryingFs';
import { timeText } from '../../text/localTime';
import { planLineText } from './backupPlanText';
import { editorErrors } from '../editorErrors';
import { dialogText } from '../ui/renderSheet';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import type { ClusterArgument } from '../commands/choose';
import { backupOfRow, chooseAnyBackup } from '../commands/chooseAnyBackup';
import type { ClusterBackup } from '../store/allBackups';
import { isStored, platformPartOf } from '../../core/backups/backup';
import { fitDialog, MAX_LOSS_LINES } from '../ui/messages/dialog';
import { flashStatusMessage } from '../ui/progress';

/**
 * *Delete Backup (Remove Backup)…*: deletes one backup or all selected ones, in backup folders and on platforms.
 *
 * @throws `editor.deleteBlocked`
 */
export async function deleteBackup(
  services: Services,
  argument?: ClusterArgument,
  selected: readonly ClusterArgument[] = [],
): Promise<void> {
  const question = { placeHolder: 'Select a backup to delete', action: 'removable' } as const;
  const rows =
    selected.length > 1
      ? selected.flatMap((row) => backupOfRow(services, row) ?? [])
      : [await chooseAnyBackup(services, argument, question)];
  const entries = [...new Set(rows.map(({ entry }) => entry))];
  const selections = entries.map((entry) => selectionOf(services, entry, rows));
  const end = await confirmAndDelete(selections, deleteDialog(services), { now: new Date() });
  if (end.kind === 'onlyCopy') {
    throw editorErrors.deleteBlocked({
      message: `Backup "${backupName(end.backup)}" exists only as a copy, and this command keeps copies.`,
      next: 'Select only backups in the backup folder. The policy deletes copies.',
    });
  }
  if (end.kind === 'blocked') {
    const { backup, items } = end.plan;
    const reasons = items.filter(({ severity }) => severity === 'blocker').map(planLineText);
    throw editorErrors.deleteBlocked({
      message: `${backupLabel(backup)} can't be deleted now: ${reasons.join(' ')}`,
    });
  }
}

function deleteDialog({ ui }: Services): DeleteDialog {
  return {
    nameOf: backupLabel,
    async confirm({ prompt, mustRead, details, accept }) {
      await ui.confirm({
        ...fitDialog(prompt, mustRead, [dialogText(details)], MAX_LOSS_LINES),
        accept,
      });
      return true;
    },
  };
}

function selectionOf(
  services: Services,
  entry: ClusterEntry,
  rows: readonly ClusterBackup[],
): Selection {
  const backups = rows.filter((row) => row.entry === entry).map(({ backup }) => backup);
  let cluster: ResolvedCluster | undefined;
  return {
    cluster: entryTitle(entry),
    isOnServer: entry.server !== undefined,
    inFolder: { selected: backups.filter(isStored), all: entry.backups, requirement: entry.config },
    onPlatform: {
      selected: backups.flatMap((backup) => platformPartOf(backup) ?? []),
      async plan(hosted) {
        cluster ??= await services.store.resolve(entry, 'storedOrPrompt');
        const params = { cluster, ref: { id: hosted.id, group: hosted.group } };
        const title = `Delete ${backupLabel(hosted)}`;
        return runOperation(services, entry, title, 'planHostedRemove', params);
      },
    },
    decryption: () => decryptionToFreeSpace(services, entry),
    remove: (plans, decryption) => runDeletion(services, entry, { plans, cluster, decryption }),
  };
}

function backupLabel(backup: BackupFile | HostedBackup): string {
  return isInBackupFolder(backup)
    ? backupDisplayName(backup.manifest, timeText)
    : hostedLabel(backup);
}

interface Removal {
  plans: readonly RemovePlan[];
  /** Set if some of the backups are on the platform. */
  cluster: ResolvedCluster | undefined;
  decryption: DecryptionSecrets | undefined;
}

async function runDeletion(
  services: Services,
  entry: ClusterEntry,
  { plans, cluster, decryption }: Removal,
): Promise<void> {
  const { name: clusterName, backupFolder } = entry.config;
  const names = plans.map(({ backup }) => backupLabel(backup));
  const subject = names.length === 1 ? names.join() : counted(names.length, 'backup');
  try {
    await runOperation(services, entry, `Delete ${subject}`, 'remove', {
      plans,
      cluster,
      backupFolder,
      // A server must not name a file to delete here.
      discard: entry.server === undefined ? trashOrDeleteFile : undefined,
      decryption,
    });
    if (cluster !== undefined) flashStatusMessage('trash', `Deleted ${subject} of ${clusterName}`);
  } finally {
    if (cluster !== undefined) {
      void services.hosted.reload(entry);
      void services.store.refreshHealth(entry);
    }
  }
}

/** Moves a file to the trash, or deletes it if there is no trash. */
async function trashOrDeleteFile(path: string): Promise<void> {
  try {
    await vscode.workspace.fs.delete(vscode.Uri.file(path), { useTrash: true });
  } catch {
    // Servers and shares have no trash.
    await rm(path, { force: true });
  }
}
