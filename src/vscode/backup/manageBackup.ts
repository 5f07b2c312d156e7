import * as vscode from 'vscode';
import type { WriteBytes } from '../../runtime/calls/sendBytes';
import { backupSourceOf, isInFolder } from '../../runtime/cluster/clusterEntry';
import { askWhereToSave, receiveFile } from '../commands/download';
import { backupName } from '../tree/backupItem';
import { filesInFolder, isStored } from '../../core/backups/backup';
import { labelProblem } from '../../core/model/model';
import { commands } from '../../ids';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ClusterBackup } from '../store/allBackups';
import { chooseBackup, type ClusterArgument } from '../commands/choose';
import { chooseAnyBackup } from '../commands/chooseAnyBackup';
import { flashStatusMessage } from '../ui/progress';
import { notify } from '../ui/messages/notify';

/** Changes or removes a backup's label. */
export async function labelBackup(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseBackup(services, argument, 'Select a backup to label', isInFolder);
  const { entry, backup } = chosen;
  const label = await services.ui.input({
    title: 'Label Backup',
    prompt: 'Enter any text. Leave it empty to remove the label.',
    value: backup.files[0].manifest.label ?? '',
    validateInput: (value) => labelProblem(value),
  });
  const { backupFolder } = entry.config;
  for (const { manifest } of filesInFolder(backup))
    await services.machines.of(entry).call('label', { backupFolder, id: manifest.id, label });
  await services.store.refreshBackups(chosen.entry);
}

/** Reveals the file in VS Code's Explorer if it is in the workspace, otherwise in the system's file manager. */
export async function revealBackup(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseBackup(
    services,
    argument,
    'Select a backup to reveal its file',
    isInFolder,
  );
  if (chosen.entry.server !== undefined) {
    notify(
      services.ui.info,
      `The file is on the server ${chosen.entry.server}.`,
      ['Export Backup…', commands.exportBackup, chosen],
      ['Copy Path', commands.copyBackupPath, chosen],
    );
    return;
  }
  const uri = vscode.Uri.file(chosen.backup.files[0].path);
  await vscode.commands.executeCommand(revealCommandFor(uri), uri);
}

function revealCommandFor(uri: vscode.Uri): string {
  return vscode.workspace.getWorkspaceFolder(uri) ? 'revealInExplorer' : 'revealFileInOS';
}

export async function copyBackupPath(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const chosen = await chooseBackup(services, argument, 'Select a backup to copy its path');
  await vscode.env.clipboard.writeText(chosen.backup.files[0].path);
  flashStatusMessage('check', 'Path copied', 3);
}

/** Copies a backup's file to a path that the user chooses, and verifies it while copying. */
export async function exportBackup(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseBackup(services, argument, 'Select a backup to export');
  const { entry } = chosen;
  const [backup] = chosen.backup.files;
  const target = await askWhereToSave(services.ui, backup.manifest.file, {
    title: 'Export Backup',
    saveLabel: 'Export',
  });
  const { id, file, incremental } = backup.manifest;
  const configured = incremental ? await configuredDecryption(services, entry) : {};
  await withDecryption(services, chosen.entry, file, configured, async (decryption) => {
    const exportTo = (to: string | WriteBytes) =>
      runOperation(services, entry, `Export ${file}`, 'exportBackup', {
        ...backupSourceOf(entry, id),
        to,
        decryption,
      });
    await (entry.server === undefined
      ? exportTo(target.fsPath)
      : receiveFile(target.fsPath, exportTo));
  });
  const state = backup.manifest.encryption.kind === 'none' ? ', not encrypted' : '';
  const text = `Exported to ${target.fsPath}${state}.`;
  notify(services.ui.info, text, ['Reveal File', revealCommandFor(target), target]);
}

/** *Pin* and *Unpin*: no policy deletes a pinned backup. */
export async function pinBackup(
  services: Services,
  argument: ClusterArgument | undefined,
  pin: boolean,
): Promise<void> {
  const chosen = await chooseAnyBackup(services, argument, {
    placeHolder: pin ? 'Select a backup to pin' : 'Select a backup to unpin',
    action: pin ? 'unpinned' : 'pinned',
    whenNone: pin ? 'Every backup is already pinned.' : 'No backup is pinned.',
  });
  await savePin(services, chosen, pin);
  const name = backupName(chosen.backup);
  if (pin) {
    const text = `Pinned "${name}", so no policy will delete it.`;
    notify(services.ui.info, text, ['Unpin', commands.unpinBackup, chosen]);
    return;
  }
  const { entries } = services.store;
  const entry = entries.find(({ key }) => key === chosen.entry.key) ?? chosen.entry;
  const decision = services.policyStatus.decisionOf(entry, chosen.backup.id);
  const message =
    decision?.keep === false
      ? {
          text: `Unpinned "${name}", so the next prune will delete it.`,
          more: `Reason: ${decision.why}.`,
        }
      : `Unpinned "${name}".`;
  notify(services.ui.info, message, ['Pin Again', commands.pinBackup, chosen]);
}

async function savePin(
  { machines, store, hosted }: Services,
  { entry, backup }: ClusterBackup,
  pin: boolean,
): Promise<void> {
  const machine = machines.of(entry);
  if (!isStored(backup)) {
    const cluster = await store.resolve(entry, 'storedOrPrompt');
    await machine.call('pinOnPlatform', { cluster, id: backup.id, pin });
    await hosted.reload(entry);
    return;
  }
  const { backupFolder, name: cluster } = entry.config;
  for (const { manifest } of filesInFolder(backup))
    await machine.call('pin', { backupFolder, cluster, id: manifest.id, pin });
  await store.refreshBackups(entry);
}

/** Copies the ID of a backup to the clipboard. */
export async function copyBackupId(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseAnyBackup(services, argument, {
    placeHolder: 'Select a backup to copy its ID',
  });
  await vscode.env.clipboard.writeText(chosen.backup.id);
  flashStatusMessage('check', 'ID copied', 3);
}
