import { type ClusterEntry, entryTitle } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { IndexLocation, UnreadBackup } from '../../runtime/indexing/clusterIndex';
import {
  type CurrentVersion,
  NOW,
  type ShownHistory,
  VERSIONS_PER_PAGE,
} from '../../runtime/messages/historyMessages';
import type { ReadVersion } from '../../runtime/calls/historyOperations';
import type { CallOptions, Connection } from '../../servers/workers/caller';
import { isSameVersion, lacksValue } from '../../core/contents/fingerprint';
import { type ObjectVersion, versionBefore } from '../../core/history/objectHistory';
import type { PathHistory } from '../../core/history/renamedHistory';
import { locationsOf } from '../../core/copies/copyAddress';
import { type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import { parseSelector } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import { notSearchedIn } from '../../core/search/notSearched';
import { unreadParts } from '../../core/search/searchResults';
import { applicableEntries, errorNotice, type Notice } from '../../core/model/sheet';
import { leftOutNotice } from '../../sheets/versions';
import { timeText } from '../../text/localTime';
import { progressAsText } from '../ui/progressText';

/** A cluster with larger backups is read only on request. */
const MAX_UNASKED_BYTES = 100 * 2 ** 20;

const STOPPED: Notice = {
  tone: 'info',
  icon: 'circle-slash',
  title: 'Reading was cancelled.',
  actions: [{ id: 'refresh', title: 'Continue' }],
};

export interface HistorySubject {
  entry: ClusterEntry;
  path: string;
  decryption: DecryptionSecrets;
}

interface Dependencies {
  client: Connection;
  /** @param mayAsk a secret that is not stored is asked for */
  resolve: (entry: ClusterEntry, mayAsk: boolean) => Promise<ResolvedCluster>;
  onChange: () => void;
}

/** `version` is undefined if the object does not exist. */
type Reading =
  | { version: ReadVersion | undefined; error?: undefined }
  | { version?: undefined; error: ErrorInfo };

export function indexLocationOf(
  { config }: ClusterEntry,
  decryption: DecryptionSecrets,
): IndexLocation {
  const { backupFolder, name: cluster } = config;
  return { backupFolder, cluster, locations: locationsOf(config), decryption };
}

/** Reads the history of one object step by step: its versions, the values of one page, and the cluster. */
export class HistoryReader {
  /** Oldest first. */
  #listed: (PathHistory & { unread: UnreadBackup[] }) | undefined;
  #isListCurrent = false;
  /** By the ID of a backup, or `NOW`. */
  readonly #readings = new Map<string, Reading>();
  #values: ShownHistory['values'] = {};
  #current: CurrentVersion = { state: 'reading' };
  #first = 0;
  #progress: string | undefined;
  #problem: Notice | undefined;
  #abort = new AbortController();

  constructor(
    private readonly deps: Dependencies,
    public subject: HistorySubject,
  ) {}

  get shown(): ShownHistory {
    const { entry, path } = this.subject;
    const { versions, covering = [], unread = [] } = this.#listed ?? {};
    const failed = [...this.#readings].flatMap(([id, { error }]) =>
      error && id !== NOW ? { id, error } : [],
    );
    // A version that can't be read says so itself, but only the notice can unlock it.
    const locked = unreadParts(failed).filter(({ reason }) => reason === 'locked');
    const nameOf = (id: string) => {
      const backup = [...entry.backups, ...entry.vanished].find((one) => one.id === id);
      return backup ? `Backup of ${timeText(backup.created)}` : id;
    };
    const leftOut = [...unreadParts(unread), ...locked, ...notSearchedIn(entry)];
    return {
      cluster: entryTitle(entry),
      path,
      versions: versions?.toReversed(),
      covering,
      first: this.#first,
      values: this.#values,
      current: this.#current,
      // The selector of such a path would restore everything below it.
      canRestore:
        entry.definition.capabilities.inside?.restores?.(path) === true &&
        parseSelector(path) !== undefined &&
        !path.endsWith('/'),
      notices: applicableEntries([
        this.#problem,
        ...leftOut.map((part) => leftOutNotice(part, nameOf)),
      ]),
      progress: this.#progress,
    };
  }

  /** Returns the object's path in a backup, where its node may have another name. */
  pathIn(id: string): string {
    return this.#listed?.otherPaths?.[id] ?? this.subject.path;
  }

  /** Returns a version and the one before it, as far as they were read. */
  changeOf(id: string) {
    const versions = this.#listed?.versions ?? [];
    const at = id === NOW ? versions.length : versions.findIndex((one) => one.id === id);
    const version = versions[at];
    const before = versionBefore(versions, at);
    const shownOf = (key = '') => this.#readings.get(key)?.version?.shown;
    return { version, before, shown: shownOf(id), shownBefore: shownOf(before?.id) };
  }

  /** Reads the versions and the cluster again. Values that were read are kept, because a backup never changes. */
  refresh(): Promise<void> {
    this.#isListCurrent = false;
    for (const [id, { error }] of this.#readings)
      if (error !== undefined || id === NOW) this.#readings.delete(id);
    return this.#run(false);
  }

  /** Reads the cluster even if that takes long, or needs a secret that is not stored. */
  readCurrent(): Promise<void> {
    this.#readings.delete(NOW);
    return this.#run(true);
  }

  /** Turns to the page with this version. */
  async show(id: string): Promise<void> {
    const at = this.shown.versions?.findIndex((one) => one.id === id) ?? -1;
    const first = Math.max(0, at - (at % VERSIONS_PER_PAGE));
    if (first === this.#first) return;
    this.#first = first;
    await this.#run(false);
  }

  cancel(): void {
    if (this.#progress === undefined) return;
    this.#abort.abort();
    this.#finish(STOPPED);
  }

  /** Replaces the running read. Never rejects. */
  async #run(isAsked: boolean): Promise<void> {
    this.#abort.abort();
    const { signal } = (this.#abort = new AbortController());
    const report = (text: string) => {
      if (signal.aborted) return;
      this.#progress = text;
      this.deps.onChange();
    };
    this.#problem = undefined;
    if (!this.#readings.has(NOW)) this.#current = { state: 'reading' };
    try {
      report('Reading the index');
      if (!this.#isListCurrent) await this.#list({ signal, progress: progressAsText(report) });
      const page = this.#page();
      // The cluster is read meanwhile, so that one that does not respond delays no version.
      const live = this.#readLive(isAsked, signal);
      const values = async () => {
        for (const [done, version] of page.entries()) {
          report(`Reading version ${done + 1} of ${page.length}`);
          if (typeof this.#values[version.id] !== 'object') await this.#describe(version, signal);
        }
        report('Reading the cluster');
      };
      const current = async () => {
        const compared = await this.#compareLive(await live, signal);
        throwIfCancelled(signal);
        this.#current = compared;
        this.deps.onChange();
      };
      await Promise.all([values(), current()]);
      if (!signal.aborted) this.#finish(undefined);
    } catch (error) {
      if (signal.aborted) return;
      this.#abort.abort();
      const actions = [{ id: 'refresh', title: 'Try Again' }];
      this.#finish({ ...errorNotice(toErrorInfo(error)), actions });
    }
  }

  #finish(problem: Notice | undefined): void {
    this.#problem = problem;
    this.#progress = undefined;
    if (this.#current.state === 'reading')
      this.#current = { state: 'unknown', reason: 'The cluster was not read.', canRead: true };
    this.deps.onChange();
  }

  async #list(options: CallOptions & { signal: AbortSignal }): Promise<void> {
    const listed = await this.deps.client.call('listVersions', this.#location(), options);
    throwIfCancelled(options.signal);
    const idsOf = (versions: ObjectVersion[] = []) => versions.map(({ id }) => id).join();
    // After pruning, a version may follow another one than before.
    if (idsOf(listed.versions) !== idsOf(this.#listed?.versions)) this.#values = {};
    if (this.#first >= listed.versions.length) this.#first = 0;
    this.#listed = listed;
    this.#isListCurrent = true;
  }

  /** Returns the versions of the page, and forgets the values that it does not need. */
  #page(): ObjectVersion[] {
    const all = this.shown.versions ?? [];
    const withBefore = all.slice(this.#first, this.#first + VERSIONS_PER_PAGE + 1);
    const needed = new Set([NOW, all[0]?.id, ...withBefore.map(({ id }) => id)]);
    for (const id of this.#readings.keys()) if (!needed.has(id)) this.#readings.delete(id);
    this.#values = Object.fromEntries(
      Object.entries(this.#values).filter(([id]) => needed.has(id)),
    );
    return withBefore.slice(0, VERSIONS_PER_PAGE);
  }

  async #describe(version: ObjectVersion, signal: AbortSignal): Promise<void> {
    const is = await this.#readBackup(version, signal);
    const was = version.after && (await this.#readBackup(this.changeOf(version.id).before, signal));
    const error = is.error ?? (is.version ? undefined : was?.error);
    if (error === undefined) await this.#storeLines(version.id, is, was, signal);
    else this.#values[version.id] = `${error.message} ${error.next}`;
  }

  async #storeLines(id: string, is: Reading, was: Reading | undefined, signal: AbortSignal) {
    const change = was && !was.error && { change: { before: was.version?.shown } };
    const params = { version: is.version?.shown, ...change };
    const lines = await this.deps.client.call('versionLines', params, { signal });
    throwIfCancelled(signal);
    this.#values[id] = lines;
  }

  async #readBackup(version: ObjectVersion | undefined, signal: AbortSignal): Promise<Reading> {
    if (version?.kind === undefined) return { version: undefined };
    const { id } = version;
    const params = { ...this.#location(), id, path: this.pathIn(id) };
    return this.#readOnce(id, signal, () =>
      this.deps.client.call('readVersion', params, { signal }),
    );
  }

  /** Returns the state of the current version instead, if the cluster is not read. */
  async #readLive(isAsked: boolean, signal: AbortSignal): Promise<Reading | CurrentVersion> {
    const { entry, path } = this.subject;
    const { inside } = entry.definition.capabilities;
    const isLarge = (entry.backups[0]?.bytes ?? 0) > MAX_UNASKED_BYTES;
    const part = inside?.liveScope ? inside.liveScope(path) : { scope: undefined, isSlow: isLarge };
    if (inside?.live === undefined || part === undefined) {
      return {
        state: 'unknown',
        reason: 'This object can be read only in backups.',
        canRead: false,
      };
    }
    if (part.isSlow && !isAsked && !this.#readings.has(NOW)) {
      return { state: 'unknown', reason: 'Reading this object can take a while.', canRead: true };
    }
    return this.#readOnce(NOW, signal, async () => {
      const params = { cluster: await this.deps.resolve(entry, isAsked), path, scope: part.scope };
      return this.deps.client.call('readLiveVersion', params, { signal });
    });
  }

  async #compareLive(live: Reading | CurrentVersion, signal: AbortSignal): Promise<CurrentVersion> {
    if ('state' in live) return live;
    if (live.error) return { state: 'unknown', reason: live.error.message, canRead: true };
    const newest = await this.#readBackup(this.changeOf(NOW).before, signal);
    if (newest.error) {
      const reason =
        'The newest version could not be read, so the cluster is not compared with it.';
      return { state: 'unknown', reason, canRead: false };
    }
    const was = newest.version;
    const is = live.version;
    if (was && is ? isSameVersion(was, is) : was === is) {
      const isPartial = [was, is].some((one) => one && lacksValue(one));
      return { state: 'same', note: isPartial ? 'Its secret value was not compared.' : undefined };
    }
    await this.#storeLines(NOW, live, newest, signal);
    return { state: is === undefined ? 'removed' : was === undefined ? 'added' : 'changed' };
  }

  async #readOnce(id: string, signal: AbortSignal, read: () => Promise<ReadVersion | undefined>) {
    const reading: Reading =
      this.#readings.get(id) ??
      (await read().then(
        (version) => ({ version }),
        (error: unknown) => ({ error: toErrorInfo(error) }),
      ));
    throwIfCancelled(signal);
    this.#readings.set(id, reading);
    return reading;
  }

  #location() {
    const { entry, path, decryption } = this.subject;
    return { ...indexLocationOf(entry, decryption), path };
  }
}
