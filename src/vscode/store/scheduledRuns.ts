import { dirname } from 'node:path';
import { samePath } from '../../core/util/paths';
import { writesFromBackup } from '../../core/operations/activity';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { ClusterStore } from './clusterStore';
import { Observable } from './observable';

/** The backups and restores of each cluster, whichever window or agent runs them. Fires when one starts or ends. */
export class ScheduledRuns extends Observable {
  /** The keys of the clusters whose state was not read since a restore was seen running. */
  readonly #restored = new Set<string>();
  #states = '';

  constructor(private readonly store: ClusterStore) {
    super();
    this.subscriptions.push(
      store.onDidChangeActivities(() => this.#update()),
      store.onDidChange((entry) => entry ?? this.#update()),
    );
  }

  /** Returns a cluster's last finished run that was not cancelled. */
  lastFinished(entry: ClusterEntry) {
    return this.of(entry).find(({ state }) => state !== 'running' && state !== 'cancelled');
  }

  lastSuccessful(entry: ClusterEntry) {
    return this.of(entry).find(({ state }) => state === 'done');
  }

  isRunning(entry: ClusterEntry): boolean {
    return this.of(entry).some(({ state }) => state === 'running');
  }

  /** Also by hand. */
  isBackingUp(entry: ClusterEntry): boolean {
    return this.store
      .activitiesOf(entry)
      .some(({ kind, state }) => kind === 'backup' && state === 'running');
  }

  /** Stays true until the cluster was read again, because its records from during a restore look like an interrupted one. */
  isRestoring({ key }: ClusterEntry): boolean {
    return this.#restored.has(key);
  }

  /** Returns the scheduled backups, newest first. */
  of(entry: ClusterEntry) {
    return this.store
      .activitiesOf(entry)
      .filter(({ kind, scheduled }) => kind === 'backup' && scheduled);
  }

  #update(): void {
    const { entries } = this.store;
    const states = entries
      .flatMap((entry) => this.store.activitiesOf(entry))
      .map(({ id, state }) => id + state)
      .join();
    if (states === this.#states) return;
    this.#states = states;
    for (const entry of entries) {
      if (this.#hasRunningRestore(entry)) this.#restored.add(entry.key);
      else if (this.isRestoring(entry)) void this.#readAfterRestore(entry);
    }
    this.changed.fire();
  }

  #hasRunningRestore(entry: ClusterEntry): boolean {
    const folder = dirname(entry.config.file);
    // Another configuration may have a cluster of that name, whose restore must hide no problem of this one.
    return this.store
      .activitiesOf(entry)
      .filter(writesFromBackup)
      .some(({ state, from = folder }) => state === 'running' && samePath(from, folder));
  }

  async #readAfterRestore(entry: ClusterEntry): Promise<void> {
    await Promise.all([this.store.refreshBackups(entry), this.store.refreshHealth(entry)]);
    if (!this.#hasRunningRestore(entry) && this.#restored.delete(entry.key)) this.changed.fire();
  }
}
