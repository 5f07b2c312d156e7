import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { defined } from '../util/defined';
import { toErrorInfo } from '../errors';
import { BackgroundQueue } from './backgroundQueue';
import { VerificationQueue } from './verificationQueue';
import { ClusterRunner, type StopSignals } from './clusterRunner';
import { CopyQueues } from './copies/copyQueues';
import { EmptyConfiguration } from './emptyConfiguration';
import type { Failure } from './clusterNotifier';
import { heartbeatJob } from './heartbeatJob';
import { reportProgram } from './programProblem';
import { RunSlots } from './runSlots';
import type { Agent, AgentCluster, AgentEvent, AgentDependencies, AgentState } from './ports';
import { failureOf } from './runs';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
/** `runOnce` also waits for work that is due within this time. */
const DUE_SOON_MS = 1_000;
/** How long the start waits for the cleanup after a crash. */
const CLEANUP_WAIT_MS = 5_000;
/** After this time, the hooks have stored a notification that they could not deliver yet. */
const HANDOVER_MS = 10_000;

export interface AgentOptions {
  /** How many clusters are backed up or pruned at the same time. Default: 4. */
  slots?: number;
  /** How long a backup may make no progress before its slot goes to the next cluster. Default: a second. */
  slotIdleMs?: number;
  /** How long running work may take to end when the agent is stopped. Default: a minute. */
  stopTimeoutMs?: number;
  /** How long a backup or a prune may make no progress before it is cancelled. Default: 15 minutes. */
  stallTimeoutMs?: number;
  /** Returns what is wrong with the program that runs the agent. */
  programProblem?: () => Failure | undefined;
  /** Whether `run` resolves as soon as no work runs or is due. */
  endsWhenIdle?: () => boolean;
}

/**
 * Creates the agent: one loop for all clusters. It sleeps until something is due, and checks everything again each time
 * it wakes, so that neither a suspended machine nor a changed clock can stop it.
 */
export function createAgent(deps: AgentDependencies, options: AgentOptions = {}): Agent {
  return new AgentLoop(deps, options);
}

class AgentLoop implements Agent {
  private readonly started: number;
  private readonly slots: RunSlots;
  private readonly stopTimeoutMs: number;
  private readonly stallTimeoutMs: number;
  private readonly verifications: VerificationQueue;
  private readonly copies: CopyQueues;
  private readonly rehearsals: BackgroundQueue;
  private readonly heartbeats: BackgroundQueue;
  private readonly emptyConfiguration: EmptyConfiguration;
  private isOnce = false;
  private readonly runs = new Map<string, ClusterRunner>();
  /** Running work that is awaited before the agent exits. */
  private readonly active = new Set<Promise<void>>();
  private readonly notices = new Set<Promise<void>>();
  private rememberedKeys = '';
  private lastTurn: number | undefined;
  private error: Failure | undefined;
  private sleepController: AbortController | undefined;
  /** Set when work ends or the agent is woken, so that the loop does not go to sleep. */
  private shouldSkipSleep = false;
  private shouldCheckAll = true;

  constructor(
    private readonly deps: AgentDependencies,
    private readonly options: AgentOptions,
  ) {
    const {
      slots = 4,
      slotIdleMs = 1_000,
      stopTimeoutMs = MINUTE,
      stallTimeoutMs = 15 * MINUTE,
    } = options;
    this.started = this.now();
    this.slots = new RunSlots(deps.clock, slots, slotIdleMs);
    this.stopTimeoutMs = stopTimeoutMs;
    this.stallTimeoutMs = stallTimeoutMs;
    this.verifications = new VerificationQueue(deps);
    this.emptyConfiguration = new EmptyConfiguration(deps.log);
    this.copies = new CopyQueues(deps, stallTimeoutMs);
    const agent = { runs: () => [...this.runs.values()], isOnce: () => this.isOnce };
    this.heartbeats = new BackgroundQueue(deps, heartbeatJob(deps, agent), stallTimeoutMs);
    this.rehearsals = new BackgroundQueue(
      deps,
      {
        describe: (cluster) => `The restore rehearsal of "${cluster}"`,
        dueAt: (run, now) => (run.backupToRehearse === undefined ? Infinity : now),
        work: ({ cluster, backupToRehearse }, signal, heard) => {
          const id = backupToRehearse?.id;
          return id === undefined
            ? Promise.resolve(false)
            : deps.work.rehearse(cluster, id, signal, heard);
        },
        failed: (run, error) => run.notices.rehearsalFailed(error),
        done: (run) => run.notices.rehearsed(),
      },
      stallTimeoutMs,
    );
  }

