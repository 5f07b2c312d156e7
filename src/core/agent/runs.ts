import type { PolicyConfig } from '../config/policy';
import { type ErrorInfo, toErrorInfo } from '../errors';
import { withLinkedSignal } from '../util/linkedSignal';
import { hasRetentionLimits } from '../retention/decide';
import type { RetentionStop } from '../retention/guards';
import type { BackupDue } from '../schedule/backupDue';
import { RetryTimer, firstRetryDelay, retryDelay } from './backOff';
import type { Failure, ClusterNotifier } from './clusterNotifier';
import type { ClusterNotice } from './openProblems';
import type { RunSlot } from './runSlots';
import type { AgentCluster, AgentClusterState, AgentEvent, AgentDependencies } from './ports';
import type { RunProgress, StallGuard } from './stallGuard';

/** The result of one scheduled run. */
export interface BackupRunResult {
  /** The ID of the new backup. If there is neither an ID nor an error, another process had already made the backup. */
  id?: string;
  /** Not set if the run was only stopped together with the agent. */
  error?: ErrorInfo;
  /** The event for the `after` hooks. Not set if nothing was started. */
  after?: ClusterNotice;
}

/** Runs the `before` hooks and one backup. Never throws. */
export async function runBackupWithHooks(
  { work, hooks }: AgentDependencies,
  cluster: AgentCluster,
  { schedule, since }: BackupDue,
  eventOf: (notice: ClusterNotice) => AgentEvent,
  { stallGuard, slot, signal }: { stallGuard: StallGuard; slot: RunSlot; signal: AbortSignal },
): Promise<BackupRunResult> {
  const beforeHooks = { haveStarted: false };
  const run = ({ signal: own, reportProgress, exempt }: RunProgress) => {
    const before = (stop = own) => {
      beforeHooks.haveStarted = true;
      const text = `A backup of "${cluster.name}" is about to be made (${schedule}).`;
      const event = eventOf({ kind: 'before', text, schedule });
      return exempt(slot.keepDuring(hooks.before(cluster, event, stop)));
    };
    const onProgress = () => {
      reportProgress();
      slot.reportProgress();
    };
    return work.backUp(cluster, { schedule, since, before, reportProgress: onProgress }, own);
  };
  try {
    const made = await stallGuard.run(`The backup of "${cluster.name}"`, signal, run);
    if (made === undefined) return {};
    const text = `A backup of "${cluster.name}" was made (${schedule}).`;
    return { id: made.id, after: { kind: 'done', text, schedule, backupId: made.id } };
  } catch (thrown) {
    const error = failureOf(thrown);
    const text = `The backup of "${cluster.name}" failed: ${error.message}`;
    const after: ClusterNotice = { kind: 'failed', text, schedule, error };
    if (signal.aborted) return beforeHooks.haveStarted ? { after } : {};
    const shouldRunHooks = beforeHooks.haveStarted || error.code !== 'vault.locked';
    return { error: toErrorInfo(thrown), ...(shouldRunHooks && { after }) };
  }
}

/** Runs the `after` hooks. Errors are logged, and the result is passed to `notices`. Never throws. */
export async function runHooksAfter(
  { hooks, log }: AgentDependencies,
  cluster: AgentCluster,
  after: AgentEvent,
  notices: ClusterNotifier,
  signal: AbortSignal,
): Promise<void> {
  try {
    const failures: AgentEvent[] = [];
    await withLinkedSignal(signal, (own) =>
      hooks.after(cluster, after, own, (failure) => failures.push(failure)),
    );
    if (failures.length > 0 || !signal.aborted)
      notices.hooksRan(cluster.policy.after ?? [], after.kind, failures);
  } catch (error) {
    log.warn(`${cluster.name}: ${toErrorInfo(error).message}`);
  }
}

const DAY = 86_400_000;

/** Prunes a cluster after each successful backup, and at least once a day. */
export class PruneScheduler {
  /** How many backups were deleted. */
  removed = 0;
  /** Set if the last prune did not start because another process had the lock. */
  locked: Failure | undefined;
  private readonly pause = new RetryTimer();
  private failures = 0;
  private last: number | undefined;
  private isRequested = false;
  /** The guard that stopped the last prune. */
  private stoppedBy: RetentionStop['code'] | undefined;

  constructor(
    private readonly deps: AgentDependencies,
    private readonly notices: ClusterNotifier,
    private readonly stallGuard: StallGuard,
  ) {}

  /** Makes a prune due, after a change that may affect it. */
  request(): void {
    this.isRequested = true;
  }

