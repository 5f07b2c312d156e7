import * as vscode from 'vscode';
import type { Sheet } from '../../../core/model/sheet';
import { commands } from '../../../ids';
import { openPage, type SheetRequest } from '../webviewPage';
import { DETAILS } from './message';

const EXTENSION_ID = 'cluster-backup.cluster-backup';

/** There is one such page at a time. */
let current: vscode.WebviewPanel | undefined;

/** Shows the details of a notification. Returns the selected button, or undefined when the page is closed. */
export function showDetailsPage(sheet: Sheet): Promise<string | undefined> {
  const extension = vscode.extensions.getExtension(EXTENSION_ID);
  if (extension === undefined) throw new Error(`${EXTENSION_ID} is not installed.`);
  current?.dispose();
  const panel = openPage(extension.extensionUri, 'sheet', 'clusterBackup.details', DETAILS);
  current = panel;
  return new Promise((resolve) => {
    panel.onDidDispose(() => resolve(undefined));
    panel.webview.onDidReceiveMessage(({ type, on }: SheetRequest) => {
      if (type === 'ready') void panel.webview.postMessage({ type: 'sheet', shown: sheet });
      if (type === 'copy' && on !== undefined) void vscode.env.clipboard.writeText(on);
      if (type === 'log') void vscode.commands.executeCommand(commands.showLog);
      if (type !== 'button') return;
      resolve(on);
      panel.dispose();
    });
  });
}