  run(signal: AbortSignal): Promise<void> {
    return this.loop(signal, () => this.options.endsWhenIdle?.() === true && this.isIdle);
  }

  runOnce(signal: AbortSignal): Promise<void> {
    this.isOnce = true;
    this.verifications.isOnce = true;
    this.copies.isOnce = true;
    this.rehearsals.isOnce = true;
    this.heartbeats.isOnce = true;
    return this.loop(signal, () => this.isIdle);
  }

  private get isIdle(): boolean {
    return this.active.size === 0 && this.wakeAt() > this.now() + DUE_SOON_MS;
  }

  private async loop(signal: AbortSignal, isDone: () => boolean): Promise<void> {
    const hard = new AbortController();
    // Each run adds a listener to these signals.
    setMaxListeners(0, signal, hard.signal);
    const onStop = () => this.interruptSleep();
    signal.addEventListener('abort', onStop);
    const stopWatching = this.deps.work.watch?.(() => this.wake());
    try {
      const cleanup = this.cleanUp(signal);
      this.track(cleanup);
      // Clean up first, so that the counts include what it repairs. Don't wait long: the agent must be able to report a
      // backup folder that hangs.
      await Promise.race([cleanup, delay(CLEANUP_WAIT_MS, undefined, { ref: false })]);
      while (!signal.aborted) {
        await this.turn({ soft: signal, hard: hard.signal });
        if (isDone()) break;
        await this.sleep(signal);
      }
      await this.drain(hard);
      await this.deps.work.stopped?.();
    } finally {
      stopWatching?.();
      signal.removeEventListener('abort', onStop);
    }
  }

  /** The queues that run in parallel with the backups. */
  private get queues() {
    return [this.verifications, ...this.copies.all, this.rehearsals, this.heartbeats];
  }

  state(): AgentState {
    const { current } = this.verifications;
    return {
      started: this.started,
      ...defined({ lastTurn: this.lastTurn }),
      clusters: [...this.runs.values()].map((run) => ({
        ...run.state(current?.key === run.cluster.key ? { since: current.since } : undefined),
        ...this.copies.stateOf(run),
      })),
      ...defined({ error: this.error, noClusters: this.emptyConfiguration.problem }),
    };
  }

  wake(): void {
    this.shouldCheckAll = true;
    this.interruptSleep();
  }

  private async cleanUp(signal: AbortSignal): Promise<void> {
    try {
      await this.deps.work.cleanUp(signal);
    } catch (error) {
      if (!signal.aborted) this.deps.log.warn(`Cleaning up: ${toErrorInfo(error).message}`);
    }
  }

  private async turn(stops: StopSignals): Promise<void> {
    // Finished work affects only its own cluster. Any other wake-up affects all clusters.
    const checkAll = this.shouldCheckAll;
    this.shouldCheckAll = false;
    this.shouldSkipSleep = false;
    if (checkAll) await this.readClusters(stops.soft);
    const { programProblem } = this.options;
    if (checkAll && programProblem) reportProgram(this.runs.values(), programProblem());
    this.lastTurn = this.now();
    for (const run of this.runs.values()) {
      if (run.isBusy) run.watch();
      else if (checkAll || run.wakeAt <= this.lastTurn) this.track(run.turn(stops));
      if (checkAll && this.deps.hooks.resend) this.waitFor(this.deps.hooks.resend(run.cluster));
    }
    for (const queue of this.queues) {
      const started = queue.start([...this.runs.values()], stops.soft);
      if (started !== undefined) this.track(started);
    }
  }

  /** Reloads the configuration. If it can't be read, the previous clusters stay in use. */
  private async readClusters(signal: AbortSignal): Promise<void> {
    let clusters: AgentCluster[];
    try {
      clusters = await this.deps.work.clusters();
    } catch (thrown) {
      const error = failureOf(thrown);
      if (error.message !== this.error?.message) {
        this.deps.log.error(`The configuration can't be read: ${error.message} [${error.code}]`);
      }
      this.error = error;
      for (const run of this.runs.values()) run.cluster = { ...run.cluster, problem: error };
      return;
    }
    if (this.error !== undefined) this.deps.log.info('The configuration can be read again.');
    this.error = undefined;
    const keys = new Set(clusters.map(({ key }) => key));
    for (const [key, run] of this.runs) {
      // The running work of a removed cluster finishes first.
      const isBusy = run.isBusy || this.queues.some(({ current }) => current?.key === key);
      if (!keys.has(key) && !isBusy) this.runs.delete(key);
    }
    const added: ClusterRunner[] = [];
    for (const cluster of clusters) {
      const known = this.runs.get(cluster.key);
      if (known !== undefined) known.cluster = cluster;
      else added.push(this.createRunner(cluster, signal));
    }
    for (const run of added) this.runs.set(run.cluster.key, run);
    await Promise.all(added.map(({ memory }) => memory.refresh()));
    this.forgetRemoved(clusters);
    this.copies.update([...this.runs.values()].map((run) => run.cluster));
    const configured = clusters.flatMap(({ key }) => this.runs.get(key) ?? []);
    this.emptyConfiguration.update(configured, this.now());
  }

