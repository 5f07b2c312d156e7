import {
  coreErrors,
  type ErrorOccurrence,
  hasCode,
  isCancellation,
  rewordError,
} from '../../core/errors';
import type { ProgressUpdate, RunContext } from '../../core/ports';
import { sleepUnlessCancelled } from '../../core/util/retry';
import { capitalised, counted } from '../../text/figures';
import { asError } from '../../core/util/catchErrors';
import { retryOnStatuses } from './http/jsonApi';

/** How to poll the tasks of a platform. Times are in milliseconds. */
export interface Platform extends Pick<PollOptions<unknown>, 'pauses' | 'stallTimeoutMs'> {
  /** For use inside a sentence: "DC/OS", "the platform". */
  name: string;
  /** Names the cluster and its address in messages. */
  where: string;
  /** What the user can do about a task that is no longer followed: "list the backups to see its status". */
  next: string;
  /** The platform's error codes that may be temporary during a task. Connection errors always count as temporary. */
  transientCodes: RegExp;
  /** How long the platform may not respond because the task restarts a part of it. Only a longer outage is a warning. */
  expectedOutageMs?: number;
  /** Whether this error proves that the request started nothing. */
  isRefusal: (error: unknown) => boolean;
  /** How many times to search for a task whose response was lost. With `patient`, failed searches do not count. */
  search: { attempts: number; patient: boolean };
  silent: (occurrence: ErrorOccurrence) => Error;
}

interface StartOptions<T> {
  /** Resolves to undefined if the response does not identify the task. */
  send: () => Promise<T | undefined>;
  /** Searches for the task. `lost` is the error of the request, if it failed. */
  find: (lost: Error | undefined) => Promise<T | undefined>;
  /** Creates the error for a task that was not found. */
  unconfirmed: (lost: Error | undefined) => unknown;
}

interface FollowOptions<T> {
  /** Resolves to undefined if the platform does not list the task. */
  poll: () => Promise<T | undefined>;
  isOver: (seen: T) => boolean;
  /** Returns the status as the platform names it. */
  status: (seen: T) => string;
  /** Replaces the usual progress, which shows the status. */
  progress?: (seen: T, elapsed: string) => ProgressUpdate;
  /** Creates the error for a task that is missing several times in a row. */
  vanished?: (occurrence: ErrorOccurrence) => Error;
  /** Replaces the default error for a stalled task. */
  silent?: (occurrence: ErrorOccurrence) => Error;
  /** Marks additional errors as temporary. */
  isTransient?: (error: unknown) => boolean;
}

const CONNECTION_ERROR_CODES = /^http\.(unreachable|timeout|reset|cut|stalled)$/;
/** A new task may not be listed yet, and servers behind a load balancer may differ. */
const MAX_MISSING_POLLS = 5;

/** A task that runs on a platform. It is requested once, and then polled until it ends. */
export class PlatformTask {
  /** Whether the task may be running on the platform. If so, error messages mention it. */
  mayRun = false;

  /** @param what for messages: "the backup of main" */
  constructor(
    private readonly platform: Platform,
    readonly what: string,
    readonly context: RunContext,
  ) {}

