import type * as vscode from 'vscode';
import type { StoredBackup } from '../../core/backups/backup';
import type { Differences } from '../../core/model/model';
import { toErrorInfo, hasCode } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { Machines } from '../machines/machines';
import type { ClusterEntry } from './clusterStore';
import { MachineQueues } from './machineQueues';
import { Observable } from './observable';
import { isUsable } from '../../core/backups/policyBackup';

/** A backup that is not in the index is read only if it is one of the newest, and small. */
const MAX_READ_BACKUPS = 11;
const MAX_READ_BYTES = 32_000_000;

/**
 * The differences between each backup and the one before it, for the tree and the overview. They are counted in a
 * separate process when the backups are shown, one cluster at a time, and cached because backups never change.
 */
export class ChangesStore extends Observable<ClusterEntry> {
  /** By `pairKey`. Undefined for a pair that is being compared or can't be, so that it is not tried again. */
  readonly #changes = new Map<string, Differences | undefined>();
  readonly #previous = new WeakMap<readonly StoredBackup[], ReadonlyMap<string, string>>();
  readonly #requests = new Set<{ key: string; stop: AbortController; done: Promise<void> }>();
  readonly #queues = new MachineQueues();

  /** @param decryptionOf returns a cluster's decryption secrets without prompting */
  constructor(
    private readonly machines: Machines,
    private readonly log: Pick<vscode.LogOutputChannel, 'debug'>,
    private readonly decryptionOf: (entry: ClusterEntry) => Promise<DecryptionSecrets>,
  ) {
    super();
    this.subscriptions.push({ dispose: () => this.cancelExcept([]) });
  }

  /** Returns undefined if the backup has not been compared. */
  of(entry: ClusterEntry, { id }: { id: string }): Differences | undefined {
    const before = this.#previousIds(entry).get(id);
    return before === undefined
      ? undefined
      : this.#changes.get(pairKey(entry, { before, after: id }));
  }

  /** Returns the backup that `of` compares with. */
  previousOf(entry: ClusterEntry, { id }: { id: string }): StoredBackup | undefined {
    const before = this.#previousIds(entry).get(id);
    return entry.backups.find((backup) => backup.id === before);
  }

  /** Starts the missing comparisons when a cluster's backups are shown. */
  open(entry: ClusterEntry): void {
    if (entry.silence !== undefined || entry.definition.capabilities.inside?.alwaysDiffers) return;
    // Its result redraws the backups, which opens them again.
    if ([...this.#requests].some(({ key }) => key === entry.key)) return;
    const pairs = [...this.#previousIds(entry)]
      .map(([after, before]) => ({ before, after }))
      .filter((pair) => !this.#changes.has(pairKey(entry, pair)));
    if (pairs.length === 0) return;
    for (const pair of pairs) this.#changes.set(pairKey(entry, pair), undefined);
    const stop = new AbortController();
    const done = this.#queues.add(entry, async () => {
      const hasResult = await this.#compare(entry, pairs, stop.signal);
      this.#requests.delete(request);
      if (hasResult) this.changed.fire(entry);
    });
    const request = { key: entry.key, stop, done };
    this.#requests.add(request);
  }

  /** Cancels the comparisons of all other clusters, and resolves when they have stopped. */
  async cancelExcept(entries: readonly ClusterEntry[]): Promise<void> {
    const others = [...this.#requests].filter(({ key }) => !entries.some((one) => one.key === key));
    for (const { stop } of others) stop.abort();
    await Promise.all(others.map(({ done }) => done));
  }

  async #compare(
    entry: ClusterEntry,
    pairs: readonly Pair[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { backupFolder, name: cluster } = entry.config;
    const read = entry.backups
      .slice(0, MAX_READ_BACKUPS)
      .flatMap(({ id, bytes }) => (bytes <= MAX_READ_BYTES ? id : []))
      .filter((id) => pairs.some(({ before, after }) => before === id || after === id));
    try {
      signal.throwIfAborted();
      const request = {
        backupFolder,
        cluster,
        pairs,
        read,
        decryption: await this.decryptionOf(entry),
      };
      const changes = await this.machines
        .of(entry)
        .call('contentsChanges', request, { own: true, signal });
      pairs.forEach((pair, at) => this.#changes.set(pairKey(entry, pair), changes[at]));
      return true;
    } catch (error) {
      if (signal.aborted || hasCode(error, /^server\.lost$/))
        for (const pair of pairs) this.#changes.delete(pairKey(entry, pair));
      this.log.debug(`${cluster}: backups not compared: ${toErrorInfo(error).message}`);
      return false;
    }
  }

  #previousIds({ backups, definition }: ClusterEntry): ReadonlyMap<string, string> {
    if (definition.capabilities.inside === undefined) return new Map();
    const ids = this.#previous.get(backups) ?? previousIds(backups);
    this.#previous.set(backups, ids);
    return ids;
  }
}

/** The IDs of two backups. */
interface Pair {
  before: string;
  after: string;
}

const pairKey = ({ server = '' }: OnMachine, { before, after }: Pair) =>
  `${server} ${before}-${after}`;

/**
 * Maps each backup in the backup folder to the last one before it that covers its paths. A count for a backup that
 * lacks some objects of its parts would look like that of the whole cluster.
 *
 * @param backups newest first
 */
function previousIds(backups: readonly StoredBackup[]): Map<string, string> {
  const comparable = backups
    .filter((one) => isUsable(one) && !one.copyOnly && !one.undated)
    .filter(({ singleObjects, incomplete }) => !singleObjects && incomplete === undefined);
  const ids = new Map<string, string>();
  const older: StoredBackup[] = [];
  for (const after of comparable.reverse()) {
    const before = older.findLast(
      ({ parts }) => parts === undefined || after.parts?.every((one) => parts.includes(one)),
    );
    if (before !== undefined) ids.set(after.id, before.id);
    older.push(after);
  }
  return ids;
}
