import * as vscode from 'vscode';
import type { Services } from '../services';

/** The URI scheme of activity logs. The query is the activity's ID, and the fragment its server. */
export const ACTIVITY_LOG_SCHEME = 'cluster-backup-log';

/** Serves the log of an activity as a read-only document. */
export function registerActivityLogs({ machines }: Services): vscode.Disposable {
  return vscode.workspace.registerTextDocumentContentProvider(ACTIVITY_LOG_SCHEME, {
    provideTextDocumentContent: ({ query, fragment }) =>
      machines.of({ server: fragment || undefined }).call('activityLog', { id: query }),
  });
}
