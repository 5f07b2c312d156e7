import * as vscode from 'vscode';
import type { Services } from '../services';
import { healthIntervalSeconds } from '../settings';

/** Polls the clusters' health while their view is visible, so that an idle editor sends no requests. */
export function startHealthChecks(
  services: Services,
  view: vscode.TreeView<unknown>,
): vscode.Disposable {
  let timer: NodeJS.Timeout | undefined;
  let lastCheckAt = Date.now();
  const check = () => {
    lastCheckAt = Date.now();
    void services.store.refreshHealth();
  };
  const schedule = () => {
    clearInterval(timer);
    if (view.visible) services.store.enableHealthChecks();
    const seconds = healthIntervalSeconds();
    if (!view.visible || seconds <= 0) return;
    if (Date.now() - lastCheckAt > seconds * 1000) check();
    timer = setInterval(check, Math.max(5, seconds) * 1000);
  };
  schedule();
  return vscode.Disposable.from(
    view.onDidChangeVisibility(schedule),
    vscode.workspace.onDidChangeConfiguration(schedule),
    new vscode.Disposable(() => clearInterval(timer)),
  );
}
