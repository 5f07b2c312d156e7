import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { defined } from '../defined';
import { toErrorInfo } from '../errors';
import { BackgroundQueue } from './backgroundQueue';
import { CheckLane } from './checkLane';
import { ClusterRun } from './clusterRun';
import type { Stops } from './clusterRun';
import { CopyQueues } from './copyQueues';
import type { Failure } from './noticeBook';
import { Places } from './places';
import type { Agent, AgentCluster, AgentEvent, AgentParts, AgentState } from './ports';
import { failureOf } from './runs';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
/** `runOnce` also waits for work that is due within this time. */
const REST = 1_000;
/** How long the start waits for the cleanup after a crash. */
const TIDY_FIRST_MS = 5_000;

export interface AgentOptions {
  /** How many clusters are backed up or pruned at the same time. Default: 4. */
  slots?: number;
  /** How long a backup may make no progress before its slot goes to the next cluster. Default: a second. */
  patience?: number;
  /** How long running work may take to end when the agent is stopped. Default: a minute. */
  stopLimit?: number;
  /** How long a backup or a prune may make no progress before it is cancelled. Default: 15 minutes. */
  silenceLimit?: number;
}

/**
 * Creates the agent: one loop for all clusters. It sleeps until something is due, and checks everything again each time
 * it wakes, so that neither a suspended machine nor a changed clock can stop it.
 */
export function createAgent(parts: AgentParts, options: AgentOptions = {}): Agent {
  return new Loop(parts, options);
}

class Loop implements Agent {
  private readonly started: number;
  private readonly places: Places;
  private readonly stopLimit: number;
  private readonly silenceLimit: number;
  private readonly checks: CheckLane;
  private readonly copies: CopyQueues;
  private readonly rehearsals: BackgroundQueue;
  private isOnce = false;
  private readonly runs = new Map<string, ClusterRun>();
  /** Running work that is awaited before the agent exits. */
  private readonly active = new Set<Promise<void>>();
  private readonly notices = new Set<Promise<void>>();
  private lastTurn: number | undefined;
  private error: Failure | undefined;
  private nap: AbortController | undefined;
  /** Set when work ends or the agent is woken, so that the loop does not go to sleep. */
  private isPoked = false;
  private isAsked = true;

  constructor(
    private readonly parts: AgentParts,
    { slots = 4, patience = 1_000, stopLimit = MINUTE, silenceLimit = 15 * MINUTE }: AgentOptions,
  ) {
    this.started = this.now();
    this.places = new Places(parts.clock, slots, patience);
    this.stopLimit = stopLimit;
    this.silenceLimit = silenceLimit;
    this.checks = new CheckLane(parts);
    this.copies = new CopyQueues(parts, silenceLimit);
    this.rehearsals = new BackgroundQueue(
      parts,
      {
        what: (cluster) => `The restore rehearsal of "${cluster}"`,
        isDue: (run) => run.toRehearse !== undefined,
        work: (cluster, signal, heard) => {
          const id = this.runs.get(cluster.key)?.toRehearse?.id;
          return id === undefined
            ? Promise.resolve(true)
            : parts.work.rehearse(cluster, id, signal, heard);
        },
        failed: (run, error) => run.notices.rehearsalFailed(error),
        done: (run) => run.notices.rehearsed(),
      },
      silenceLimit,
    );
  }

  run(signal: AbortSignal): Promise<void> {
    return this.loop(signal, () => false);
  }

  runOnce(signal: AbortSignal): Promise<void> {
    this.isOnce = true;
    this.checks.isOnce = true;
    this.copies.isOnce = true;
    this.rehearsals.isOnce = true;
    return this.loop(signal, () => this.active.size === 0 && this.wakeAt() > this.now() + REST);
  }

  private async loop(signal: AbortSignal, isDone: () => boolean): Promise<void> {
    const hard = new AbortController();
    // Each run adds a listener to these signals.
    setMaxListeners(0, signal, hard.signal);
    const onStop = () => this.poke();
    signal.addEventListener('abort', onStop);
    const forget = this.parts.work.watch?.(() => this.wake());
    try {
      const tidied = this.tidy(signal);
      this.follow(tidied);
      // Clean up first, so that the counts include what it repairs. Don't wait long: the agent must be able to report a
      // vault that hangs.
      await Promise.race([tidied, delay(TIDY_FIRST_MS, undefined, { ref: false })]);
      while (!signal.aborted) {
        await this.turn({ soft: signal, hard: hard.signal });
        if (isDone()) break;
        await this.sleep(signal);
      }
      await this.drain(hard);
    } finally {
      forget?.();
      signal.removeEventListener('abort', onStop);
    }
  }

  /** The queues that run in parallel with the backups. */
  private get lanes() {
    return [this.checks, ...this.copies.all, this.rehearsals];
  }

  state(): AgentState {
    const { current } = this.checks;
    return {
      started: this.started,
      ...defined({ lastTurn: this.lastTurn }),
      clusters: [...this.runs.values()].map((run) => ({
        ...run.state(current?.key === run.cluster.key ? { since: current.since } : undefined),
        ...this.copies.stateOf(run),
      })),
      ...defined({ error: this.error }),
    };
  }

