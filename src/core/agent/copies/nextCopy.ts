import { writableLocations } from '../../copies/copyAddress';
import type { PolicyConfig } from '../../config/policy';
import { locationsWithoutNewest } from '../../policy/copyDue';
import type { PolicyBackup } from '../../backups/policyBackup';
import type { ClusterMemory, LastCopyRun } from '../clusterMemory';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** Cron may start the agent every minute, and listings cost money: after this many failures, it waits between attempts. */
const QUICK_ATTEMPTS = 3;
const CRON_RETRY_MS = 15 * MINUTE;

/** What decides when a cluster's locations are updated. */
export interface CopyFacts {
  policy: PolicyConfig;
  backups: readonly PolicyBackup[];
  /** No backup is running, and the backup folder can be read. Only a missing copy of the newest backup does not wait for that. */
  isAtRest: boolean;
}

/** Decides when the locations of one cluster are updated. Times are in milliseconds since 1970. */
export class NextCopy {
  /** The locations at which this process has finished a run. */
  private readonly visited = new Set<string>();
  /** The locations at which a lost copy was found after their last run began. */
  private readonly requested = new Set<string>();
  private readonly lookedAt = new Map<string, number>();
  private readonly needsAtStart = new Map<string, string[]>();

  /** @param isOnce the process is started again and again, so its start is no reason for a run */
  constructor(
    private readonly memory: ClusterMemory,
    private readonly facts: () => CopyFacts,
    private readonly isOnce: boolean,
  ) {}

  /** Returns when a location is due. The agent's queue adds its delay after a failure. */
  dueAt(to: string, now: number): number {
    const { policy, backups, isAtRest } = this.facts();
    if (!writableLocations(policy.copies).some((copy) => copy.to === to)) return Infinity;
    const needs = this.needsOf(to, now);
    if (needs.includes('newest')) return now;
    if (!isAtRest) return Infinity;
    const last = this.lastRun(to);
    // A run in the future means that the clock was set back.
    if (last !== undefined && (last.failures > 0 || last.at > now)) {
      const isUnchanged = last.at <= now && needs.join() === last.needs.join();
      const mustWait = this.isOnce && last.failures >= QUICK_ATTEMPTS && isUnchanged;
      return mustWait ? last.at + CRON_RETRY_MS : now;
    }
    if (this.requested.has(to) || this.memory.all.has(`copy ${to}`)) return now;
    if (backups.every(({ hosted }) => hosted)) return Infinity;
    if (last === undefined || (!this.isOnce && !this.visited.has(to))) return now;
    // What the last run could not put right waits for the next regular one.
    if (needs.some((need) => !last.needs.includes(need))) return now;
    return last.at + (this.isOnce ? HOUR : DAY);
  }

  /** Returns when to ask a location whether it still has the copy that the verdict counts on. */
  lookDueAt(to: string, now: number): number {
    const last = this.lastRun(to);
    // Under cron, whole runs are that frequent. A failed run is repeated anyway.
    if (this.isOnce || last === undefined || last.failures > 0) return Infinity;
    if (this.facts().policy.copies?.some((copy) => copy.to === to) !== true) return Infinity;
    const looked = this.lookedAt.get(to) ?? -Infinity;
    return Math.max(last.at, looked > now ? -Infinity : looked) + HOUR;
  }

  looked(to: string, now: number): void {
    this.lookedAt.set(to, now);
  }

  /** Whether a location lacks the newest backup, and no attempt to copy it has failed. */
  hasWaitingCopy(now: number): boolean {
    return writableLocations(this.facts().policy.copies).some(
      ({ to }) => this.needsOf(to, now).includes('newest') && !this.lastRun(to)?.failures,
    );
  }

  /** Makes a location due. */
  request(to: string): void {
    this.requested.add(to);
  }

  began(to: string, now: number): void {
    this.requested.delete(to);
    this.needsAtStart.set(to, this.needsOf(to, now));
  }

  ended(to: string, at: number, result: 'done' | 'failed'): void {
    this.visited.add(to);
    const failures = result === 'failed' ? (this.lastRun(to)?.failures ?? 0) + 1 : 0;
    const needs = this.needsAtStart.get(to) ?? [];
    this.memory.set(`copyRun ${to}`, { type: 'copyRun', at, failures, needs });
  }

  /** Forgets the needs that a run has met, so that they make the location due if they come back. */
  backupsListed(now: number): void {
    for (const { to } of this.facts().policy.copies ?? []) {
      const last = this.lastRun(to);
      if (last === undefined || last.failures > 0) continue;
      const needs = this.needsOf(to, now).filter((need) => last.needs.includes(need));
      this.memory.set(`copyRun ${to}`, { ...last, needs });
    }
  }

  /** Returns what the backup folder's records say that a location needs. */
  private needsOf(to: string, now: number): string[] {
    const { backups } = this.facts();
    const lacksNewest = locationsWithoutNewest([{ to }], backups, new Date(now)).length > 0;
    const outdated = backups.filter(({ outdatedCopies }) => outdatedCopies?.includes(to));
    return [
      ...(lacksNewest ? ['newest'] : []),
      ...outdated.map(
        ({ id, pinned, check }) => `${id} ${pinned ? 'pinned' : 'unpinned'} ${check}`,
      ),
    ];
  }

  private lastRun(to: string): LastCopyRun | undefined {
    const entry = this.memory.all.get(`copyRun ${to}`);
    return entry?.type === 'copyRun' ? entry : undefined;
  }
}
