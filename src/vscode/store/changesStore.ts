import type * as vscode from 'vscode';
import type { OperationsClient } from '../../app/workers/operationsClient';
import type { Differences, Backup } from '../../core/model';
import { toErrorInfo } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import type { ClusterEntry } from './clusterStore';
import { Observable } from './observable';

/** Backups of a cluster that are compared: the newest, as long as they are read in a moment. */
const NEWEST = 10;
const MOST_BYTES = 32_000_000;
/** Comparisons that are remembered. */
const KEPT = 1_000;
const KEY = 'changes';

type Pair = readonly [after: Backup, before: Backup];

/**
 * How each backup differs from the one before it, for the tree. Worked out in a process of its own once somebody looks at
 * the backups, and remembered: neither of the two will change.
 */
export class ChangesStore extends Observable<ClusterEntry> {
  readonly #running = new Map<string, { stop: AbortController; done: Promise<void> }>();
  /** What could not be compared is not tried again in this window. */
  readonly #tried = new Set<string>();

  /** @param decryptionOf what opens a cluster's backups; nobody is asked */
  constructor(
    private readonly client: Pick<OperationsClient, 'call'>,
    private readonly memory: vscode.Memento,
    private readonly log: Pick<vscode.LogOutputChannel, 'debug'>,
    private readonly decryptionOf: (entry: ClusterEntry) => Promise<DecryptionSecrets>,
  ) {
    super();
    this.subscriptions.push({ dispose: () => this.keep([]) });
  }

  /** Undefined where that is not known, or not yet. */
  of(entry: ClusterEntry, { manifest: { id } }: Backup): Differences | undefined {
    const pair = pairsOf(entry).find(([after]) => after.manifest.id === id);
    return pair && this.#known[nameOf(pair)];
  }

  /** Somebody looks at a cluster's backups. */
  open(entry: ClusterEntry): void {
    const pairs = pairsOf(entry);
    const isNew = (pair: Pair) =>
      this.#known[nameOf(pair)] === undefined && !this.#tried.has(nameOf(pair));
    const [first, last] = [pairs.findIndex(isNew), pairs.findLastIndex(isNew)];
    if (first < 0 || this.#running.has(entry.key)) return;
    const stop = new AbortController();
    const done = this.#compare(entry, pairs.slice(first, last + 1), stop.signal).finally(() =>
      this.#running.delete(entry.key),
    );
    this.#running.set(entry.key, { stop, done });
  }

  /** These clusters are left: what is compared of others is for nobody. Resolves when that has ended. */
  async keep(entries: readonly ClusterEntry[]): Promise<void> {
    const others = [...this.#running].filter(
      ([key]) => !entries.some((entry) => entry.key === key),
    );
    for (const [, { stop }] of others) stop.abort();
    await Promise.all(others.map(([, { done }]) => done));
  }

  async #compare(entry: ClusterEntry, pairs: readonly Pair[], signal: AbortSignal): Promise<void> {
    for (const pair of pairs) this.#tried.add(nameOf(pair));
    try {
      const backups = [...pairs.map(([after]) => after), ...pairs.slice(-1).map(([, b]) => b)];
      const changes = await this.client.call(
        'contentsChanges',
        {
          vault: entry.config.vault,
          ids: backups.map(({ manifest }) => manifest.id),
          decryption: await this.decryptionOf(entry),
        },
        { own: true, signal },
      );
      const found = pairs.flatMap((pair, at) => {
        const change = changes[at];
        return change === undefined ? [] : [[nameOf(pair), change] as const];
      });
      const all = [...Object.entries(this.#known), ...found].slice(-KEPT);
      await this.memory.update(KEY, Object.fromEntries(all));
      this.changed.fire(entry);
    } catch (error) {
      this.log.debug(`${entry.config.name}: backups not compared: ${toErrorInfo(error).message}`);
    }
  }

  get #known(): Readonly<Record<string, Differences>> {
    return this.memory.get(KEY, {});
  }
}

/** Each of the newest backups with the one before it, where both hold all of the cluster. */
function pairsOf({ backups, definition }: ClusterEntry): Pair[] {
  if (definition.capabilities.inside === undefined) return [];
  const comparable = backups
    .slice(0, NEWEST + 1)
    .filter(
      ({ state, manifest }) =>
        state === 'present' &&
        manifest.bytes <= MOST_BYTES &&
        manifest.scope === undefined &&
        manifest.incomplete === undefined,
    );
  return comparable.slice(1).map((before, at) => [comparable[at] as Backup, before]);
}

function nameOf([after, before]: Pair): string {
  return `${before.manifest.id}-${after.manifest.id}`;
}
