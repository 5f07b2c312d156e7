import type { ErrorCategory } from '../errors';
import type { PolicyBackup } from '../backups/policyBackup';
import { type BackupDue, backupDueOf, newestScheduled } from '../schedule/backupDue';
import { BackupAttempts } from './backOff';
import type { ClusterMemory } from './clusterMemory';
import type { AgentCluster } from './ports';

const DEFAULT_RETRIES = 5;

/**
 * Decides when a cluster's next backup starts: at its scheduled time, and again after a failure. Times are in
 * milliseconds since 1970.
 */
export class NextBackup {
  private readonly attempts: BackupAttempts;
  private wasListed = false;

  /** @param isOnce attempts only one backup, even if another becomes due */
  constructor(
    isOnce: boolean,
    private readonly memory: ClusterMemory,
  ) {
    this.attempts = new BackupAttempts(isOnce);
  }

  /** Returns the current scheduled time, or undefined if the policy has no schedule. */
  due(cluster: AgentCluster, backups: readonly PolicyBackup[], now: Date): BackupDue | undefined {
    const last = this.wasListed ? undefined : this.memory.all.get('lastBackup');
    const known = last?.type === 'backup' ? [{ scheduled: true, created: last.at }] : backups;
    return backupDueOf(cluster.policy, cluster.key, known, now);
  }

  /** Remembers the newest scheduled backup, so that a later process that can't list the backups knows when one is due. */
  listed(backups: readonly PolicyBackup[], now: number): void {
    this.wasListed = true;
    const at = newestScheduled(backups, now);
    this.memory.set('lastBackup', at === undefined ? undefined : { type: 'backup', at });
  }

  isDue(due: BackupDue | undefined, now: number): boolean {
    return due?.due === true && this.attempts.mayAttempt(due.since.getTime(), now);
  }

  /** Returns when the next attempt starts, or undefined if none will. */
  at(due: BackupDue | undefined, now: number): number | undefined {
    if (due === undefined || this.attempts.isUsedUp) return undefined;
    const next = due.next.getTime();
    if (!due.due) return next;
    return Math.min(next, Math.max(this.attempts.nextAttemptAt(due.since.getTime()), now));
  }

  done(due: BackupDue): void {
    this.attempts.done(due.since.getTime());
  }

  /** Retries soon because another process has the lock. This does not count as a failure. */
  locked(due: BackupDue, now: number): void {
    this.attempts.locked(scheduledTimesOf(due), now);
  }

  /**
   * Records a failed attempt.
   *
   * @param run.retries from the policy. Default: 5
   * @param run.random at least 0, less than 1
   * @returns whether this was the last attempt for this scheduled time
   */
  failed(
    due: BackupDue,
    now: number,
    run: { category: ErrorCategory; retries: number | undefined; random: number },
  ): boolean {
    // A retry does not fix a usage error, and a cancellation is deliberate.
    const isPermanent = run.category === 'usage' || run.category === 'cancelled';
    const retries = isPermanent ? 0 : (run.retries ?? DEFAULT_RETRIES);
    return this.attempts.failed(scheduledTimesOf(due), now, { retries, random: run.random });
  }
}

function scheduledTimesOf({ since, next }: BackupDue): { since: number; next: number } {
  return { since: since.getTime(), next: next.getTime() };
}
