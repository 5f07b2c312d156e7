import * as vscode from 'vscode';
import { isStored } from '../../core/backups/backup';
import type { BackupFile } from '../../core/model/model';
import { backupEditor } from '../../ids';
import { backupTimeText } from '../../sheets/rows/backupTime';
import { isTextFormat } from '../../systems/formats';
import { timeText } from '../../text/localTime';
import { readBackupText, showMaskedText } from '../documents/definitionContent';
import { pageUri } from '../documents/pageUri';
import { expectPageOf } from './hostedPanel';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';
import { chooseAnyBackup } from '../commands/chooseAnyBackup';
import type { ClusterArgument } from '../commands/choose';

/** Opens a backup's page in the preview tab. After a click on a row, the focus stays in the tree. */
export async function openBackup(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseAnyBackup(services, argument, {
    placeHolder: 'Select a backup to open',
  });
  const options = { preview: true, preserveFocus: argument !== undefined && 'kind' in argument };
  const { entry, backup } = chosen;
  if (!isStored(backup)) expectPageOf({ entry, backup });
  else if (isTextFormat(backup.files[0].manifest.format)) {
    await showExport(services, entry, backup.files[0], options);
    return;
  }
  const name = backup.undated ? backupName(backup) : backupTimeText(backup, backup.created);
  const uri = pageUri(entry, name, { id: backup.id, isHosted: !isStored(backup) });
  await vscode.commands.executeCommand('vscode.openWith', uri, backupEditor, options);
}

/** Shows an export as a text document, whose title says that it is not a backup. */
async function showExport(
  services: Services,
  { server, config, definition }: ClusterEntry,
  { path, manifest }: BackupFile,
  options: vscode.TextDocumentShowOptions,
): Promise<void> {
  const { text = '' } = await readBackupText(services, { server }, { path });
  const noun = definition.capabilities.exports?.title ?? 'Export';
  const title = `${noun} of ${config.name} (${timeText(manifest.created)}), not a backup`;
  await showMaskedText(services, title, { of: 'export', server, path }, text, options);
}
