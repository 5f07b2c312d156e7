import * as vscode from 'vscode';
import type { WriteBytes } from '../../runtime/calls/sendBytes';
import { backupSourceOf, isInFolder } from '../../runtime/cluster/clusterEntry';
import { askWhereToSave, receiveFile } from '../commands/download';
import { backupName } from '../tree/backupItem';
import { filesInFolder } from '../../core/backups/backup';
import type { StoredBackup } from '../../core/backups/backup';
import { labelProblem } from '../../core/model';
import { commands } from '../../ids';
import { newBackupSheet } from '../../sheets/result';
import { spanText } from '../../text/figures';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { editorErrors } from '../editorErrors';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import { chooseBackup, chooseHosted } from '../commands/choose';
import type { BackupArgument, ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import { flashStatusMessage } from '../ui/progress';
import { notify } from '../ui/messages/notify';
import { resultMessage } from '../ui/messages/resultMessage';

/** Changes or removes a backup's label. */
export async function labelBackup(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseBackup(services, argument, 'Select a backup to label', isInFolder);
  if (chosen === undefined) return;
  const { entry, backup } = chosen;
  const label = await services.ui.input({
    title: 'Label Backup',
    prompt: 'Enter any text. Leave it empty to remove the label.',
    value: backup.files[0].manifest.label ?? '',
    validateInput: (value) => labelProblem(value),
  });
  if (label === undefined) return;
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
  if (chosen === undefined) return;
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
  if (chosen === undefined) return;
  await vscode.env.clipboard.writeText(chosen.backup.files[0].path);
  flashStatusMessage('check', 'Path copied', 3);
}

/** Copies a backup's file to a path that the user chooses, and verifies it while copying. */
export async function exportBackup(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseBackup(services, argument, 'Select a backup to export');
  if (chosen === undefined) return;
  const { entry } = chosen;
  const [backup] = chosen.backup.files;
  const target = await askWhereToSave(services.ui, backup.manifest.file, {
    title: 'Export Backup',
    saveLabel: 'Export',
  });
  if (target === undefined) return;
  const { id, file, incremental } = backup.manifest;
  const configured = incremental ? await configuredDecryption(services, entry) : {};
  const isExported = await withDecryption(
    services,
    chosen.entry,
    file,
    configured,
    async (decryption) => {
      const exportTo = (to: string | WriteBytes) =>
        runOperation(services, entry, `Export ${file}`, 'exportBackup', {
          ...backupSourceOf(entry, id),
          to,
          decryption,
        });
      await (entry.server === undefined
        ? exportTo(target.fsPath)
        : receiveFile(target.fsPath, exportTo));
      return true;
    },
  );
  if (isExported === undefined) return;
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
  const question = pin ? 'Select a backup to pin' : 'Select a backup to unpin';
  const chosen = await chooseBackup(
    services,
    argument,
    question,
    filterOf((backup: StoredBackup) => isInFolder(backup) && backup.pinned !== pin, {
      text: pin ? 'Every backup is already pinned.' : 'No backup is pinned.',
    }),
  );
  if (chosen === undefined) return;
  const { config } = chosen.entry;
  const { backupFolder, name: cluster } = config;
  for (const { manifest } of filesInFolder(chosen.backup)) {
    await services.machines
      .of(chosen.entry)
      .call('pin', { backupFolder, cluster, id: manifest.id, pin });
  }
  await services.store.refreshBackups(chosen.entry);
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

/** Downloads a backup from the platform into the backup folder, where it is verified and encrypted like any other. */
export async function downloadHosted(services: Services, argument?: BackupArgument): Promise<void> {
  const chosen = await chooseHosted(
    services,
    argument,
    'Select a backup to download to the backup folder',
    {
      cluster: ({ hosted }) => hosted?.download !== undefined,
    },
  );
  if (chosen === undefined) return;
  const { entry, hosted } = chosen;
  const { ui, store } = services;
  const { name } = hosted;
  if (hosted.fetch !== true) {
    const reason = hosted.fetch ?? `${entry.definition.title} does not allow it to be downloaded.`;
    throw editorErrors.notFetchable({ message: `${name} can't be downloaded: ${reason}` });
  }
  const title = `Download ${name}`;
  const label = await ui.input({
    title,
    prompt: 'Enter a label for the backup, or press Enter to skip.',
    validateInput: (value) => labelProblem(value),
  });
  if (label === undefined) return;
  const cluster = await store.resolve(entry, 'storedOrPrompt');
  const start = performance.now();
  const common = { cluster, id: hosted.id, label: label === '' ? undefined : label };
  const backup = await withDecryption(services, chosen.entry, name, {}, (decryption) =>
    // The cluster's own passphrase is tried first.
    runOperation(services, chosen.entry, title, 'fetchHosted', {
      ...common,
      ...(Object.keys(decryption).length > 0 && { decryption }),
    }),
  );
  if (backup === undefined) return;
  const took = spanText((performance.now() - start) / 1000);
  const done = `Downloaded ${name} to the backup folder of ${entry.config.name}`;
  const [level, message] = resultMessage(newBackupSheet(done, backup, took));
  notify(ui[level], message, ['Open', commands.openBackup, { entry, backup: backup.manifest }]);
}

/** Copies the platform's ID of a backup to the clipboard. */
export async function copyHostedId(services: Services, argument?: BackupArgument): Promise<void> {
  const chosen = await chooseHosted(services, argument, 'Select a backup to copy its ID');
  if (chosen === undefined) return;
  await vscode.env.clipboard.writeText(chosen.hosted.id);
  flashStatusMessage('check', 'ID copied', 3);
}
