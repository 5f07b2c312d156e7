import * as vscode from 'vscode';
import { defined } from '../../core/util/defined';
import { editorText } from '../../text/escape';

/** The cancellation signal and the progress reporter of a notification. */
export interface ProgressHandle {
  /** Aborted when the user cancels. */
  signal: AbortSignal;
  /** @param increment percent since the last report */
  report: (message: string, increment?: number) => void;
}

/**
 * Shows a notification with a Cancel button until `run` ends.
 *
 * @param abort lets the caller cancel too
 */
export async function withProgress<T>(
  title: string,
  run: (shown: ProgressHandle) => Promise<T>,
  abort = new AbortController(),
): Promise<T> {
  const options = {
    location: vscode.ProgressLocation.Notification,
    title: editorText(title),
    cancellable: true,
  };
  return await vscode.window.withProgress(options, (notification, token) => {
    token.onCancellationRequested(() => abort.abort());
    return run({
      signal: abort.signal,
      report: (message, increment) =>
        notification.report({ message: editorText(message), ...defined({ increment }) }),
    });
  });
}

/** Shows a text in the status bar until `run` ends. */
export async function withStatusBarProgress<T>(title: string, run: () => Promise<T>): Promise<T> {
  const location = vscode.ProgressLocation.Window;
  return await vscode.window.withProgress({ location, title: editorText(title) }, run);
}

/**
 * Shows a message in the status bar for a few seconds.
 *
 * @param icon the name of a VS Code icon
 */
export function flashStatusMessage(icon: string, text: string, seconds = 4): void {
  vscode.window.setStatusBarMessage(`$(${icon}) ${editorText(text)}`, seconds * 1000);
}

/** Shows a spinner in the status bar during a short wait. */
export async function showBusy(title: string, waiting: Promise<unknown>): Promise<void> {
  await vscode.window.withProgress(
    { location: vscode.ProgressLocation.Window, title },
    () => waiting,
  );
}
