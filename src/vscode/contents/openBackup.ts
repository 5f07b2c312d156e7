import * as vscode from 'vscode';
import type { BackupFile } from '../../core/model';
import { backupEditor } from '../../ids';
import { backupTimeText } from '../../sheets/rows/backupTime';
import { isTextFormat } from '../../systems/formats';
import { timeText } from '../../text/localTime';
import { openReadOnlyText, readBackupText } from '../documents/definitionContent';
import { pageUri } from '../documents/pageUri';
import { hostedPageUri } from './hostedPanel';
import type { Services } from '../services';
import type { ClusterEntry, ListedBackup } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';
import { chooseAnyBackup } from '../commands/choose';
import type { BackupArgument } from '../commands/choose';

/** Opens a backup's page in the preview tab. After a click on a row, the focus stays in the tree. */
export async function openBackup(services: Services, argument?: BackupArgument): Promise<void> {
  const chosen = await chooseAnyBackup(services, argument, 'Select a backup to open');
  if (chosen === undefined) return;
  const options = { preview: true, preserveFocus: argument !== undefined && 'kind' in argument };
  const show = (uri: vscode.Uri) =>
    vscode.commands.executeCommand('vscode.openWith', uri, backupEditor, options);
  if (chosen.hosted !== undefined) {
    await show(hostedPageUri(chosen.entry, chosen.hosted));
    return;
  }
  const [file] = chosen.backup.files;
  if (isTextFormat(file.manifest.format))
    await vscode.window.showTextDocument(await exportUri(services, chosen.entry, file), options);
  else await show(storedPageUri(chosen));
}

function storedPageUri({ entry, backup }: ListedBackup): vscode.Uri {
  const name = backup.undated ? backupName(backup) : backupTimeText(backup, backup.created);
  return pageUri(entry, name, { id: backup.id, isHosted: false });
}

/** Reads an export as a text document, whose title says that it is not a backup. */
async function exportUri(
  services: Services,
  { server, config, definition }: ClusterEntry,
  { path, manifest }: BackupFile,
): Promise<vscode.Uri> {
  const { text = '' } = await readBackupText(services, { server }, { path });
  const noun = definition.capabilities.exports?.title ?? 'Export';
  const title = `${noun} of ${config.name} (${timeText(manifest.created)}), not a backup`;
  return openReadOnlyText(title, { of: 'export', server, path }, text);
}
