import { type AgentOptions, createAgent } from '../../../../src/core/agent/agent';
import type {
  Agent,
  AgentCluster,
  AgentClusterState,
  AgentEvent,
  AgentWork,
} from '../../../../src/core/agent/ports';
import type { MemoryEntry, MemoryStore } from '../../../../src/core/agent/clusterMemory';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import { ClusterBackupError, type ErrorCategory } from '../../../../src/core/errors';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { listOf } from '../../../support/backupList';
import { MockClock } from '../../../support/mockClock';

export const HOUR = 3_600_000;
const PIECE = HOUR / 6;
export const HOURLY: PolicyConfig = { schedules: [{ interval: '1h', count: 24 }] };

export const failure = (code: string, category: ErrorCategory = 'failed') =>
  new ClusterBackupError({ code, category, message: `It is ${code}.`, next: 'Mend it.' });

export const madeAt = (created: string | number | Date, more: Partial<PolicyBackup> = {}) => {
  const time = new Date(created).getTime();
  const backup: PolicyBackup = {
    id: new Date(time).toISOString(),
    created: time,
    scheduled: true,
    pinned: false,
    check: 'ok',
    checked: time,
    missing: false,
    bytes: 10,
    alike: '',
    ...more,
  };
  return backup;
};

/** An agent with in-memory clusters and a mock clock. Events are recorded in `story`. */
export class MockAgentWorld {
  readonly clock: MockClock;
  readonly clusters: AgentCluster[] = [];
  readonly backups = new Map<string, PolicyBackup[]>();
  readonly story: string[] = [];
  readonly notices: AgentEvent[] = [];
  readonly hooks: AgentEvent[] = [];
  readonly work: AgentWork;
  /** The scheduled times for which a backup was made, in order. */
  readonly moments: string[] = [];
  /** Durations (ms) of a backup, a verification, and a hook before a backup. */
  takes = 0;
  checkTakes = 0;
  hookTakes = 0;
  afterHook: (signal: AbortSignal) => void = () => undefined;
  /** Thrown by the next runs of each kind, one after the other. */
  readonly fails: Record<'backUp' | 'prune' | 'check' | 'copy' | 'rehearse' | 'before', Error[]> = {
    backUp: [],
    prune: [],
    check: [],
    copy: [],
    rehearse: [],
    before: [],
  };
  failsAlways: Error | undefined;
  /** What a copy waits for, by the address of its location. */
  readonly locations = new Map<string, (signal: AbortSignal) => Promise<void>>();
  readonly damaged = new Set<string>();
  /** Notifications are delivered once this resolves. */
  noticesTake: Promise<void> = Promise.resolve();
  /** What outlasts a restart, by the key of the cluster and of the entry. */
  readonly stored = new Map<string, Map<string, MemoryEntry>>();
  readonly memory: MemoryStore = {
    read: ({ key }) => Promise.resolve(new Map(this.stored.get(key))),
    write: (cluster, key, entry) => {
      const entries = this.stored.get(cluster.key) ?? new Map<string, MemoryEntry>();
      if (entry === undefined) entries.delete(key);
      else entries.set(key, structuredClone(entry));
      return Promise.resolve(void this.stored.set(cluster.key, entries));
    },
    keepOnly: (clusters) => {
      for (const key of this.stored.keys())
        if (clusters.length > 0 && !clusters.some((cluster) => cluster.key === key))
          this.stored.delete(key);
      return Promise.resolve();
    },
  };
  /** Reported by the hooks after each backup. */
  afterHookFails = false;
  agent: Agent;
  stop = new AbortController();
  ended: Promise<void> = Promise.resolve();

  constructor(
    start: string,
    private readonly options: AgentOptions = {},
  ) {
    this.clock = new MockClock(start);
    this.work = this.createWork();
    this.agent = this.create();
  }

  add(name: string, policy: PolicyConfig = HOURLY, backups: PolicyBackup[] = []): void {
    this.clusters.push({ key: `vault/${name}`, name, policy });
    this.backups.set(name, backups);
  }

  async start(): Promise<void> {
    this.stop = new AbortController();
    this.agent = this.create();
    this.ended = this.agent.run(this.stop.signal);
    await this.clock.settle();
  }

  async once(): Promise<void> {
    this.stop = new AbortController();
    this.agent = this.create();
    this.ended = this.agent.runOnce(this.stop.signal);
    await this.clock.settle();
  }

  halt(): void {
    this.stop.abort();
  }

