import { watch, type FSWatcher } from 'node:fs';
import { lstat, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { FOLDER_MODE } from './files';
import { CHECK_LOCK, COPY_LOCK, LOCK, LOCK_HOLDER, SERVED, PARTIAL, TEMP, UPDATING } from './names';
import { clusterFolders } from './scan';

export interface WatchOptions {
  root: string;
  /** Changes within this time are reported once. */
  debounceMs: number;
  /** How often to poll, for shares that send no change events. */
  pollMs: number;
  /** A change is reported again after this time, because a new file is imported only once it stops changing. */
  settleMs: number;
  /** Throws if the folder must not be created, because it belongs to an unmounted share. */
  mayMake: () => Promise<void>;
}

/** Reports changes of the vault by any process, even if the file system sends no events. */
export class FolderWatch {
  private readonly watchers = new Map<string, FSWatcher>();
  private seen = '';
  private soon: NodeJS.Timeout | undefined;
  private later: NodeJS.Timeout | undefined;
  private readonly poll: NodeJS.Timeout;
  private looking: Promise<void> | undefined;
  private isUnlisted = false;
  private disposed = false;

  /** @param listener `isUnlisted`: something has changed since the last `beforeListing` */
  constructor(
    private readonly options: WatchOptions,
    private readonly listener: (isUnlisted: boolean) => void,
  ) {
    void this.look(true);
    this.poll = setInterval(() => void this.look(false), options.pollMs);
    this.poll.unref();
  }

  /** Marks all changes so far as listed. The caller lists the vault next. */
  async beforeListing(): Promise<void> {
    // Otherwise the next poll would report the same changes again. A slow share is not waited for.
    const looked = Promise.resolve(this.looking).then(() => this.look(false));
    await Promise.race([looked, delay(this.options.debounceMs)]);
    this.isUnlisted = false;
  }

  dispose(): void {
    this.disposed = true;
    clearInterval(this.poll);
    clearTimeout(this.soon);
    clearTimeout(this.later);
    for (const watcher of this.watchers.values()) watcher.close();
    this.watchers.clear();
  }

  /** Watches new folders, stops watching deleted ones, and compares with the previous state. */
  private look(first: boolean): Promise<void> {
    this.looking ??= this.lookNow(first)
      .catch(() => undefined)
      .finally(() => (this.looking = undefined));
    return this.looking;
  }

  private async lookNow(first: boolean): Promise<void> {
    const { root, mayMake } = this.options;
    if (first) {
      await mayMake()
        .then(() => mkdir(root, { recursive: true, mode: FOLDER_MODE }))
        .catch(() => undefined);
    }
    const folders = [root, ...(await clusterFolders(root)).map((name) => join(root, name))];
    for (const folder of folders) this.attach(folder);
    for (const [folder, watcher] of this.watchers) {
      if (folders.includes(folder)) continue;
      watcher.close();
      this.watchers.delete(folder);
    }
    const now = (await Promise.all(folders.map(stampOf))).join('\n');
    if (!first && now !== this.seen) this.changed();
    this.seen = now;
  }

  private attach(folder: string): void {
    if (this.disposed || this.watchers.has(folder)) return;
    try {
      const watcher = watch(folder, { persistent: false }, (event, name) => {
        if (folder === this.options.root) void this.look(false);
        if (matters(event, name)) this.changed();
      });
      watcher.on('error', () => {
        watcher.close();
        this.watchers.delete(folder);
      });
      this.watchers.set(folder, watcher);
    } catch {
      // Without events (too many watches, or a share), polling detects the changes.
    }
  }

  private changed(): void {
    if (this.disposed) return;
    const { debounceMs, settleMs } = this.options;
    this.isUnlisted = true;
    this.soon ??= setTimeout(() => {
      this.soon = undefined;
      this.listener(this.isUnlisted);
    }, debounceMs);
    clearTimeout(this.later);
    this.later = setTimeout(() => this.listener(this.isUnlisted), debounceMs + settleMs + 100);
    this.later.unref();
  }
}

/** A writer's progress, heartbeats and temporary files don't affect what is shown. */
function matters(event: string, name: string | null): boolean {
  if (name === null) return true;
  if (name === LOCK) return event === 'rename';
  // Neither does the start or end of a verification. Its result arrives with the manifest.
  if (name.startsWith(CHECK_LOCK) || name.startsWith(COPY_LOCK)) return false;
  // Schedule records are not shown.
  if (name.startsWith(SERVED)) return false;
  const passing = [PARTIAL, TEMP, UPDATING];
  return !name.startsWith(LOCK_HOLDER) && !passing.some((ending) => name.endsWith(ending));
}

async function stampOf(folder: string): Promise<string> {
  const stat = await lstat(folder).catch(() => undefined);
  return `${folder} ${stat?.ino ?? ''} ${stat?.mtimeMs ?? ''}`;
}
