import { Pause, firstPause, pauseAfter } from './backOff';
import type { ClusterRun } from './clusterRun';
import type { Failure } from './noticeBook';
import type { AgentCluster, AgentParts } from './ports';
import { failureOf } from './runs';
import { Silence } from './silence';

/** Work that runs in parallel with the backups and never delays them. */
export interface BackgroundJob {
  isDue(run: ClusterRun): boolean;
  /** @returns false if another process is already doing the work */
  work(cluster: AgentCluster, signal: AbortSignal, heard: () => void): Promise<boolean>;
  /** Returns the subject for messages: `Copying the backups of "prod"`. */
  what(cluster: string): string;
  failed(run: ClusterRun, error: Failure): void;
  done(run: ClusterRun): void;
}

/** The state of the job for one cluster. */
interface Attempts {
  pause: Pause;
  failures: number;
  /** When the last attempt started, in milliseconds since 1970. */
  last: number;
  /** Why the last attempt failed. */
  error?: Failure | undefined;
  silence: Silence;
}

/** Runs one job for all clusters, one cluster at a time. Failures are retried with growing delays. */
export class BackgroundQueue {
  current: { key: string } | undefined;
  /** Gives each cluster at most one attempt, after its backup. */
  isOnce = false;
  private readonly tried = new Map<string, Attempts>();

  constructor(
    private readonly parts: AgentParts,
    private readonly job: BackgroundJob,
    private readonly silenceLimit: number,
  ) {}

  /**
   * Starts the job for the next cluster. Returns undefined if one is running or nothing is due. The promise never
   * rejects.
   */
  start(runs: readonly ClusterRun[], signal: AbortSignal): Promise<void> | undefined {
    if (this.current !== undefined || signal.aborted) return undefined;
    // The cluster that has waited longest comes first, so that one that keeps failing does not block the others.
    const [run] = runs
      .filter((one) => this.isOpen(one) && this.job.isDue(one))
      .sort((a, b) => this.lastOf(a) - this.lastOf(b));
    if (run === undefined) return undefined;
    this.current = { key: run.cluster.key };
    return this.run(run, signal).finally(() => (this.current = undefined));
  }

  /** Returns the time of the next retry, in milliseconds since 1970. */
  wakeAt(runs: readonly ClusterRun[]): number {
    const now = this.now();
    const waiting = runs.filter((run) => !this.isOpen(run) && this.job.isDue(run));
    const ends = waiting.map(({ cluster }) => this.tried.get(cluster.key)?.pause.until ?? Infinity);
    return this.isOnce ? Infinity : Math.min(...ends.filter((end) => end > now), Infinity);
  }

  /** Returns the error of the last attempt, as long as the job is still due. */
  problemOf(run: ClusterRun): Failure | undefined {
    const error = this.tried.get(run.cluster.key)?.error;
    return error !== undefined && this.job.isDue(run) ? error : undefined;
  }

  private async run(run: ClusterRun, signal: AbortSignal): Promise<void> {
    const { key, name } = run.cluster;
    const { clock, log, random } = this.parts;
    const tried = this.tried.get(key) ?? {
      pause: new Pause(),
      failures: 0,
      last: 0,
      silence: new Silence(clock, this.silenceLimit),
    };
    this.tried.set(key, tried);
    tried.last = this.now();
    const { job } = this;
    const what = job.what(name);
    try {
      const isDone = await tried.silence.within(what, signal, ({ signal: own, heard }) =>
        job.work(run.cluster, own, heard),
      );
      tried.failures = 0;
      tried.error = undefined;
      // Pause after a success too, so that a job that still looks due does not run in a loop.
      tried.pause.begin(this.now(), firstPause(Infinity));
      if (isDone) job.done(run);
    } catch (thrown) {
      if (signal.aborted) return;
      const error = failureOf(thrown);
      log.warn(`${what} failed: ${error.message} [${error.code}]`);
      tried.failures += 1;
      tried.error = error;
      tried.pause.begin(this.now(), pauseAfter(tried.failures, Infinity, random()));
      job.failed(run, error);
    }
    // Make the runner list its backups again.
    run.wakeAt = this.now();
  }

  private isOpen({ cluster, isBusy, isLooking }: ClusterRun): boolean {
    if (isLooking) return false;
    const tried = this.tried.get(cluster.key);
    if (this.isOnce) return tried === undefined && !isBusy;
    return tried === undefined || tried.pause.isOver(this.now());
  }

  private lastOf({ cluster }: ClusterRun): number {
    return this.tried.get(cluster.key)?.last ?? 0;
  }

  private now(): number {
    return this.parts.clock.now().getTime();
  }
}