  /**
   * Sends the request without retries. If the response is lost or unclear, searches for the task.
   *
   * @throws the platform's refusal, the error of `unconfirmed`, `core.cancelled`
   */
  async start<T>({ send, find, unconfirmed }: StartOptions<T>): Promise<T> {
    const { what, context, platform } = this;
    context.progress({ phase: `${capitalised(platform.name)} is starting ${what}` });
    let lost: Error | undefined;
    this.mayRun = true;
    try {
      const accepted = await send();
      if (accepted !== undefined) return accepted;
    } catch (error) {
      if (isCancellation(error)) throw this.#cancelled(error);
      this.mayRun = !platform.isRefusal(error);
      if (!this.mayRun) throw error;
      lost = asError(error);
      context.log.warn(`Checking whether ${what} has started: ${lost.message}`);
    }
    const { attempts, patient } = platform.search;
    let left = attempts;
    const { found } = await this.#follow({
      poll: async () => ({
        found: await find(lost).catch((error: unknown) => {
          if (patient || left === 1 || isCancellation(error)) throw error;
          return undefined;
        }),
        left: --left,
      }),
      isOver: (seen) => seen.found !== undefined || seen.left === 0,
      isTransient: (error) => patient && this.#isTransient(error),
      silent: () => lost ?? unconfirmed(lost),
      progress: (elapsed) => ({ phase: `Checking whether ${what} has started (${elapsed})` }),
    });
    if (found === undefined) throw unconfirmed(lost);
    return found;
  }

  /**
   * Polls and reports progress until the task ends, tolerating lost connections and restarts.
   *
   * @returns the last state, which the caller checks for success
   * @throws the errors of `vanished` and `stalledError`, `core.cancelled`, or a permanent failure
   */
  async follow<T>(watch: FollowOptions<T>): Promise<T> {
    const { what, platform } = this;
    const { name, where, stallTimeoutMs } = platform;
    const { status, vanished = platform.silent, silent = platform.silent } = watch;
    let missing = 0;
    let lastState: T | undefined;
    const last = await this.#follow({
      poll: async () => {
        const seen = await watch.poll();
        missing = seen === undefined ? missing + 1 : 0;
        // Keep the last state: counting a missing task as a change would keep resetting the stall timer.
        lastState = seen ?? lastState;
        return { known: lastState, isGone: missing >= MAX_MISSING_POLLS };
      },
      isOver: ({ isGone }) =>
        isGone || (lastState !== undefined && missing === 0 && watch.isOver(lastState)),
      isTransient: (error) => this.#isTransient(error) || watch.isTransient?.(error) === true,
      progress: (elapsed) => {
        const doing =
          lastState === undefined ? `starting ${what}` : `working on ${what}: ${status(lastState)}`;
        const customProgress =
          lastState === undefined ? undefined : watch.progress?.(lastState, elapsed);
        return customProgress ?? { phase: `${capitalised(name)} is ${doing} (${elapsed})` };
      },
      silent: ({ trouble: cause }) => {
        const span = counted(stallTimeoutMs / 1000, 'second');
        const state = `Last status: ${lastState === undefined ? 'none' : status(lastState)}.`;
        const message =
          cause instanceof Error
            ? `No response about ${what} for ${span}: ${cause.message} ${state}`
            : `${where} has reported no progress of ${what} for ${span}. ${state}`;
        return silent({ message, cause });
      },
    });
    if (!last.isGone && last.known !== undefined) return last.known;
    throw vanished({ message: `${where} was working on ${what}, but no longer lists it.` });
  }

  #follow<T>(
    steps: Pick<PollOptions<T>, 'poll' | 'isOver' | 'isTransient' | 'silent'> & {
      progress: (elapsed: string) => ProgressUpdate;
    },
  ): Promise<T> {
    const { name, pauses, stallTimeoutMs, expectedOutageMs = 0 } = this.platform;
    const { signal, log, progress } = this.context;
    const what = capitalised(this.what);
    let askedPause = 0;
    let outageStart: number | undefined;
    return pollUntilDone({
      ...steps,
      poll: () =>
        steps.poll().catch((error: unknown) => {
          if (!this.mayRun || isCancellation(error) || steps.isTransient(error)) throw error;
          throw rewordError(error, ({ message, next }) => ({
            message: `${message} ${what} can no longer be followed. If it has already started, ${name} will finish it.`,
            next: `${next} Then ${this.platform.next}.`,
          }));
        }),
      report: ({ trouble, elapsed }) => {
        const span = elapsedText(elapsed);
        askedPause = 0;
        if (!(trouble instanceof Error)) {
          outageStart = undefined;
          progress(steps.progress(span));
          return;
        }
        askedPause = Math.min(stallTimeoutMs, retryOnStatuses([429])(trouble.cause)?.after ?? 0);
        outageStart ??= elapsed;
        const level = elapsed - outageStart < expectedOutageMs ? 'info' : 'warn';
        log[level](`${what} could not be checked: ${trouble.message}`);
        progress({ phase: `Waiting for ${name} to respond again (${span})` });
      },
      pause: (milliseconds) => sleepUnlessCancelled(Math.max(milliseconds, askedPause), signal),
      cancelled: (error) => (this.mayRun ? this.#cancelled(error) : error),
      pauses,
      stallTimeoutMs,
      signal,
    });
  }

  #isTransient(error: unknown): boolean {
    return hasCode(error, CONNECTION_ERROR_CODES) || hasCode(error, this.platform.transientCodes);
  }

  #cancelled(cause: unknown): Error {
    const { name, next } = this.platform;
    const message = `Cancelled: ${this.what} is no longer being followed. If it has already started, ${name} will finish it.`;
    return coreErrors.cancelled({ message, next: `${capitalised(next)}.`, cause });
  }
}

function elapsedText(milliseconds: number): string {
  const seconds = Math.floor(milliseconds / 1000);
  return seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

/** What to poll, and for how long. Times are in milliseconds. */
export interface PollOptions<T> {
  poll(): Promise<T>;
  isOver(seen: T): boolean;
  /** Whether an error may be temporary, so that polling continues. A cancellation never is. */
  isTransient(error: unknown): boolean;
  /** The first and the longest pause between polls. The pause is reset whenever the state changes. */
  pauses: { first: number; longest: number };
  /** How long the state may stay unchanged or unavailable. */
  stallTimeoutMs: number;
  /** Called after each poll with the state or the temporary error, and the time since the start. */
  report(now: { seen: T | undefined; trouble: unknown; elapsed: number }): void;
  /** Creates the error for exceeding `stallTimeoutMs`. */
  silent(last: { seen: T | undefined; trouble: unknown }): unknown;
  /** Creates the error for a cancellation. The task may continue on the platform. */
  cancelled(error: unknown): unknown;
  signal: AbortSignal;
  /** Lets tests control the time. */
  now?: () => number;
  pause?: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

/**
 * Polls with growing pauses until the task ends or stalls. Temporary errors are tolerated until the stall timeout.
 *
 * @returns the last state
 */
export async function pollUntilDone<T>(options: PollOptions<T>): Promise<T> {
  const {
    pauses,
    stallTimeoutMs,
    signal,
    now = Date.now,
    pause: sleep = sleepUnlessCancelled,
  } = options;
  const begun = now();
  let changed = begun;
  let last: { seen: T | undefined; text: string } = { seen: undefined, text: '' };
  for (let pause = pauses.first; ; pause = Math.min(pauses.longest, pause * 1.5)) {
    let trouble: unknown;
    try {
      const seen = await options.poll();
      const text = JSON.stringify(seen);
      if (text !== last.text) {
        changed = now();
        pause = pauses.first;
      }
      last = { seen, text };
    } catch (error) {
      if (isCancellation(error)) throw options.cancelled(error);
      if (!options.isTransient(error)) throw error;
      trouble = error;
    }
    options.report({ seen: last.seen, trouble, elapsed: now() - begun });
    if (trouble === undefined && last.seen !== undefined && options.isOver(last.seen)) {
      return last.seen;
    }
    const waited = now() - changed;
    if (waited > stallTimeoutMs) throw options.silent({ seen: last.seen, trouble });
    try {
      await sleep(Math.min(pause, Math.max(0, stallTimeoutMs - waited) + 1), signal);
    } catch (error) {
      throw options.cancelled(error);
    }
  }
}
