import { type ErrorInfo, toErrorInfo } from '../errors';
import type { EventKind } from '../config/hooks';
import type { Verdict } from '../verdict/verdict';
import type { Log } from '../ports';

/** A cluster, with the configuration file that has its entry. */
export interface MemoryOwner {
  key: string;
  name: string;
  file?: string;
}

/** A problem that was notified, and is not solved yet. */
export interface OpenProblem {
  type: 'problem';
  /** The event that has reported it. */
  kind: EventKind;
  /** Describes the problem as it was last seen. */
  text: string;
  /** The message of the error behind it, if the notification of its end repeats that. */
  cause?: string | undefined;
  /** The next step of that error. */
  next?: string | undefined;
  /** When it began or last changed, in milliseconds since 1970. */
  at: number;
  /** What it affects, such as the IDs of backups. */
  items: readonly string[];
  /** The fields of its event, for reminders. */
  schedule?: string | undefined;
  backupId?: string | undefined;
  error?: Pick<ErrorInfo, 'code' | 'message' | 'next'> | undefined;
  /** When it began, and when it was last sent to all recipients. Earlier releases have stored only `at`. */
  since?: number | undefined;
  sentAt?: number | undefined;
  /** Since when a due reminder has been waiting for work that may solve the problem. */
  waitingSince?: number | undefined;
  /** The causes that were reported since the last reminder. */
  causes?: readonly string[] | undefined;
  /** The addressees that have been told. */
  told?: readonly string[] | undefined;
  /** The recipients may take it for open or for solved, because a notification was under way. */
  isUnsure?: boolean | undefined;
}

/** The last run that has updated a location, or tried to. */
export interface LastCopyRun {
  type: 'copyRun';
  /** Milliseconds since 1970. */
  at: number;
  /** Failed runs in a row. */
  failures: number;
  /** What the location was known to need when the run started, and still needs. */
  needs: readonly string[];
}

/** What the agent remembers about a cluster. Plain data, without secrets. */
export type MemoryEntry =
  | OpenProblem
  | LastCopyRun
  /** When the newest scheduled backup was started, in milliseconds since 1970. */
  | { type: 'backup'; at: number }
  /** The verdict that the recipients of notifications can assume. */
  | { type: 'verdict'; state: Verdict['state']; reasons?: readonly string[] | undefined };

/** Keeps entries for later processes. Each entry is replaced on its own, so overlapping processes need no lock. */
export interface MemoryStore {
  /** Leaves out entries that are damaged. @throws also if the entries can be read, but not changed */
  read(cluster: MemoryOwner): Promise<Map<string, MemoryEntry>>;
  /** @param entry undefined deletes it */
  write(cluster: MemoryOwner, key: string, entry: MemoryEntry | undefined): Promise<void>;
  /** Deletes the entries of clusters that are no longer in the configuration files of these. */
  keepOnly(clusters: readonly MemoryOwner[]): Promise<void>;
}

/** Sends a notification once `ready` has resolved. Resolves when the hooks have taken it. Never rejects. */
export type Announcement = (ready: Promise<void>) => Promise<void>;

/** A cluster's entries. Changes apply at once, and are stored in the background, in order. */
export class ClusterMemory {
  private entries = new Map<string, MemoryEntry>();
  /** The latest change of each key for which the store is not up to date. */
  private readonly unsaved = new Map<string, { entry: MemoryEntry | undefined }>();
  /** The notifications that are under way, by key. */
  private readonly announcements = new Map<string, Promise<unknown>>();
  private storeCalls = Promise.resolve();

  /** @param waitFor makes the agent wait before it exits */
  constructor(
    private readonly cluster: () => MemoryOwner,
    private readonly deps: { memory?: MemoryStore; log: Log },
    private readonly waitFor: (work: Promise<void>) => void,
  ) {}

  get all(): ReadonlyMap<string, MemoryEntry> {
    return this.entries;
  }

  /** Takes over what other processes have stored. Never rejects. */
  refresh(): Promise<void> {
    return this.callStore('debug', async (store) => {
      const stored = await store.read(this.cluster());
      for (const [key, { entry }] of this.unsaved) setOrDelete(stored, key, entry);
      this.entries = stored;
    });
  }

  /**
   * @param entry undefined deletes it
   * @param announce tells of a problem that begins or ends. The problem is stored as unsure until that is done, so
   *   that a crash repeats a notification and loses none
   */
  set(key: string, entry: MemoryEntry | undefined, announce?: Announcement): void {
    const before = this.entries.get(key);
    if (announce === undefined && JSON.stringify(before) === JSON.stringify(entry)) return;
    setOrDelete(this.entries, key, entry);
    const change = { entry };
    this.unsaved.set(key, change);
    const problem = entry ?? before;
    if (announce !== undefined && problem?.type === 'problem') {
      const unsure = { ...problem, isUnsure: true };
      const ready = this.callStore('warn', (store) => store.write(this.cluster(), key, unsure));
      this.announcements.set(key, Promise.all([this.announcements.get(key), announce(ready)]));
    }
    this.waitFor(this.save(key, change));
  }

  /** Sends a notification that changes no entry, in its order among the others. */
  announce(announce: Announcement): void {
    this.waitFor(announce(this.storeCalls));
  }

  private async save(key: string, change: { entry: MemoryEntry | undefined }): Promise<void> {
    const announced = this.announcements.get(key);
    await announced;
    if (this.announcements.get(key) === announced) this.announcements.delete(key);
    await this.callStore('debug', async (store) => {
      if (this.unsaved.get(key) !== change) return;
      await store.write(this.cluster(), key, change.entry);
      if (this.unsaved.get(key) === change) this.unsaved.delete(key);
    });
  }

  private callStore(level: keyof Log, call: (store: MemoryStore) => Promise<void>): Promise<void> {
    const { memory, log } = this.deps;
    this.storeCalls = this.storeCalls
      .then(() => memory && call(memory))
      .catch((error: unknown) => {
        log[level](
          `${this.cluster().name}: notifications may be repeated, because the state folder can't be used: ${toErrorInfo(error).message}`,
        );
      });
    return this.storeCalls;
  }
}

function setOrDelete<T>(map: Map<string, T>, key: string, value: T | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}
