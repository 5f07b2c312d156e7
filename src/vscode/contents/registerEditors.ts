import { posix } from 'node:path';
import * as vscode from 'vscode';
import type { HostedDocument } from './hostedPanel';
import type { Services } from '../services';
import type { BackupDocument } from './backupDocument';
import { pageTargetOf } from '../documents/pageUri';
import { watchSnapshotTabs } from './snapshotTabs';

/** The part of package.json that declares the custom editors. */
interface PackageManifest {
  contributes: { customEditors: { viewType: string }[] };
}

/** Registers the same backup editor for every view type in package.json. */
export function registerEditors(services: Services): vscode.Disposable {
  const options = {
    supportsMultipleEditorsPerDocument: true,
    webviewOptions: { enableFindWidget: true },
  };
  const { contributes } = services.context.extension.packageJSON as PackageManifest;
  return vscode.Disposable.from(
    ...contributes.customEditors.map(({ viewType }) => {
      const editor = createEditorProvider(services, viewType);
      return vscode.window.registerCustomEditorProvider(viewType, editor, options);
    }),
    watchSnapshotTabs(services),
  );
}

function createEditorProvider(
  services: Services,
  viewType: string,
): vscode.CustomReadonlyEditorProvider<BackupDocument | HostedDocument> {
  const { extensionUri } = services.context;
  return {
    async openCustomDocument(uri) {
      const target = pageTargetOf(uri);
      if (target?.isHosted)
        return (await import('./hostedPanel')).openHostedDocument(services, uri, target);
      if (target?.server === undefined) services.machines.local.startEarly('queries');
      const { BackupDocument } = await import('./backupDocument');
      const document = new BackupDocument(uri, services, viewType);
      // Not awaited: the page shows the progress and can cancel.
      void document.start();
      return document;
    },
    async resolveCustomEditor(document, panel) {
      const { pageHtml, pageOptions, tabIcon } = await import('../ui/webviewPage');
      const { webview } = panel;
      webview.options = pageOptions(extensionUri);
      panel.iconPath = tabIcon(extensionUri, 'backup');
      if ('backup' in document) {
        (await import('./hostedPanel')).showHostedBackup(services, document, panel);
        return;
      }
      const { connectPanel } = await import('./backupPanel');
      const connection = connectPanel(document, panel, services);
      panel.onDidDispose(() => void connection.dispose());
      const title = `Backup ${posix.basename(document.uri.path)}`;
      webview.html = pageHtml(webview, extensionUri, 'backup', title);
    },
  };
}
