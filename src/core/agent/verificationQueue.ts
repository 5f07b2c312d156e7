import { nextToVerify, nextVerificationAt } from '../schedule/verificationDue';
import type { PolicyBackup } from '../backups/policyBackup';
import { RetryTimer, firstRetryDelay, retryDelay } from './backOff';
import type { ClusterRunner } from './clusterRunner';
import type { AgentDependencies } from './ports';
import { failureOf } from './runs';

interface NextVerification {
  run: ClusterRunner;
  backup: PolicyBackup;
}

/** A backup whose verification failed, or that another process is verifying. */
interface Deferred {
  pause: RetryTimer;
  failures: number;
}

/**
 * Verifies the backups of all clusters one at a time: least recently verified first, and never while the cluster is
 * being backed up.
 */
export class VerificationQueue {
  /** The running verification. */
  current: { key: string; since: number } | undefined;
  /** Verifies each backup at most once, however short the interval is. */
  isOnce = false;
  private readonly started = new Set<string>();
  private readonly deferred = new Map<string, Deferred>();

  constructor(private readonly deps: AgentDependencies) {}

  /** Starts the next verification. Returns undefined if one is running or none is due. The promise never rejects. */
  start(runs: readonly ClusterRunner[], signal: AbortSignal): Promise<void> | undefined {
    if (this.current !== undefined || signal.aborted) return undefined;
    this.forgetOld(runs);
    const next = this.pick(runs);
    if (next === undefined) return undefined;
    this.current = { key: next.run.cluster.key, since: this.now() };
    return this.verify(next, signal).finally(() => {
      this.current = undefined;
    });
  }

  /** Returns when the next verification is due, in milliseconds since 1970. */
  wakeAt(runs: readonly ClusterRunner[]): number {
    if (this.current !== undefined) return Infinity;
    const now = this.now();
    const ends = [...this.deferred.values()].map(({ pause }) => pause.until);
    const times = runs.map((run) => {
      const verify = run.verifySchedule;
      return verify === undefined
        ? Infinity
        : nextVerificationAt(verify, this.candidates(run), new Date(now));
    });
    return Math.min(...times, ...ends.filter((end) => end > now));
  }

  private pick(runs: readonly ClusterRunner[]): NextVerification | undefined {
    const now = new Date(this.now());
    let oldest: NextVerification | undefined;
    for (const run of runs) {
      const verify = run.verifySchedule;
      if (verify === undefined || run.isBusy) continue;
      const backup = nextToVerify(verify, this.candidates(run), now);
      if (backup === undefined) continue;
      if (oldest === undefined || lastVerifiedAt(backup) < lastVerifiedAt(oldest.backup))
        oldest = { run, backup };
    }
    return oldest;
  }

  private async verify(
    { run, backup: { id } }: NextVerification,
    signal: AbortSignal,
  ): Promise<void> {
    const name = backupKey(run, id);
    if (this.isOnce) this.started.add(name);
    const deferred = this.deferred.get(name) ?? { pause: new RetryTimer(), failures: 0 };
    try {
      const subject = `The verification of ${id} of "${run.cluster.name}"`;
      const verification = await run.verifyStallGuard.run(
        subject,
        signal,
        ({ signal: own, reportProgress }) =>
          this.deps.work.check(run.cluster, id, own, reportProgress),
      );
      this.deferred.delete(name);
      if (verification !== undefined) {
        run.applyVerification(id, verification);
        run.notices.verified(id);
        return;
      }
      // Another process was verifying the backup, it was deleted, or only a portion of its data was read.
      run.wakeAt = this.now();
      deferred.pause.begin(this.now(), firstRetryDelay(Infinity));
    } catch (thrown) {
      if (signal.aborted) return;
      const error = failureOf(thrown);
      const isLocked = error.code === 'vault.locked';
      if (!isLocked) {
        this.deps.log.warn(`${run.cluster.name}: ${id}: ${error.message} [${error.code}]`);
        deferred.failures += 1;
        run.notices.verificationFailed(id, error);
      }
      const length = isLocked
        ? firstRetryDelay(Infinity)
        : retryDelay(deferred.failures, Infinity, this.deps.random());
      deferred.pause.begin(this.now(), length);
    }
    this.deferred.set(name, deferred);
  }

  /** Returns the backups that are not deferred. */
  private candidates(run: ClusterRunner): PolicyBackup[] {
    const now = this.now();
    return run.backups.filter(({ id }) => {
      const name = backupKey(run, id);
      return !this.started.has(name) && this.deferred.get(name)?.pause.isOver(now) !== false;
    });
  }

  private forgetOld(runs: readonly ClusterRunner[]): void {
    if (this.deferred.size === 0) return;
    const existing = new Set(
      runs.flatMap((run) => run.backups.map(({ id }) => backupKey(run, id))),
    );
    for (const name of this.deferred.keys()) if (!existing.has(name)) this.deferred.delete(name);
  }

  private now(): number {
    return this.deps.clock.now().getTime();
  }
}

const lastVerifiedAt = ({ checked }: PolicyBackup) => checked ?? -Infinity;
const backupKey = ({ cluster }: ClusterRunner, id: string) => `${cluster.key}\n${id}`;
