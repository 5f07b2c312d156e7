import { RetryTimer, firstRetryDelay, retryDelay } from './backOff';
import type { ClusterRunner } from './clusterRunner';
import type { Failure } from './clusterNotifier';
import type { AgentDependencies } from './ports';
import { failureOf } from './runs';
import { StallGuard } from './stallGuard';

/** Work that runs in parallel with the backups and never delays them. */
export interface BackgroundJob {
  /** Returns milliseconds since 1970. */
  dueAt(run: ClusterRunner, now: number): number;
  /** @returns false if another process is already doing the work */
  work(run: ClusterRunner, signal: AbortSignal, reportProgress: () => void): Promise<boolean>;
  /** Returns the subject for messages: `Copying the backups of "prod"`. */
  describe(cluster: string): string;
  failed(run: ClusterRunner, error: Failure): void;
  done(run: ClusterRunner): void;
}

/** The state of the job for one cluster. */
interface JobState {
  pause: RetryTimer;
  failures: number;
  /** When the last attempt started, in milliseconds since 1970. */
  last: number;
  /** Why the last attempt failed. */
  error?: Failure | undefined;
  stallGuard: StallGuard;
}

/** Runs one job for all clusters, one cluster at a time. Failures are retried with growing delays. */
export class BackgroundQueue {
  current: { key: string } | undefined;
  /** Gives each cluster at most one attempt, after its backup. */
  isOnce = false;
  private readonly states = new Map<string, JobState>();

  constructor(
    private readonly deps: AgentDependencies,
    private readonly job: BackgroundJob,
    private readonly stallTimeoutMs: number,
  ) {}

  /**
   * Starts the job for the next cluster. Returns undefined if one is running or nothing is due. The promise never
   * rejects.
   */
  start(runs: readonly ClusterRunner[], signal: AbortSignal): Promise<void> | undefined {
    if (this.current !== undefined || signal.aborted) return undefined;
    const now = this.now();
    // The cluster that has waited longest comes first, so that one that keeps failing does not block the others.
    const [run] = runs
      .filter((one) => this.mayStart(one) && this.job.dueAt(one, now) <= now)
      .sort((a, b) => this.lastStartOf(a) - this.lastStartOf(b));
    if (run === undefined) return undefined;
    this.current = { key: run.cluster.key };
    return this.run(run, signal).finally(() => (this.current = undefined));
  }

  /** Returns when the job is next due, or retried, in milliseconds since 1970. */
  wakeAt(runs: readonly ClusterRunner[]): number {
    if (this.isOnce) return Infinity;
    const now = this.now();
    const times = runs.map((run) =>
      Math.max(this.job.dueAt(run, now), this.states.get(run.cluster.key)?.pause.until ?? now),
    );
    return Math.min(...times.filter((time) => time > now));
  }

  /** Gives a cluster another attempt, also with `isOnce`, unless its last one has failed. */
  allowAgain({ cluster }: ClusterRunner): void {
    if (this.states.get(cluster.key)?.failures === 0) this.states.delete(cluster.key);
  }

  /** Returns the error of the last attempt. */
  problemOf(run: ClusterRunner): Failure | undefined {
    return this.states.get(run.cluster.key)?.error;
  }

  private async run(run: ClusterRunner, signal: AbortSignal): Promise<void> {
    const { key, name } = run.cluster;
    const { clock, log, random } = this.deps;
    const state = this.states.get(key) ?? {
      pause: new RetryTimer(),
      failures: 0,
      last: 0,
      stallGuard: new StallGuard(clock, this.stallTimeoutMs),
    };
    this.states.set(key, state);
    state.last = this.now();
    const { job } = this;
    const subject = job.describe(name);
    try {
      const isDone = await state.stallGuard.run(
        subject,
        signal,
        ({ signal: own, reportProgress }) => job.work(run, own, reportProgress),
      );
      await run.memory.refresh();
      state.failures = 0;
      if (isDone) state.error = undefined;
      // Pause after a success too, so that a job that still looks due does not run in a loop.
      state.pause.begin(this.now(), firstRetryDelay(Infinity));
      run.verdict.markOutdated();
      if (isDone) job.done(run);
    } catch (thrown) {
      if (signal.aborted) return;
      await run.memory.refresh();
      const error = failureOf(thrown);
      log.warn(`${subject} failed: ${error.message} [${error.code}]`);
      state.failures += 1;
      state.error = error;
      state.pause.begin(this.now(), retryDelay(state.failures, Infinity, random()));
      run.verdict.markOutdated();
      job.failed(run, error);
    }
    // Make the runner list its backups again.
    run.wakeAt = this.now();
  }

  private mayStart({ cluster, isBusy, isListing }: ClusterRunner): boolean {
    if (isListing) return false;
    const state = this.states.get(cluster.key);
    if (this.isOnce) return state === undefined && !isBusy;
    return state === undefined || state.pause.isOver(this.now());
  }

  private lastStartOf({ cluster }: ClusterRunner): number {
    return this.states.get(cluster.key)?.last ?? 0;
  }

  private now(): number {
    return this.deps.clock.now().getTime();
  }
}
