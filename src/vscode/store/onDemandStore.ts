import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { type ErrorInfo, toErrorInfo } from '../../core/errors';
import type { ContentsGroup, HostedListing } from '../../core/model/model';
import type { ClusterEntry, ClusterStore } from './clusterStore';
import { Observable } from './observable';

/** The state of a request to a cluster. */
export interface LoadState {
  asking: boolean;
  /** Why the last request failed. */
  error?: ErrorInfo;
  /** The time of the last response, in milliseconds since 1970. */
  answered?: number;
}

interface CacheEntry<T> {
  /** The last response is kept if a later request fails. */
  state: LoadState & Partial<T>;
  /** The IDs of the expanded tree rows that show this data. */
  open: Set<string>;
  running?: Promise<void> | undefined;
}

/**
 * Caches data that is loaded from a cluster when a tree row is expanded, and again after each health check. Nothing is
 * loaded while no such row is expanded. A `part` is the ID of data that is loaded separately.
 */
export class OnDemandStore<T extends object> extends Observable<ClusterEntry> {
  readonly #cache = new Map<string, Map<string | undefined, CacheEntry<T>>>();

  constructor(
    private readonly store: Pick<ClusterStore, 'resolve' | 'onDidCheck'>,

    private readonly load: (on: OnMachine, cluster: ResolvedCluster, part?: string) => Promise<T>,
  ) {
    super();
    this.subscriptions.push(
      store.onDidCheck((entry) =>
        Promise.all(
          [...this.#partsOf(entry)]
            .filter(([, { open }]) => open.size > 0)
            .map(([part]) => this.refresh(entry, part)),
        ),
      ),
    );
  }

  of(entry: ClusterEntry, part?: string): LoadState & Partial<T> {
    return this.#cacheEntryFor(entry, part).state;
  }

  /** Registers an expanded row, whose data is then kept up to date. */
  open(entry: ClusterEntry, row: string, part?: string): void {
    const cached = this.#cacheEntryFor(entry, part);
    cached.open.add(row);
    if (!cached.state.answered && !cached.state.error) void this.refresh(entry, part);
  }

  /** Also closes the rows below it, whose IDs start with `ROW>`. */
  close(entry: ClusterEntry, row: string): void {
    for (const { open } of this.#partsOf(entry).values()) {
      for (const one of open) if (one === row || one.startsWith(`${row}>`)) open.delete(one);
    }
  }

  /** Loads the data, or joins a request that is already running. Never rejects. */
  refresh(entry: ClusterEntry, part?: string): Promise<void> {
    const cached = this.#cacheEntryFor(entry, part);
    cached.running ??= this.#load(entry, cached, part).finally(() => (cached.running = undefined));
    return cached.running;
  }

  /** Like `refresh`, after a change that a running request may have missed. */
  async reload(entry: ClusterEntry): Promise<void> {
    await this.#cacheEntryFor(entry).running;
    await this.refresh(entry);
  }

  async #load(entry: ClusterEntry, cached: CacheEntry<T>, part?: string): Promise<void> {
    const { state } = cached;
    state.asking = true;
    try {
      const cluster = await this.store.resolve(entry, 'stored');
      Object.assign(state, await this.load(entry, cluster, part));
      state.answered = Date.now();
      delete state.error;
    } catch (error) {
      state.error = toErrorInfo(error);
    }
    state.asking = false;
    this.changed.fire(entry);
  }

  #partsOf({ key, config }: ClusterEntry) {
    // A cluster with the same name and another address is a different cluster.
    const id = `${key}#${JSON.stringify(config.connection)}`;
    const parts = this.#cache.get(id) ?? new Map<string | undefined, CacheEntry<T>>();
    this.#cache.set(id, parts);
    return parts;
  }

  #cacheEntryFor(entry: ClusterEntry, part?: string): CacheEntry<T> {
    const parts = this.#partsOf(entry);
    let cached = parts.get(part);
    if (cached === undefined) {
      cached = { state: { asking: false } as LoadState & Partial<T>, open: new Set() };
      parts.set(part, cached);
    }
    return cached;
  }
}

/** The objects of clusters. */
export type ContentsStore = OnDemandStore<{ groups: ContentsGroup[] }>;

/** The backups on platforms. */
export type HostedStore = OnDemandStore<HostedListing>;
export type HostedListingState = LoadState & Partial<HostedListing>;
