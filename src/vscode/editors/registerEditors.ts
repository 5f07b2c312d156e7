import { basename } from 'node:path';
import * as vscode from 'vscode';
import { backupAt } from '../ownerOf';
import { pageHtml, pageOptions } from '../panels/webviewPage';
import type { Services } from '../services';
import type { BackupDocument } from './backupDocument';

/** The part of package.json that declares the custom editors. */
interface Manifest {
  contributes: { customEditors: { viewType: string }[] };
}

/** Registers the same backup editor for every view type in package.json. */
export function registerEditors(services: Services): vscode.Disposable {
  const options = {
    supportsMultipleEditorsPerDocument: true,
    webviewOptions: { enableFindWidget: true },
  };
  const { contributes } = services.context.extension.packageJSON as Manifest;
  return vscode.Disposable.from(
    ...contributes.customEditors.map(({ viewType }) => {
      const editor = editorFor(services, viewType);
      return vscode.window.registerCustomEditorProvider(viewType, editor, options);
    }),
  );
}

function editorFor(
  services: Services,
  viewType: string,
): vscode.CustomReadonlyEditorProvider<BackupDocument> {
  const { extensionUri } = services.context;
  return {
    async openCustomDocument(uri) {
      const { BackupDocument } = await import('./backupDocument');
      const { editors, usualFormat } = await import('../../systems/formats');
      const assumed = editors.get(viewType) ?? usualFormat;
      const document = new BackupDocument(uri, services, assumed);
      // Not awaited: the page shows the progress and can cancel.
      void document.read();
      return document;
    },
    async resolveCustomEditor(document, panel) {
      if (await handOn(services, document.uri, panel)) return;
      const { webview } = panel;
      webview.options = pageOptions(extensionUri);
      const { connectPanel } = await import('./backupPanel');
      const connection = connectPanel(document, panel, services);
      panel.onDidDispose(() => void connection.dispose());
      webview.html = pageHtml(webview, extensionUri, 'backup', `Backup ${basename(document.file)}`);
    },
  };
}

/**
 * Sends unrelated text files to the text editor. A vault's backup that contains text is damaged, so it stays in the
 * backup editor.
 */
async function handOn(
  { store, ui }: Services,
  uri: vscode.Uri,
  panel: vscode.WebviewPanel,
): Promise<boolean> {
  if (!uri.path.endsWith('.snap') || backupAt(store, uri.fsPath) !== undefined) return false;
  const { isPlainText, openAsText } = await import('./plainText');
  if (!(await isPlainText(uri))) return false;
  void openAsText(uri, panel, ui);
  return true;
}
