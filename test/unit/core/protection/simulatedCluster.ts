import { backupsOf } from '../../../../src/core/backups/backup';
import type { Amount, FoundInventory } from '../../../../src/core/model/inventory';
import { liftManifest } from '../../../../src/core/model/liftManifest';
import type { BackupFile } from '../../../../src/core/model/model';
import type { MovedPlace } from '../../../../src/core/ports/folderRecords';
import { withAcknowledgement } from '../../../../src/core/protection/acknowledge';
import { nextInventory } from '../../../../src/core/protection/nextInventory';
import { canAcknowledge } from '../../../../src/core/protection/protection';
import { decideRetention } from '../../../../src/core/retention/decide';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { listOf } from '../../../support/backupList';
import { made, NOW } from '../backups/files';

/** The sizes of files, by their names. */
export type Files = ReadonlyMap<string, number>;

export interface SimulatedPlace {
  files: Files;
  hasDisk: boolean;
  /** The files in the mount point, while the disk is not mounted. */
  covered?: Files | undefined;
}

const retention = {
  schedules: [
    { interval: '1d', count: 3 },
    { interval: '1M', count: 2 },
  ],
};

/** A cluster in memory, whose backups go through the product's inventory, verdict and retention. */
export class SimulatedCluster {
  readonly places = new Map<string, SimulatedPlace>();
  readonly excluded = new Set<string>();
  /** Newest first. */
  backups: BackupFile[] = [];
  /** By the backup's ID. */
  readonly contents = new Map<string, Map<string, Files>>();
  readonly #writes: MovedPlace[] = [];
  #hoursAgo = 400 * 24;

  get #rules() {
    return [{ field: 'exclude', patterns: [...this.excluded] }];
  }

  get #now(): Date {
    return new Date(NOW.getTime() - this.#hoursAgo * 3_600_000);
  }

  /** Makes the next day's backup. @param unreadable the IDs of places that fail */
  backUp(unreadable: readonly string[] = []): Map<string, Files> {
    const read = [...this.places].filter(([id]) => !this.excluded.has(id));
    const incomplete = read.flatMap(([id]) => (unreadable.includes(id) ? id : []));
    const saved = new Map<string, Files>();
    const stored: Record<string, Amount> = {};
    for (const [id, { files, covered, hasDisk }] of read) {
      if (incomplete.includes(id)) continue;
      const seen = covered ?? files;
      saved.set(id, seen);
      const bytes = [...seen.values()].reduce((sum, size) => sum + size, 0);
      stored[id] = { files: seen.size, bytes, mount: hasDisk && !covered ? '/mnt/disk' : '/' };
    }
    const found: FoundInventory = {
      stored,
      excluded: [...this.excluded].filter((id) => this.places.has(id)),
      selection: this.#rules,
      isExcluded: (id) => this.excluded.has(id),
    };
    this.contents.set(this.store(found, incomplete), saved);
    return saved;
  }

  /** Adds the next day's backup, as a cluster type reports it. @returns its ID */
  store(found: Partial<FoundInventory>, incomplete: string[] = []): string {
    this.#hoursAgo -= 24;
    const backup = made(this.#hoursAgo, {
      origin: { kind: 'schedule', schedule: '1d' },
      inventory: nextInventory(
        { stored: {}, isExcluded: () => false, ...found },
        this.backups.map(({ manifest }) => manifest),
        { incomplete, moves: this.#writes },
      ),
      ...(incomplete.length > 0 && { incomplete }),
    });
    this.backups.unshift({ ...backup, manifest: liftManifest(backup.manifest) });
    return backup.manifest.id;
  }

  restore(from: string, to = from): void {
    this.#writes.push({ from, to, at: new Date(this.#now.getTime() + 1000).toISOString() });
  }

  /** Rehearses the newest backup. */
  rehearse(result: 'ok' | 'damaged', startsServer = result === 'ok'): void {
    const { manifest } = this.backups[0] ?? {};
    const databases = [{ name: 'db', seconds: 1, tables: 1, rows: 1 }];
    const at = this.#now.toISOString();
    if (manifest) manifest.drill = { at, by: '1', result, ...(startsServer && { databases }) };
  }

  /** Whether a backup is kept as the last one with some contents. */
  keepsForLoss(backupId: string): boolean {
    const { decisions } = decideRetention(retention, backupsOf(this.backups), this.#now);
    return decisions.some(
      ({ id, keep, why }) => id === backupId && keep && why.includes('the last with'),
    );
  }

  /** @returns the reasons of the backups that are kept */
  prune(): string[] {
    const { decisions } = decideRetention(retention, backupsOf(this.backups), this.#now);
    const kept = decisions.filter(({ keep }) => keep);
    this.backups = this.backups.filter(({ manifest }) => kept.some(({ id }) => id === manifest.id));
    return kept.map(({ why }) => why);
  }

  get verdict() {
    const cluster = { name: 'prod', key: '', selection: { rules: this.#rules } };
    return verdictOf(listOf(backupsOf(this.backups)), cluster, this.#now);
  }

  get codes(): string[] {
    return this.verdict.reasons.map(({ code }) => code);
  }

  /** @returns whether there was something to acknowledge */
  acknowledge(id: string, how: 'once' | 'always' | 'undo' = 'once'): boolean {
    const places = (this.verdict.protection ?? [])
      .filter((one) => one.id === id && (how === 'undo' || canAcknowledge(one)))
      .map(({ cause = '' }) => ({ id, cause }));
    const { manifest } = this.backups[0] ?? {};
    if (manifest?.inventory)
      manifest.inventory = withAcknowledgement(manifest.inventory, { places, how });
    return places.length > 0;
  }

  /** Whether a backup that still exists has exactly these files of a place. */
  keeps(id: string, files: Files): boolean {
    return this.backups.some(({ manifest }) => this.contents.get(manifest.id)?.get(id) === files);
  }
}
