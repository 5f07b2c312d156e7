import { withLinkedSignal } from '../util/linkedSignal';
import { agentErrors } from './clusterProblem';
import type { AgentClock } from './ports';

/** How many times the run is checked within the time limit. */
const CHECKS_PER_LIMIT = 15;
/** How many more checks a cancelled run has to end. */
const CHECKS_AFTER_CANCEL = 2;

/** Given to a run so that it can report progress. */
export interface RunProgress {
  /** Aborted when the agent stops or the run stalls. */
  signal: AbortSignal;
  /** Called when bytes arrive or a phase starts. */
  reportProgress: () => void;
  /** Suspends the time limit during work that has its own. */
  exempt: <T>(work: Promise<T>) => Promise<T>;
}

/**
 * Cancels the runs of a cluster that make no progress. A run on a dead share does not even react to that. It is then
 * abandoned, and no other run starts until it has ended.
 */
export class StallGuard {
  private isAbandoned = false;

  /** @param limitMs counted in checks, so that a suspended machine or a changed clock does not count */
  constructor(
    private readonly clock: AgentClock,
    private readonly limitMs: number,
  ) {}

  /**
   * Runs the work, and cancels it if it makes no progress.
   *
   * @param subject for the error message: `The backup of "prod"`
   * @param outer the agent's signal
   * @throws `agent.runSilent`, or what the work throws
   */
  run<T>(subject: string, outer: AbortSignal, work: (sign: RunProgress) => Promise<T>): Promise<T> {
    if (this.isAbandoned) {
      return Promise.reject(
        agentErrors.runSilent({
          message: `${subject} was not started: an earlier run does not respond.`,
        }),
      );
    }
    return withLinkedSignal(outer, (signal, own) =>
      this.watch(subject, { outer, signal, controller: own }, work),
    );
  }

  private async watch<T>(
    subject: string,
    {
      outer,
      signal,
      controller,
    }: { outer: AbortSignal; signal: AbortSignal; controller: AbortController },
    work: (sign: RunProgress) => Promise<T>,
  ): Promise<T> {
    const counters: StallCounters = { idleChecks: 0, exempt: 0 };
    const over = new AbortController();
    // Once the agent stops, its own time limit applies.
    const end = () => over.abort();
    outer.addEventListener('abort', end, { once: true });
    const working = work({ signal, ...progressCallbacks(counters) });
    const cancelIfStalled = async () => {
      if (!(await this.waitForStall(counters, CHECKS_PER_LIMIT, over.signal))) return;
      controller.abort();
      if (
        !(await this.waitForStall({ idleChecks: 0, exempt: 0 }, CHECKS_AFTER_CANCEL, over.signal))
      )
        return;
      this.isAbandoned = true;
      const free = () => (this.isAbandoned = false);
      working.then(free, free);
      throw new Error('It does not stop either.');
    };
    const abandoned = new Promise<never>((_, reject) => void cancelIfStalled().catch(reject));
    try {
      return await Promise.race([working, abandoned]);
    } catch (cause) {
      if (!signal.aborted || outer.aborted) throw cause;
      throw agentErrors.runSilent({ message: this.stallMessage(subject), cause });
    } finally {
      outer.removeEventListener('abort', end);
      over.abort();
    }
  }

  /** Waits for that many checks without progress. Returns false if the run ends first. */
  private async waitForStall(
    counters: StallCounters,
    checks: number,
    over: AbortSignal,
  ): Promise<boolean> {
    while (counters.idleChecks < checks) {
      const next = this.clock.now().getTime() + this.limitMs / CHECKS_PER_LIMIT;
      await this.clock.sleepUntil(new Date(next), over);
      if (over.aborted) return false;
      counters.idleChecks = counters.exempt > 0 ? 0 : counters.idleChecks + 1;
    }
    return true;
  }

  private stallMessage(subject: string): string {
    const minutes = Math.round(this.limitMs / 6_000) / 10;
    return `${subject} made no progress for ${minutes} minutes and was cancelled.`;
  }
}

/** The number of checks since the last progress, and of tasks that suspend the time limit. */
interface StallCounters {
  idleChecks: number;
  exempt: number;
}

function progressCallbacks(counters: StallCounters): Omit<RunProgress, 'signal'> {
  return {
    reportProgress: () => (counters.idleChecks = 0),
    exempt: async (work) => {
      counters.exempt += 1;
      try {
        return await work;
      } finally {
        counters.exempt -= 1;
        counters.idleChecks = 0;
      }
    },
  };
}
