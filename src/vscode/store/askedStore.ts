import type { ResolvedCluster } from '../../app/resolvedCluster';
import { toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { ContentsGroup, HostedListing } from '../../core/model';
import type { SecretStore } from '../secretStorage';
import type { ClusterEntry, ClusterStore } from './clusterStore';
import { Observable } from './observable';

/** What is known of something a cluster is asked for. */
export interface Asked {
  asking: boolean;
  /** Why it could not be asked. */
  error?: ErrorInfo;
  /** When it answered last: milliseconds since 1970. */
  answered?: number;
}

interface Known<T> {
  /** What was said last is kept when it could not be asked again. */
  state: Asked & Partial<T>;
  /** Ids of the rows of the tree that show it and are open. */
  open: Set<string>;
  running?: Promise<void> | undefined;
}

/**
 * Something that clusters are asked for when a row of the tree that shows it is opened, and again whenever their
 * health is asked; never while none is open.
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

  /** A row is open: what it shows is kept up to date from now on. */
  open(entry: ClusterEntry, row: string): void {
    const known = this.#of(entry);
    known.open.add(row);
    if (!known.state.answered && !known.state.error) void this.refresh(entry);
  }

  close(entry: ClusterEntry, row: string): void {
    this.#of(entry).open.delete(row);
  }

  /** Asks the cluster. Never rejects; joins a question that is under way. */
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
    // Another address is another cluster, whatever its name.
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