  /** A clock that was set back does not delay the prune. */
  isDue(policy: PolicyConfig, now: number): boolean {
    if (!hasRetentionLimits(policy) || !this.pause.isOver(now)) return false;
    return this.isRequested || this.last === undefined || Math.abs(now - this.last) >= DAY;
  }

  /** Returns milliseconds since 1970, or Infinity if the policy never deletes anything. */
  dueAt(policy: PolicyConfig, now: number): number {
    if (!hasRetentionLimits(policy)) return Infinity;
    const at = this.isRequested || this.last === undefined ? now : this.last + DAY;
    return Math.max(at, this.pause.until);
  }

  /** @returns whether backups may have been deleted */
  async run(cluster: AgentCluster, signal: AbortSignal): Promise<boolean> {
    const { work, clock, log, random } = this.deps;
    try {
      const { removed, stopped } = await this.stallGuard.run(
        `Pruning the backups of "${cluster.name}"`,
        signal,
        ({ signal: own, reportProgress }) =>
          work.prune(cluster, own, this.stoppedBy, reportProgress),
      );
      for (const { file, id, why } of removed) {
        log.info(`${cluster.name}: deleted ${file} (id ${id}): ${why}`);
      }
      this.stoppedBy = stopped?.code;
      this.locked = undefined;
      this.removed += removed.length;
      this.last = clock.now().getTime();
      this.isRequested = false;
      this.failures = 0;
      this.pause.end();
      if (stopped?.code === 'clockJumped') this.notices.clockJumped(stopped);
      // A prune that a guard has stopped does not show that deleting works.
      if (stopped === undefined) this.notices.pruned();
      return removed.length > 0;
    } catch (thrown) {
      if (signal.aborted) return false;
      const error = failureOf(thrown);
      log.warn(`${cluster.name}: pruning failed: ${error.message} [${error.code}]`);
      const now = clock.now().getTime();
      if (error.code === 'vault.locked') {
        this.locked = error;
        this.pause.begin(now, firstRetryDelay(Infinity));
        return false;
      }
      this.failures += 1;
      this.pause.begin(now, retryDelay(this.failures, Infinity, random()));
      this.notices.pruneFailed(error);
      // Some backups may have been deleted before the failure.
      return true;
    }
  }
}

export function failureOf(error: unknown): Failure {
  const { code, message, next } = toErrorInfo(error);
  return { code, message, next };
}

type LastRunState = Pick<
  AgentClusterState,
  'running' | 'lastAttempt' | 'lastDuration' | 'lastError' | 'locked'
>;

/** The results of a cluster's runs since the agent started. Times are in milliseconds since 1970. */
export class RunHistory {
  /** The scheduled time whose run failed, until a newer backup exists. */
  failedSince: number | undefined;
  private readonly lastRun: LastRunState = {};
  private readonly runs = { done: 0, incomplete: 0, failed: 0 };
  private failuresInARow = 0;

  /** Why the last run failed, until a run succeeds. */
  get failure(): Failure | undefined {
    return this.lastRun.lastError;
  }

  get isBackingUp(): boolean {
    return this.lastRun.running?.kind === 'backup';
  }

  backupBegan(at: number): void {
    this.lastRun.running = { kind: 'backup', since: at };
    this.lastRun.lastAttempt = at;
    delete this.lastRun.lastDuration;
    delete this.lastRun.locked;
  }

  /** Called for any outcome. */
  backupEnded(at: number): void {
    // The clock may have been set back meanwhile.
    this.lastRun.lastDuration = Math.max(0, at - (this.lastRun.lastAttempt ?? at));
    delete this.lastRun.running;
  }

  pruneBegan(at: number): void {
    this.lastRun.running = { kind: 'prune', since: at };
  }

  /** Records that another process had the lock when work was due. */
  lockedBy(error: Failure): void {
    this.lastRun.locked = error;
  }

  pruneEnded(): void {
    delete this.lastRun.running;
  }

  made(isComplete: boolean): void {
    this.runs[isComplete ? 'done' : 'incomplete'] += 1;
  }

  /** @param since the scheduled time of the run */
  failed(error: Failure, since: number): void {
    this.runs.failed += 1;
    this.failuresInARow += 1;
    this.failedSince ??= since;
    this.lastRun.lastError = error;
  }

  forgetFailure(): void {
    this.failedSince = undefined;
    this.failuresInARow = 0;
    delete this.lastRun.lastError;
    delete this.lastRun.locked;
  }

  state(): LastRunState & Pick<AgentClusterState, 'runs' | 'failuresInARow'> {
    return { ...this.lastRun, runs: { ...this.runs }, failuresInARow: this.failuresInARow };
  }
}
