import type * as vscode from 'vscode';
import { toErrorInfo } from '../../core/errors';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import type { Machines } from '../machines/machines';
import { prunesOnPlatform } from './pruning';
import type { ClusterStore, ClusterEntry } from './clusterStore';
import { Observable } from './observable';

/**
 * The backups on platforms, in the form that policies use. They are loaded after each health check, only for clusters
 * whose policy applies to the platform.
 */
export class HostedPolicyBackups extends Observable<ClusterEntry> {
  readonly #cache = new WeakMap<ClusterEntry, readonly PolicyBackup[]>();

  constructor(
    private readonly services: {
      store: ClusterStore;
      machines: Machines;
      log: vscode.LogOutputChannel;
    },
  ) {
    super();
    this.subscriptions.push(services.store.onDidCheck((entry) => this.#load(entry)));
  }

  /** Returns undefined until the platform has responded. */
  of(entry: ClusterEntry): readonly PolicyBackup[] | undefined {
    return this.#cache.get(entry);
  }

  async #load(entry: ClusterEntry): Promise<void> {
    const { store, machines, log } = this.services;
    const { policy, name } = entry.config;
    if (policy === undefined || !prunesOnPlatform(entry)) return;
    if (entry.health.state !== 'known') return;
    try {
      const cluster = await store.resolve(entry, 'stored');
      const { mode } = policy;
      this.#cache.set(entry, await machines.of(entry).call('policyBackups', { cluster, mode }));
    } catch (error) {
      // Keep the last list. An unreachable platform is already shown as such.
      log.debug(`Backups of ${name} for its policy: ${toErrorInfo(error).message}`);
    }
    this.changed.fire(entry);
  }
}
