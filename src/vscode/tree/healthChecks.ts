import * as vscode from 'vscode';
import { healthIntervalSeconds } from '../settings';
import type { ClusterStore } from '../store/clusterStore';

/** Polls the clusters' health while a view of them is visible, so that an idle editor sends no requests. */
export class HealthChecks implements vscode.Disposable {
  readonly #visibleViews = new Set<object>();
  readonly #subscription = vscode.workspace.onDidChangeConfiguration(() => this.#schedule());
  #timer: NodeJS.Timeout | undefined;
  #lastCheckAt = Date.now();

  constructor(private readonly store: Pick<ClusterStore, 'enableHealthChecks' | 'refreshHealth'>) {}

  setVisible(view: object, isVisible: boolean): void {
    const wasActive = this.#visibleViews.size > 0;
    if (isVisible) this.#visibleViews.add(view);
    else this.#visibleViews.delete(view);
    if (wasActive !== this.#visibleViews.size > 0) this.#schedule();
  }

  dispose(): void {
    clearInterval(this.#timer);
    this.#subscription.dispose();
  }

  #schedule(): void {
    clearInterval(this.#timer);
    if (this.#visibleViews.size === 0) return;
    this.store.enableHealthChecks();
    const seconds = healthIntervalSeconds();
    if (seconds <= 0) return;
    if (Date.now() - this.#lastCheckAt > seconds * 1000) this.#check();
    this.#timer = setInterval(() => this.#check(), Math.max(5, seconds) * 1000);
  }

  #check(): void {
    this.#lastCheckAt = Date.now();
    void this.store.refreshHealth();
  }
}