  state(name = this.clusters[0]?.name): AgentClusterState {
    const found = this.agent.state().clusters.find((cluster) => cluster.name === name);
    if (found === undefined) throw new Error(`There is no ${name ?? ''}.`);
    return found;
  }

  of(name = this.clusters[0]?.name ?? ''): PolicyBackup[] {
    return this.backups.get(name) ?? [];
  }

  /** Returns the start times of the backups, such as `11-22T10:00:00`. */
  made(name?: string): string[] {
    return this.of(name).map(({ id }) => id.slice(5, 19));
  }

  record(line: string): void {
    this.story.push(`${this.clock.now().toISOString().slice(11, 19)} ${line}`);
  }

  private create(): Agent {
    const log = { debug() {}, info() {}, warn() {}, error() {} };
    return createAgent(
      {
        work: this.work,
        memory: this.memory,
        clock: this.clock,
        log,
        random: () => 0,
        hooks: {
          before: async (_, event, signal) => {
            this.hooks.push(event);
            this.record(`before ${event.cluster}`);
            if (this.hookTakes > 0) await this.clock.wait(this.hookTakes, signal);
            return this.throwNext('before');
          },
          after: (_, event, signal, report) => {
            this.afterHook(signal);
            if (this.afterHookFails) report({ ...event, kind: 'hookFailed', text: 'It failed.' });
            this.hooks.push(event);
            this.record(`after ${event.cluster}: ${event.kind}`);
            return Promise.resolve();
          },
          heartbeat: ({ name }) => {
            this.record(`heartbeat ${name}`);
            return Promise.resolve(true);
          },
          notice: (_, event) => {
            this.notices.push(event);
            return this.noticesTake;
          },
        },
      },
      // The mock's runs report progress every ten minutes.
      { slotIdleMs: HOUR, ...this.options },
    );
  }

  private async throwNext(kind: keyof MockAgentWorld['fails']): Promise<void> {
    const error = this.fails[kind].shift();
    if (error !== undefined) throw error;
    return Promise.resolve();
  }

  /** Waits for the duration, and reports progress meanwhile. */
  private async simulateWork(
    takes: number,
    signal: AbortSignal,
    heard: (() => void) | undefined,
  ): Promise<void> {
    for (let left = takes; left > 0; left -= PIECE) {
      await this.clock.wait(Math.min(left, PIECE), signal);
      heard?.();
    }
  }

  private createWork(): AgentWork {
    return {
      clusters: () => Promise.resolve([...this.clusters]),
      backups: ({ name }) => Promise.resolve(listOf(this.of(name))),
      backUp: async ({ name }, { since, before, reportProgress }, signal) => {
        const created = this.clock.now().getTime();
        this.record(`backup ${name}`);
        if (this.failsAlways !== undefined) throw this.failsAlways;
        await this.throwNext('backUp');
        await before();
        await this.simulateWork(this.takes, signal, reportProgress);
        if (signal.aborted) throw failure('core.cancelled', 'cancelled');
        const backup = madeAt(created);
        this.backups.set(name, [...this.of(name), backup]);
        this.moments.push(since.toISOString());
        this.record(`made ${name}`);
        return { id: backup.id };
      },
      copy: async ({ name }, to, signal) => {
        this.record(`copy ${name} to ${to}`);
        await this.throwNext('copy');
        await this.locations.get(to)?.(signal);
        const copied = this.of(name).map((b) => ({ ...b, copies: [...(b.copies ?? []), to] }));
        this.backups.set(name, copied);
        return true;
      },
      verifyCopies: (_, { to }) => Promise.resolve({ to, results: [], remarks: [] }),
      rehearse: async ({ name }) => {
        this.record(`rehearse ${name}`);
        await this.throwNext('rehearse');
        return true;
      },
      prune: async ({ name }) => {
        this.record(`prune ${name}`);
        await this.throwNext('prune');
        return { removed: [], frees: 0 };
      },
      check: async ({ name }, id, signal, heard) => {
        this.record(`check ${name}`);
        await this.throwNext('check');
        await this.simulateWork(this.checkTakes, signal, heard);
        const at = this.clock.now();
        const result = this.damaged.has(id) ? ('damaged' as const) : ('ok' as const);
        const checked = this.of(name).map((b) =>
          b.id === id ? { ...b, check: result, checked: at.getTime() } : b,
        );
        this.backups.set(name, checked);
        return { result, at: at.toISOString(), by: '1.0.0' };
      },
      cleanUp: () => {
        this.record('tidy');
        return Promise.resolve();
      },
    };
  }
}
