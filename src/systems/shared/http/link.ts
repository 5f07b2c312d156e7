import { hasCode } from '../../../core/errors';
import { fixedPauses, retry, sleepUnlessCancelled } from '../../../core/util/retry';
import { withTimeLimit } from '../../../core/util/timeLimit';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { SshError } from '../../../host/network/ssh/failures';
import { httpErrors, namingPeer, timeoutText } from './httpErrors';
import type { WatchedConnection } from './settings';

/** Few, because over ssh each probe is a login. */
const PROBE_PAUSES_MS = [1000, 7000, 12_000];
/** Below the 30 seconds that a request gets while cleaning up. */
const BREAK_MS = 26_000;
/** A request may itself be what breaks its connection. */
const MAX_REPEATS = 2;
/** Silence is counted in checks, so that a busy or sleeping machine does not blame the link. */
const CHECK_MS = 5000;
const CHECKS_PER_PROBE = 3;
const SILENT_CHECKS = 10;

/** Whether the network may be the cause, so that the same request can work a moment later. */
function isLinkFailure(error: unknown): boolean {
  if (error instanceof Error && error.cause instanceof SshError)
    return error.cause.reason === 'link';
  return hasCode(error, /^(http|docker)\.(reset|cut|unreachable)$/);
}

/** For a step that reads the state before it changes it. That read waits for the end of the break. */
export function againAfterBreak<T>(step: () => Promise<T>): Promise<T> {
  return retry(step, fixedPauses(isLinkFailure, { attempts: 2, pauseMs: 0 }));
}

/** The network between this machine and one cluster. It waits for the end of a short break, and notices silence. */
export class Link {
  /** Nothing waits for a link that is `down`: it has never worked, or its break was not short. */
  #state: 'down' | 'up' | 'broken' = 'down';
  #waiting: Promise<void> | undefined;
  #closed = new AbortController();
  /** With the bytes that each had received at the last check. */
  readonly #sockets = new Map<WatchedConnection, number>();
  #checking: NodeJS.Timeout | undefined;
  #silentChecks = 0;

  /** @param probe sends one cheap request, and does not wait for a free connection */
  constructor(
    private readonly where: string,
    private readonly probe: (signal: AbortSignal) => Promise<unknown>,
  ) {}

  /** Sends a request, but not during a known break. @param isRepeatable whether it may arrive twice */
  async send<T>(attempt: () => Promise<T>, isRepeatable: boolean, signal: AbortSignal): Promise<T> {
    try {
      if (this.#state === 'broken') await this.#isBack(signal);
      return await this.#repeat(attempt, isRepeatable ? MAX_REPEATS : 0, signal);
    } catch (cause) {
      throw namingPeer(cause, this.where);
    }
  }

  /** Ends the connection if the whole link is silent. A command may be quiet for hours, while probes get responses. */
  readonly watch = (socket: WatchedConnection): void => {
    if (this.#sockets.size === 0) {
      this.#silentChecks = 0;
      this.#checking = setInterval(() => this.#check(), CHECK_MS).unref();
    }
    this.#sockets.set(socket, socket.bytesRead);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      if (this.#sockets.size === 0) clearInterval(this.#checking);
    });
  };

  close(): void {
    this.#state = 'down';
    this.#closed.abort();
    this.#closed = new AbortController();
  }

  async #repeat<T>(attempt: () => Promise<T>, repeats: number, signal: AbortSignal): Promise<T> {
    try {
      const result = await attempt();
      this.#state = 'up';
      return result;
    } catch (error) {
      if (!isLinkFailure(error) || this.#state === 'down') throw error;
      this.#state = 'broken';
      if (repeats === 0 || !(await this.#isBack(signal))) throw error;
      return this.#repeat(attempt, repeats - 1, signal);
    }
  }

  /** All requests wait for the same probes. */
  async #isBack(signal: AbortSignal): Promise<boolean> {
    this.#waiting ??= this.#probeRepeatedly().then((isBack) => {
      this.#state = isBack ? 'up' : 'down';
      this.#waiting = undefined;
    });
    await untilCancelled(this.#waiting, signal);
    return this.#state !== 'down';
  }

  async #probeRepeatedly(): Promise<boolean> {
    const signal = withTimeLimit(this.#closed.signal, BREAK_MS);
    for (const pauseMs of PROBE_PAUSES_MS) {
      await sleepUnlessCancelled(pauseMs, signal).catch(() => undefined);
      if (!signal.aborted && (await this.#responds(signal))) return true;
    }
    return false;
  }

  /** A refusal is a response too. */
  #responds(signal: AbortSignal): Promise<boolean> {
    return this.probe(signal).then(
      () => true,
      (error: unknown) => !(signal.aborted || isLinkFailure(error) || hasCode(error, /\.timeout$/)),
    );
  }

  #check(): void {
    this.#silentChecks++;
    for (const [socket, bytes] of this.#sockets) {
      if (socket.bytesRead > bytes) this.#silentChecks = 0;
      this.#sockets.set(socket, socket.bytesRead);
    }
    const leftMs = (SILENT_CHECKS - this.#silentChecks) * CHECK_MS;
    if (leftMs <= 0) {
      const message = `${this.where} has not responded for ${timeoutText(SILENT_CHECKS * CHECK_MS)}.`;
      for (const socket of this.#sockets.keys())
        socket.destroy(httpErrors.unreachable({ message }));
    } else if (this.#silentChecks > 0 && this.#silentChecks % CHECKS_PER_PROBE === 0) {
      void this.#responds(withTimeLimit(this.#closed.signal, leftMs)).then((responds) => {
        if (responds) this.#silentChecks = 0;
      });
    }
  }
}
