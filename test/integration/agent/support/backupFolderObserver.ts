import { setTimeout as delay } from 'node:timers/promises';
import type { BackupFile } from '../../../../src/core/model/model';
import type { BackupFolder } from '../../../../src/core/ports';
import { keptByReference, type ScheduledBackup } from './referenceRetention';

/** Records every backup that appears in a backup folder, and detects deletions that the reference model forbids. */
export class BackupFolderObserver {
  readonly seen = new Map<string, BackupFile>();
  readonly violations: string[] = [];
  private readonly ended = new AbortController();
  private watching: Promise<void> = Promise.resolve();

  constructor(
    private readonly backupFolder: BackupFolder,
    private readonly cluster: string,
    private readonly schedules: readonly { seconds: number; count: number }[],
  ) {}

  /** Scheduled backups, oldest first. */
  scheduled(): ScheduledBackup[] {
    return [...this.seen.values()]
      .filter(({ manifest }) => manifest.origin.kind === 'schedule')
      .map(({ manifest: { id, created } }) => ({ id, created: Date.parse(created) }))
      .sort((a, b) => a.created - b.created);
  }

  held(): Set<string> {
    return keptByReference(this.scheduled(), this.schedules);
  }

  start(): void {
    this.watching = this.watch();
  }

  async stop(): Promise<void> {
    this.ended.abort();
    await this.watching;
    await this.poll();
  }

  /** Lists the backup folder's current backups. */
  async poll(): Promise<BackupFile[]> {
    for (let attempt = 1; ; attempt++) {
      const there = await this.backupFolder.list(this.cluster);
      for (const backup of there) this.seen.set(backup.manifest.id, backup);
      const ids = new Set(there.map(({ manifest }) => manifest.id));
      const gone = [...this.held()].filter((id) => !ids.has(id));
      if (gone.length === 0) return there;
      // One backup may have been added and another deleted during the listing. The next listing shows it.
      if (attempt < 5) await delay(100);
      else {
        this.violations.push(`${new Date().toISOString()}: ${gone.join(', ')} went, and is held`);
        return there;
      }
    }
  }

  private async watch(): Promise<void> {
    while (!this.ended.signal.aborted) {
      await this.poll();
      await delay(300, undefined, { signal: this.ended.signal }).catch(() => undefined);
    }
  }
}
