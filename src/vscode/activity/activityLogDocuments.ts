import * as vscode from 'vscode';
import type { ActivityStore } from '../../core/operations/activity';

/** The URI scheme of activity logs. The query is the activity's ID. */
export const ACTIVITY_LOG_SCHEME = 'cluster-backup-log';

/** Serves the log of an activity as a read-only document. */
export function registerActivityLogs(activityLog: ActivityStore): vscode.Disposable {
  return vscode.workspace.registerTextDocumentContentProvider(ACTIVITY_LOG_SCHEME, {
    provideTextDocumentContent: (uri) => activityLog.log(uri.query),
  });
}