  wake(): void {
    this.isAsked = true;
    this.poke();
  }

  private async tidy(signal: AbortSignal): Promise<void> {
    try {
      await this.parts.work.tidy(signal);
    } catch (error) {
      if (!signal.aborted) this.parts.log.warn(`Cleaning up: ${toErrorInfo(error).message}`);
    }
  }

  private async turn(stops: Stops): Promise<void> {
    // Finished work affects only its own cluster. Any other wake-up affects all clusters.
    const all = this.isAsked;
    this.isAsked = false;
    this.isPoked = false;
    if (all) await this.readClusters();
    this.lastTurn = this.now();
    for (const run of this.runs.values()) {
      if (run.isBusy) run.watch();
      else if (all || run.wakeAt <= this.lastTurn) this.follow(run.turn(stops));
    }
    for (const lane of this.lanes) {
      const begun = lane.start([...this.runs.values()], stops.soft);
      if (begun !== undefined) this.follow(begun);
    }
  }

  /** Reloads the configuration. If it can't be read, the previous clusters stay in use. */
  private async readClusters(): Promise<void> {
    let clusters: AgentCluster[];
    try {
      clusters = await this.parts.work.clusters();
    } catch (thrown) {
      const error = failureOf(thrown);
      if (error.message !== this.error?.message) {
        this.parts.log.error(`The configuration can't be read: ${error.message} [${error.code}]`);
      }
      this.error = error;
      for (const run of this.runs.values()) run.cluster = { ...run.cluster, problem: error };
      return;
    }
    if (this.error !== undefined) this.parts.log.info('The configuration can be read again.');
    this.error = undefined;
    const keys = new Set(clusters.map(({ key }) => key));
    for (const [key, run] of this.runs) {
      // The running work of a removed cluster finishes first.
      const isBusy = run.isBusy || this.lanes.some(({ current }) => current?.key === key);
      if (!keys.has(key) && !isBusy) this.runs.delete(key);
    }
    for (const cluster of clusters) {
      const known = this.runs.get(cluster.key);
      if (known !== undefined) known.cluster = cluster;
      else this.runs.set(cluster.key, this.runOf(cluster));
    }
    this.copies.update([...this.runs.values()].map((run) => run.cluster));
  }

  private runOf(cluster: AgentCluster): ClusterRun {
    return new ClusterRun(cluster, this.parts, {
      places: this.places,
      tell: (to, event) => this.tell(to, event),
      isOnce: this.isOnce,
      silenceLimit: this.silenceLimit,
    });
  }

  /** Sends a notification in the background. Only the shutdown waits for it. */
  private tell(cluster: AgentCluster, event: AgentEvent): void {
    const { tells, log } = this.parts;
    log[event.kind === 'recovered' ? 'info' : 'warn'](event.text);
    const told = tells
      .notice(cluster, event)
      .catch((error: unknown) => log.warn(`A notification failed: ${toErrorInfo(error).message}`))
      .finally(() => this.notices.delete(told));
    this.notices.add(told);
  }

  private follow(work: Promise<void>): void {
    const followed = work.finally(() => {
      this.active.delete(followed);
      this.poke();
    });
    this.active.add(followed);
  }

  private poke(): void {
    this.isPoked = true;
    this.nap?.abort();
  }

  private async sleep(signal: AbortSignal): Promise<void> {
    if (this.isPoked || signal.aborted) return;
    const nap = new AbortController();
    this.nap = nap;
    await this.parts.clock.sleepUntil(new Date(this.wakeAt()), nap.signal);
    this.nap = undefined;
    if (!nap.signal.aborted) this.isAsked = true;
  }

  private wakeAt(): number {
    const now = this.now();
    const runs = [...this.runs.values()];
    const idle = runs.filter(({ isBusy }) => !isBusy);
    return Math.min(
      now + (this.error === undefined ? DAY : MINUTE),
      ...idle.map((run) => run.wakeAt),
      ...runs.filter(({ isBusy }) => isBusy).map((run) => run.watchAt()),
      ...this.lanes.map((lane) => lane.wakeAt(idle)),
    );
  }

  /** Waits for cancelled work to end, up to `stopTimeoutMs`. */
  private async drain(hard: AbortController): Promise<void> {
    const { clock, log } = this.parts;
    const ended = new AbortController();
    const rest = Promise.allSettled([...this.active]).then(() =>
      Promise.allSettled([...this.notices]),
    );
    const whenEnded = rest.then(() => ended.abort());
    const until = this.now() + this.stopLimit;
    // The sleep may end early. The number of sleeps is limited, because the clock may be set back.
    for (let times = 0; times < 100 && !ended.signal.aborted && this.now() < until; times += 1) {
      await Promise.race([whenEnded, clock.sleepUntil(new Date(until), ended.signal)]);
    }
    hard.abort();
    if (!ended.signal.aborted)
      log.warn('Some running work did not stop in time. The agent stops without waiting for it.');
  }

  private now(): number {
    return this.parts.clock.now().getTime();
  }
}
