import type { StoredBackup } from '../../core/backups/backup';
import type { MissingObject } from '../../core/contents/missingObjects';
import { type ErrorInfo, toErrorInfo } from '../../core/errors';
import type { ClusterEntry } from './clusterStore';
import { Observable } from './observable';

/** What a cluster has lost since a backup. */
export interface Losses {
  objects: MissingObject[];
  /** One text for each part that is or may be missing too. */
  unlisted: string[];
  /** The backup has files or rows, which are not compared. */
  hasData: boolean;
}

export type FindLosses = (
  entry: ClusterEntry,
  backup: StoredBackup,
  signal: AbortSignal,
) => Promise<Losses>;

interface Search {
  backupId: string;
  stop: AbortController;
  losses?: Losses;
  error?: ErrorInfo;
}

/** Compares a cluster with a backup when its row is opened. Nothing repeats that, because it reads the whole cluster. */
export class MissingStore extends Observable<ClusterEntry> {
  /** By the cluster's key. */
  readonly #searches = new Map<string, Search>();

  constructor(private readonly findLosses: FindLosses) {
    super();
    this.subscriptions.push({ dispose: () => this.#searches.forEach(({ stop }) => stop.abort()) });
  }

  /** Has neither losses nor an error until the comparison has ended. */
  of({ key }: ClusterEntry, backup: StoredBackup): Pick<Search, 'losses' | 'error'> {
    const search = this.#searches.get(key);
    return search?.backupId === backup.id ? search : {};
  }

  /** Starts the comparison, unless it has started. */
  open(entry: ClusterEntry, backup: StoredBackup): void {
    const earlier = this.#searches.get(entry.key);
    if (earlier?.backupId === backup.id) return;
    earlier?.stop.abort();
    const search: Search = { backupId: backup.id, stop: new AbortController() };
    this.#searches.set(entry.key, search);
    void this.#run(entry, backup, search);
  }

  /** Drops the result. An open row then compares again, and a closed row when it is opened. */
  forget(entry: ClusterEntry): void {
    this.#searches.get(entry.key)?.stop.abort();
    if (this.#searches.delete(entry.key)) this.changed.fire(entry);
  }

  async #run(entry: ClusterEntry, backup: StoredBackup, search: Search): Promise<void> {
    const { signal } = search.stop;
    try {
      search.losses = await this.findLosses(entry, backup, signal);
    } catch (error) {
      search.error = toErrorInfo(error);
    }
    if (!signal.aborted) this.changed.fire(entry);
  }
}
