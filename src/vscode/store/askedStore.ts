import type { ResolvedCluster } from '../../app/resolvedCluster';
import { toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { ContentsGroup, HostedListing } from '../../core/model';
import type { SecretStore } from '../secretStorage';
import type { ClusterEntry, ClusterStore } from './clusterStore';
import { Observable } from './observable';

/** The state of a request to a cluster. */
export interface Asked {
  asking: boolean;
  /** Why the last request failed. */
  error?: ErrorInfo;
  /** The time of the last response, in milliseconds since 1970. */
  answered?: number;
}

interface Known<T> {
  /** The last response is kept if a later request fails. */
  state: Asked & Partial<T>;
  /** The IDs of the expanded tree rows that show this data. */
  open: Set<string>;
  running?: Promise<void> | undefined;
}

/**
 * Caches data that is loaded from a cluster when a tree row is expanded, and again after each health check. Nothing is
 * loaded while no such row is expanded.
 */
export class AskedStore<T extends object> extends Observable<ClusterEntry> {
  readonly #known = new Map<string, Known<T>>();

  constructor(
    private readonly store: Pick<ClusterStore, 'resolve' | 'onDidCheck'>,
    private readonly secrets: Pick<SecretStore, 'stored'>,
    private readonly ask: (cluster: ResolvedCluster) => Promise<T>,
  ) {
    super();
    this.subscriptions.push(
      store.onDidCheck((entry) => this.#of(entry).open.size > 0 && this.refresh(entry)),
    );
  }

  of(entry: ClusterEntry): Asked & Partial<T> {
    return this.#of(entry).state;
  }

  /** Registers an expanded row, whose data is then kept up to date. */
  open(entry: ClusterEntry, row: string): void {
    const known = this.#of(entry);
    known.open.add(row);
    if (!known.state.answered && !known.state.error) void this.refresh(entry);
  }

  close(entry: ClusterEntry, row: string): void {
    this.#of(entry).open.delete(row);
  }

  /** Loads the data, or joins a request that is already running. Never rejects. */
  refresh(entry: ClusterEntry): Promise<void> {
    const known = this.#of(entry);
    known.running ??= this.#ask(entry, known).finally(() => (known.running = undefined));
    return known.running;
  }

  async #ask(entry: ClusterEntry, known: Known<T>): Promise<void> {
    const { state } = known;
    state.asking = true;
    try {
      const cluster = await this.store.resolve(entry, this.secrets.stored);
      Object.assign(state, await this.ask(cluster));
      state.answered = Date.now();
      delete state.error;
    } catch (error) {
      state.error = toErrorInfo(error);
    }
    state.asking = false;
    this.changed.fire(entry);
  }

  #of({ key, config }: ClusterEntry): Known<T> {
    // A cluster with the same name and another address is a different cluster.
    const id = `${key}#${JSON.stringify(config.connection)}`;
    let known = this.#known.get(id);
    if (known === undefined) {
      known = { state: { asking: false } as Asked & Partial<T>, open: new Set() };
      this.#known.set(id, known);
    }
    return known;
  }
}

/** The objects of clusters. */
export type ContentsStore = AskedStore<{ groups: ContentsGroup[] }>;

/** The backups on platforms. */
export type HostedStore = AskedStore<HostedListing>;
export type Hosted = Asked & Partial<HostedListing>;
