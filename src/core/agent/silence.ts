import { withOwnSignal } from '../ownSignal';
import { agentErrors } from './problem';
import type { AgentClock } from './ports';

/** How many times the run is checked within the time limit. */
const LOOKS = 15;
/** How many more checks a cancelled run has to end. */
const LOOKS_TO_END = 2;

/** Given to a run so that it can report progress. */
export interface Sign {
  /** Aborted when the agent stops or the run stalls. */
  signal: AbortSignal;
  /** Called when bytes arrive or a phase starts. */
  heard: () => void;
  /** Suspends the time limit during work that has its own. */
  apart: <T>(work: Promise<T>) => Promise<T>;
}

/**
 * Cancels the runs of a cluster that make no progress. A run on a dead share does not even react to that. It is then
 * abandoned, and no other run starts until it has ended.
 */
export class Silence {
  private isLeftBehind = false;

  /** @param limitMs counted in checks, so that a suspended machine or a changed clock does not count */
  constructor(
    private readonly clock: AgentClock,
    private readonly limit: number,
  ) {}

  /**
   * Runs the work, and cancels it if it makes no progress.
   *
   * @param subject for the error message: `The backup of "prod"`
   * @param outer the agent's signal
   * @throws `agent.runSilent`, or what the work throws
   */
  within<T>(what: string, outer: AbortSignal, work: (sign: Sign) => Promise<T>): Promise<T> {
    if (this.isLeftBehind) {
      return Promise.reject(
        agentErrors.runSilent({
          message: `${what} was not started: an earlier run does not respond.`,
        }),
      );
    }
    return withOwnSignal(outer, (signal, own) => this.watch(what, { outer, signal, own }, work));
  }

  private async watch<T>(
    what: string,
    { outer, signal, own }: { outer: AbortSignal; signal: AbortSignal; own: AbortController },
    work: (sign: Sign) => Promise<T>,
  ): Promise<T> {
    const told: Told = { silent: 0, apart: 0 };
    const over = new AbortController();
    // Once the agent stops, its own time limit applies.
    const end = () => over.abort();
    outer.addEventListener('abort', end, { once: true });
    const working = work({ signal, ...signsOf(told) });
    const leaving = async () => {
      if (!(await this.isSilent(told, LOOKS, over.signal))) return;
      own.abort();
      if (!(await this.isSilent({ silent: 0, apart: 0 }, LOOKS_TO_END, over.signal))) return;
      this.isLeftBehind = true;
      const free = () => (this.isLeftBehind = false);
      working.then(free, free);
      throw new Error('It does not stop either.');
    };
    const left = new Promise<never>((_, reject) => void leaving().catch(reject));
    try {
      return await Promise.race([working, left]);
    } catch (cause) {
      if (!signal.aborted || outer.aborted) throw cause;
      throw agentErrors.runSilent({ message: this.words(what), cause });
    } finally {
      outer.removeEventListener('abort', end);
      over.abort();
    }
  }

  /** Waits for that many checks without progress. Returns false if the run ends first. */
  private async isSilent(told: Told, looks: number, over: AbortSignal): Promise<boolean> {
    while (told.silent < looks) {
      const next = this.clock.now().getTime() + this.limit / LOOKS;
      await this.clock.sleepUntil(new Date(next), over);
      if (over.aborted) return false;
      told.silent = told.apart > 0 ? 0 : told.silent + 1;
    }
    return true;
  }

  private words(what: string): string {
    const minutes = Math.round(this.limit / 6_000) / 10;
    return `${what} made no progress for ${minutes} minutes and was cancelled.`;
  }
}

/** The number of checks since the last progress, and of tasks that suspend the time limit. */
interface Told {
  silent: number;
  apart: number;
}

function signsOf(told: Told): Omit<Sign, 'signal'> {
  return {
    heard: () => (told.silent = 0),
    apart: async (work) => {
      told.apart += 1;
      try {
        return await work;
      } finally {
        told.apart -= 1;
        told.silent = 0;
      }
    },
  };
}
