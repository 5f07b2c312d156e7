import pLimit from 'p-limit';
import type { LimitFunction } from 'p-limit';
import type { AgentClock } from './ports';

/**
 * The limit for all runs, as a multiple of the slots. Stalled runs give up their slot, but have to fit into memory if
 * they resume together.
 */
const TIMES = 8;

/** Given to a run so that it can keep its slot. */
export interface Place {
  /** Called when bytes arrive or a phase starts. */
  heard(): void;
  /** Keeps the slot during local work that reports no progress. */
  during<T>(work: Promise<T>): Promise<T>;
}

/**
 * Limits how many runs work at once. A run without progress is only waiting for its cluster, so it continues without a
 * slot. Hundreds of unreachable clusters then don't delay the others.
 */
export class Places {
  private readonly working: LimitFunction;
  private readonly all: LimitFunction;

  /** @param idleMs how long a run may make no progress before the next run gets its slot */
  constructor(
    private readonly clock: AgentClock,
    count: number,
    private readonly patience: number,
  ) {
    this.working = pLimit(count);
    this.all = pLimit(count * TIMES);
  }

  take<T>(work: (place: Place) => Promise<T>): Promise<T> {
    return this.all(
      () =>
        new Promise<T>((resolve, reject) => {
          void this.working(() => this.untilSilent(work, resolve, reject));
        }),
    );
  }

  /** Starts the work, and resolves when it has ended or stalled. */
  private async untilSilent<T>(
    work: (place: Place) => Promise<T>,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
  ): Promise<void> {
    const told = { isHeard: true, busy: 0 };
    const ended = new AbortController();
    const running = work({
      heard: () => void (told.isHeard = true),
      async during(busy) {
        told.busy += 1;
        try {
          return await busy;
        } finally {
          told.busy -= 1;
          told.isHeard = true;
        }
      },
    });
    void running.then(resolve, reject).finally(() => ended.abort());
    while (!ended.signal.aborted && (told.isHeard || told.busy > 0)) {
      told.isHeard = false;
      const until = new Date(this.clock.now().getTime() + this.patience);
      await this.clock.sleepUntil(until, ended.signal);
    }
  }
}
