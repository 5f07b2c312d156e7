import * as vscode from 'vscode';
import type { FileReply, FileRequest, RowsQuery } from '../../runtime/messages/fileMessages';
import { isCancellation, toErrorInfo } from '../../core/errors';
import { parseSelector } from '../../core/model/model';
import { commands } from '../../ids';
import { partChoices } from '../../sheets/tableActions';
import { runCommand } from '../commands/runCommand';
import { rollBackChoices } from '../restore/rollBackChoices';
import type { Services } from '../services';
import { errorMessage } from '../ui/messages/errorMessage';
import type { BackupDocument } from './backupDocument';

const loadBrowse = () => import('./browseContents');
const loadObjects = () => import('../documents/objectDocuments');

/**
 * Passes messages between a page and its document. A hidden page does not run, and requests the state again when it
 * becomes visible.
 */
export function connectPanel(
  document: BackupDocument,
  panel: vscode.WebviewPanel,
  services: Services,
): vscode.Disposable {
  const { webview } = panel;
  const post = (reply: FileReply): void => void webview.postMessage(reply);
  const openText = async (id: string, as: 'json' | 'compose') =>
    (await import('../documents/definitionContent')).openBackupText(services, document, id, as);
  const choose = async (path: string, isFolder: boolean) =>
    (await loadBrowse()).showObjectActions(services, document, { path, isFolder });
  const run = (command: string, work: () => Promise<unknown>) =>
    runCommand(services, command, work, { retry: work });
  const handlers: Record<Exclude<FileRequest['type'], 'rows'>, (on: string) => unknown> = {
    ready: () => post(document.stateMessage),
    read: () => document.read(),
    cancel: () => document.cancel(),
    unlock: () => document.unlock(),
    showLog: () => services.log.show(true),
    verify: () => run(commands.verifyFile, () => document.runExclusive('verify')),
    restore: () => run(commands.restoreFile, () => document.runExclusive('restore')),
    replace: () =>
      vscode.commands.executeCommand(commands.refillFolder, { entry: document.owner?.entry }),
    pin: () => vscode.commands.executeCommand(commands.pinBackup, document.owner),
    unpin: () => vscode.commands.executeCommand(commands.unpinBackup, document.owner),
    editPolicy: () =>
      vscode.commands.executeCommand(commands.editPolicy, { entry: document.owner?.entry }),
    comparePrevious: () =>
      run(commands.compareBackup, async () => {
        const { owner } = document;
        const backup = owner && services.changes.previousOf(owner.entry, owner.backup);
        await (
          await import('./compareBackups')
        ).compareBackup(services, owner, backup && { ...owner, backup });
      }),
    restoreOnly: (text) => {
      const selector = parseSelector(text);
      return run(commands.restoreFile, () => document.restore(selector && { only: [selector] }));
    },
    rollBack: (text) => {
      const selector = parseSelector(text);
      return selector && run(commands.rollBack, () => document.restore(rollBackChoices(selector)));
    },
    restoreTable: (path) => run(commands.restoreTable, () => document.restore(partChoices(path))),
    saveTable: (path) => run(commands.saveTable, () => document.saveTable(path)),
    openDatabase: () =>
      run(commands.openDatabase, async () =>
        (await import('../databases/openDatabase')).openDatabase(
          services,
          document.owner,
          document.decryption,
        ),
      ),
    copyJson: () => document.runExclusive('copyJson'),
    json: (id) => openText(id, 'json'),
    compose: (id) => openText(id, 'compose'),
    compare: (id) =>
      run(commands.compareDefinition, async () =>
        (await import('./compareDefinition')).compareArchived(services, document, id),
      ),
    open: async (path) => (await loadObjects()).openObject(services, document, path),
    history: (path) =>
      vscode.commands.executeCommand(commands.showHistory, {
        entry: document.owner?.entry,
        path,
        decryption: document.decryption,
      }),
    objectActions: (path) => run(commands.openBackup, () => choose(path, false)),
    folderActions: (path) => run(commands.openBackup, () => choose(path, true)),
  };
  const loadRows = async (query: RowsQuery) => {
    const rows = await document.loadRows(query);
    const { restores } = document.owner?.entry.definition.capabilities.inside ?? {};
    const entries = rows.entries.map((row) =>
      restores?.(row.path) === true && parseSelector(row.path) !== undefined
        ? { ...row, canRestore: true as const }
        : row,
    );
    return { ...rows, entries };
  };
  const receive = async (request: FileRequest): Promise<void> => {
    try {
      // Otherwise the tab that an object opens in would replace the page, if that is a preview.
      if ('on' in request && panel.active)
        await vscode.commands.executeCommand('workbench.action.keepEditor');
      if (request.type !== 'rows') await handlers[request.type]('on' in request ? request.on : '');
      else post({ type: 'rows', id: request.id, rows: await loadRows(request.query) });
    } catch (error) {
      const info = toErrorInfo(error);
      const { code, message, next } = info;
      if (request.type === 'rows') {
        post({ type: 'rows', id: request.id, error: `${message} ${next}` });
        return;
      }
      if (isCancellation(error)) return;
      services.log.error(`${document.name}: ${code}: ${message}`);
      void services.ui.error(errorMessage(info));
    }
  };
  return vscode.Disposable.from(
    document.onMessage(post),
    webview.onDidReceiveMessage((request: FileRequest) => void receive(request)),
  );
}
