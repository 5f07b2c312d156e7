import * as vscode from 'vscode';

/** The base class of stores and views: a change event, and the subscriptions and timers that are disposed with it. */
export class Observable<Change = void> implements vscode.Disposable {
  protected readonly changed = new vscode.EventEmitter<Change>();
  readonly onDidChange = this.changed.event;
  protected readonly subscriptions: { dispose(): unknown }[] = [this.changed];
  /** For work that was postponed. */
  protected timer: NodeJS.Timeout | undefined;

  /** For ages and due times, which change without any event. */
  protected everyMinute(run: () => void): void {
    const timer = setInterval(run, 60_000).unref();
    this.subscriptions.push({ dispose: () => clearInterval(timer) });
  }

  dispose(): void {
    clearTimeout(this.timer);
    for (const subscription of this.subscriptions) subscription.dispose();
  }
}
