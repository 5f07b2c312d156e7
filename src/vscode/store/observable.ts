import * as vscode from 'vscode';

/** The base of stores and views: an event, and the subscriptions and timers that end with it. */
export class Observable<Change = void> implements vscode.Disposable {
  protected readonly changed = new vscode.EventEmitter<Change>();
  readonly onDidChange = this.changed.event;
  protected readonly subscriptions: { dispose(): unknown }[] = [this.changed];
  /** For work that was postponed. */
  protected timer: NodeJS.Timeout | undefined;

  /** Ages and due times change although nothing else does. */
  protected everyMinute(run: () => void): void {
    const timer = setInterval(run, 60_000).unref();
    this.subscriptions.push({ dispose: () => clearInterval(timer) });
  }

  dispose(): void {
    clearTimeout(this.timer);
    for (const subscription of this.subscriptions) subscription.dispose();
  }
}
