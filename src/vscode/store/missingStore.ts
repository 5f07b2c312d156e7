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

/** Has neither losses nor an error until the first comparison has ended. */
export interface MissingState {
  /** `at`: when the comparison began, in milliseconds since 1970. */
  losses?: Losses & { at: number };
  error?: ErrorInfo;
  isComparing?: boolean;
}

interface Search {
  backupId: string;
  stop: AbortController;
  state: MissingState;
  isOutdated?: boolean;
}

/**
 * Compares a cluster with a backup when its row is opened, and when the user returns to the open row. No timer repeats
 * that, because it reads the whole cluster.
 */
export class MissingStore extends Observable<ClusterEntry> {
  /** By the cluster's key. */
  readonly #searches = new Map<string, Search>();

  constructor(private readonly findLosses: FindLosses) {
    super();
    this.subscriptions.push({ dispose: () => this.#searches.forEach(({ stop }) => stop.abort()) });
  }

  of({ key }: ClusterEntry, backup: StoredBackup): MissingState {
    const search = this.#searches.get(key);
    return search?.backupId === backup.id ? search.state : {};
  }

  /** Starts the comparison, unless it has started. An outdated result stays in sight meanwhile. */
  open(entry: ClusterEntry, backup: StoredBackup): void {
    const earlier = this.#searches.get(entry.key);
    if (earlier?.backupId === backup.id && !earlier.isOutdated) return;
    earlier?.stop.abort();
    const state = { ...this.of(entry, backup), isComparing: true };
    const search: Search = { backupId: backup.id, stop: new AbortController(), state };
    this.#searches.set(entry.key, search);
    void this.#run(entry, backup, search);
  }

  /** The open rows compare again when they are drawn, which VS Code postpones while their view is hidden. */
  markOutdated(entries: readonly ClusterEntry[]): void {
    for (const entry of entries) {
      const search = this.#searches.get(entry.key);
      if (search === undefined || search.state.isComparing) continue;
      search.isOutdated = true;
      this.changed.fire(entry);
    }
  }

  /** Drops the result. An open row then compares again, and a closed row when it is opened. */
  forget(entry: ClusterEntry): void {
    this.#searches.get(entry.key)?.stop.abort();
    if (this.#searches.delete(entry.key)) this.changed.fire(entry);
  }

  async #run(entry: ClusterEntry, backup: StoredBackup, search: Search): Promise<void> {
    const { signal } = search.stop;
    const at = Date.now();
    try {
      search.state = { losses: { ...(await this.findLosses(entry, backup, signal)), at } };
    } catch (error) {
      search.state = { error: toErrorInfo(error) };
    }
    if (!signal.aborted) this.changed.fire(entry);
  }
}
