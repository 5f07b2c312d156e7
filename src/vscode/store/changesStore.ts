import type * as vscode from 'vscode';
import { isUsable } from '../../core/retention/guards';
import type { StoredBackup } from '../../core/backups/backup';
import type { OperationsClient } from '../../app/workers/operationsClient';
import type { Differences } from '../../core/model';
import { toErrorInfo } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import type { ClusterEntry } from './clusterStore';
import { Observable } from './observable';

/** Only the newest backups are compared. One that is not in the index is read only if it is small. */
const MAX_COMPARED_BACKUPS = 10;
const MAX_BACKUP_BYTES = 32_000_000;
const MAX_CACHED = 1_000;
const STORAGE_KEY = 'changes';

type Pair = readonly [after: StoredBackup, before: StoredBackup];

/**
 * The differences between each backup and the one before it, for the tree. They are computed in a separate process when
 * the backups are shown, and cached because backups never change.
 */
export class ChangesStore extends Observable<ClusterEntry> {
  readonly #running = new Map<string, { stop: AbortController; done: Promise<void> }>();
  /** Failed comparisons are not retried in this window. */
  readonly #tried = new Set<string>();

  /** @param decryptionOf returns a cluster's decryption secrets without prompting */
  constructor(
    private readonly client: Pick<OperationsClient, 'call'>,
    private readonly memory: vscode.Memento,
    private readonly log: Pick<vscode.LogOutputChannel, 'debug'>,
    private readonly decryptionOf: (entry: ClusterEntry) => Promise<DecryptionSecrets>,
  ) {
    super();
    this.subscriptions.push({ dispose: () => this.cancelExcept([]) });
  }

  /** Returns undefined if the backup has not been compared. */
  of(entry: ClusterEntry, { id }: StoredBackup): Differences | undefined {
    const pair = comparablePairs(entry).find(([after]) => after.id === id);
    return pair && this.#cache[pairKey(pair)];
  }

  /** Starts the missing comparisons when a cluster's backups are shown. */
  open(entry: ClusterEntry): void {
    const pairs = comparablePairs(entry).filter(
      (pair) => this.#cache[pairKey(pair)] === undefined && !this.#tried.has(pairKey(pair)),
    );
    if (pairs.length === 0 || this.#running.has(entry.key)) return;
    const stop = new AbortController();
    const done = this.#compare(entry, pairs, stop.signal).finally(() =>
      this.#running.delete(entry.key),
    );
    this.#running.set(entry.key, { stop, done });
  }

  /** Cancels the comparisons of all other clusters, and resolves when they have stopped. */
  async cancelExcept(entries: readonly ClusterEntry[]): Promise<void> {
    const others = [...this.#running].filter(
      ([key]) => !entries.some((entry) => entry.key === key),
    );
    for (const [, { stop }] of others) stop.abort();
    await Promise.all(others.map(([, { done }]) => done));
  }

  async #compare(entry: ClusterEntry, pairs: readonly Pair[], signal: AbortSignal): Promise<void> {
    for (const pair of pairs) this.#tried.add(pairKey(pair));
    try {
      const changes = await this.client.call(
        'contentsChanges',
        {
          backupFolder: entry.config.backupFolder,
          cluster: entry.config.name,
          maxBytes: MAX_BACKUP_BYTES,
          pairs: pairs.map(([after, before]) => ({ before: before.id, after: after.id })),
          decryption: await this.decryptionOf(entry),
        },
        { own: true, signal },
      );
      const found = pairs.flatMap((pair, at) => {
        const change = changes[at];
        return change === undefined ? [] : [[pairKey(pair), change] as const];
      });
      const all = [...Object.entries(this.#cache), ...found].slice(-MAX_CACHED);
      await this.memory.update(STORAGE_KEY, Object.fromEntries(all));
      this.changed.fire(entry);
    } catch (error) {
      this.log.debug(`${entry.config.name}: backups not compared: ${toErrorInfo(error).message}`);
    }
  }

  get #cache(): Readonly<Record<string, Differences>> {
    return this.memory.get(STORAGE_KEY, {});
  }
}

/**
 * Pairs each of the newest backups in the backup folder with the last one before it that covers its paths. A count for
 * a backup that lacks some objects of its parts would look like that of the whole cluster.
 */
function comparablePairs({ backups, definition }: ClusterEntry): Pair[] {
  if (definition.capabilities.inside === undefined) return [];
  const comparable = backups
    .slice(0, MAX_COMPARED_BACKUPS + 1)
    .filter((one) => isUsable(one) && !one.copyOnly && !one.undated)
    .filter(({ singleObjects, incomplete }) => !singleObjects && incomplete === undefined);
  return comparable.flatMap((after, at): Pair[] => {
    const before = comparable
      .slice(at + 1)
      .find(({ parts }) => parts === undefined || after.parts?.every((one) => parts.includes(one)));
    return before === undefined ? [] : [[after, before]];
  });
}

function pairKey([after, before]: Pair): string {
  return `${before.id}-${after.id}`;
}
