import pLimit, { type LimitFunction } from 'p-limit';
import type { AgentClock } from './ports';

/**
 * The limit for all runs, as a multiple of the slots. Stalled runs give up their slot, but have to fit into memory if
 * they resume together.
 */
const MAX_RUNS_PER_SLOT = 8;

/** Given to a run so that it can keep its slot. */
export interface RunSlot {
  /** Called when bytes arrive or a phase starts. */
  reportProgress(): void;
  /** Keeps the slot during local work that reports no progress. */
  keepDuring<T>(work: Promise<T>): Promise<T>;
}

/**
 * Limits how many runs work at once. A run without progress is only waiting for its cluster, so it continues without a
 * slot. Hundreds of unreachable clusters then don't delay the others.
 */
export class RunSlots {
  private readonly working: LimitFunction;
  private readonly all: LimitFunction;

  /** @param idleMs how long a run may make no progress before the next run gets its slot */
  constructor(
    private readonly clock: AgentClock,
    count: number,
    private readonly idleMs: number,
  ) {
    this.working = pLimit(count);
    this.all = pLimit(count * MAX_RUNS_PER_SLOT);
  }

  take<T>(work: (slot: RunSlot) => Promise<T>): Promise<T> {
    return this.all(
      () =>
        new Promise<T>((resolve, reject) => {
          void this.working(() => this.runUntilStalled(work, resolve, reject));
        }),
    );
  }

  /** Starts the work, and resolves when it has ended or stalled. */
  private async runUntilStalled<T>(
    work: (slot: RunSlot) => Promise<T>,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
  ): Promise<void> {
    const activity = { hasProgress: true, busy: 0 };
    const ended = new AbortController();
    const running = work({
      reportProgress: () => void (activity.hasProgress = true),
      async keepDuring(busy) {
        activity.busy += 1;
        try {
          return await busy;
        } finally {
          activity.busy -= 1;
          activity.hasProgress = true;
        }
      },
    });
    void running.then(resolve, reject).finally(() => ended.abort());
    while (!ended.signal.aborted && (activity.hasProgress || activity.busy > 0)) {
      activity.hasProgress = false;
      const until = new Date(this.clock.now().getTime() + this.idleMs);
      await this.clock.sleepUntil(until, ended.signal);
    }
  }
}