  /** A cluster that comes back later starts afresh, so that its problems are notified. */
  private forgetRemoved(clusters: readonly AgentCluster[]): void {
    const keys = JSON.stringify(clusters.map(({ key }) => key));
    // The backup folder of an invalid entry, and so its key, may be wrong.
    if (keys === this.rememberedKeys || clusters.some(({ problem }) => problem)) return;
    this.rememberedKeys = keys;
    const { memory, log } = this.deps;
    if (memory === undefined) return;
    this.waitFor(
      memory.keepOnly(clusters).catch((e: unknown) => log.debug(toErrorInfo(e).message)),
    );
  }

  private createRunner(cluster: AgentCluster, signal: AbortSignal): ClusterRunner {
    return new ClusterRunner(cluster, this.deps, {
      slots: this.slots,
      notify: (to, event) => this.notify(to, event),
      waitFor: (work) => this.waitFor(work),
      track: (work) => this.track(work(signal)),
      isOnce: this.isOnce,
      stallTimeoutMs: this.stallTimeoutMs,
    });
  }

  /** Sends a notification in the background. Resolves when the hooks have delivered it, or had time to store it. */
  private async notify(cluster: AgentCluster, event: AgentEvent): Promise<void> {
    const { hooks, log, clock } = this.deps;
    log[event.kind === 'recovered' ? 'info' : 'warn'](event.text);
    const sent = new AbortController();
    this.waitFor(
      hooks
        .notice(cluster, event)
        .catch((error: unknown) => log.warn(`A notification failed: ${toErrorInfo(error).message}`))
        .finally(() => sent.abort()),
    );
    await clock.sleepUntil(new Date(this.now() + HANDOVER_MS), sent.signal);
  }

  /** Only the shutdown waits for this work. */
  private waitFor(work: Promise<void>): void {
    const followed = work.finally(() => this.notices.delete(followed));
    this.notices.add(followed);
  }

  private track(work: Promise<void>): void {
    const followed = work.finally(() => {
      this.active.delete(followed);
      this.interruptSleep();
    });
    this.active.add(followed);
  }

  private interruptSleep(): void {
    this.shouldSkipSleep = true;
    this.sleepController?.abort();
  }

  private async sleep(signal: AbortSignal): Promise<void> {
    if (this.shouldSkipSleep || signal.aborted) return;
    const nap = new AbortController();
    this.sleepController = nap;
    await this.deps.clock.sleepUntil(new Date(this.wakeAt()), nap.signal);
    this.sleepController = undefined;
    if (!nap.signal.aborted) this.shouldCheckAll = true;
  }

  private wakeAt(): number {
    const now = this.now();
    const runs = [...this.runs.values()];
    const idle = runs.filter(({ isBusy }) => !isBusy);
    return Math.min(
      this.error === undefined ? Math.min(now + DAY, this.emptyConfiguration.dueAt) : now + MINUTE,
      ...idle.map((run) => run.wakeAt),
      ...runs.filter(({ isBusy }) => isBusy).map((run) => run.watchAt()),
      ...this.queues.map((queue) => queue.wakeAt(idle)),
    );
  }

  /** Waits for cancelled work to end, up to `stopTimeoutMs`. */
  private async drain(hard: AbortController): Promise<void> {
    const { clock, log } = this.deps;
    const ended = new AbortController();
    const whenEnded = this.allWorkEnded().then(() => ended.abort());
    const until = this.now() + this.stopTimeoutMs;
    // The sleep may end early. The number of sleeps is limited, because the clock may be set back.
    for (let times = 0; times < 100 && !ended.signal.aborted && this.now() < until; times += 1) {
      await Promise.race([whenEnded, clock.sleepUntil(new Date(until), ended.signal)]);
    }
    hard.abort();
    if (!ended.signal.aborted)
      log.warn('Some running work did not stop in time. The agent stops without waiting for it.');
  }

  /** Work that ends may start a listing for its notification. */
  private async allWorkEnded(): Promise<void> {
    while (this.active.size + this.notices.size > 0)
      await Promise.allSettled([...this.active, ...this.notices]);
  }

  private now(): number {
    return this.deps.clock.now().getTime();
  }
}
