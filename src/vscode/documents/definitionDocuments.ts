import * as vscode from 'vscode';
import type { Services } from '../services';

/** The URI scheme of read-only documents with definitions from a backup or a live cluster. */
export const DEFINITION_SCHEME = 'cluster-backup';

const changed = new vscode.EventEmitter<vscode.Uri>();

/** Makes VS Code reload the document if it is open. */
export function notifyDocumentChanged(uri: vscode.Uri): void {
  changed.fire(uri);
}

/** Serves definitions as documents. The code that reads them is loaded on first use. */
export function registerDefinitionDocuments(services: Services): vscode.Disposable {
  const loadProvider = () => import('./definitionContent');
  return vscode.Disposable.from(
    vscode.workspace.registerTextDocumentContentProvider(DEFINITION_SCHEME, {
      onDidChange: changed.event,
      provideTextDocumentContent: async (uri) => {
        (await import('./comparisonTabs')).watchTabs(services);
        return (await loadProvider()).provideDefinitionText(services, uri);
      },
    }),
    vscode.workspace.onDidCloseTextDocument(({ uri }) => {
      if (uri.scheme === DEFINITION_SCHEME)
        void loadProvider().then(({ forgetText }) => forgetText(uri));
    }),
  );
}
