import { setMaxListeners } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import type { StallDetector } from '../../http/stallDetector';

/** Limits the time until a response starts, and makes the request cancellable. */
export class ResponseDeadline {
  readonly #inner = new AbortController();
  readonly #cancel = (): void => this.#inner.abort();
  #timer: NodeJS.Timeout | undefined;
  /** The error that made this class abort the request. */
  failure: Error | undefined;

  /**
   * @param outer the caller's signal
   * @param limit milliseconds, or `Infinity`
   * @param timeoutError creates the error for an engine that did not respond
   */
  constructor(
    private readonly outer: AbortSignal,
    private readonly limit: number,
    private readonly timeoutError: () => Error,
  ) {
    // One signal cancels many requests, and Node would print a warning about a listener leak.
    setMaxListeners(0, outer);
    outer.addEventListener('abort', this.#cancel, { once: true });
    if (outer.aborted) this.#cancel();
  }

  /** Aborts on cancellation, on failure, and when the request is finished. */
  get signal(): AbortSignal {
    return this.#inner.signal;
  }

  /** Starts the timer. Call it when the request has been sent. */
  readonly begin = (): void => {
    if (this.limit === Infinity) return;
    this.#timer = setTimeout(() => this.fail(this.timeoutError()), this.limit);
  };

  /** Stops the timer. Call it when the response starts. */
  answered(): void {
    clearTimeout(this.#timer);
  }

  fail(error: Error): void {
    this.failure ??= error;
    this.#inner.abort();
  }

  /** Call this when the request is finished. */
  stop(): void {
    this.outer.removeEventListener('abort', this.#cancel);
    clearTimeout(this.#timer);
    this.#inner.abort();
  }
}

/** A response whose headers have arrived, from either HTTP client. */
export type EngineResponse = Readable &
  Pick<IncomingMessage, 'statusCode' | 'headers' | 'complete'>;

/** Callbacks of a response body. The caller creates the errors. */
interface BodyHooks {
  pace: StallDetector;
  /** Creates the error for a connection that broke or ended early. */
  brokenError: (cause: unknown, received: number) => Error;
  /** Creates the error for an engine that sends too little data. */
  stalledError: (received: number) => Error;
  /** Called once, when the stream is destroyed. */
  onClose: () => void;
}

/** Small, so that V8 collects the buffers in its young generation. */
const HIGH_WATER_MARK = 1 << 18;

/** Streams the body of a response. It ends normally only if the response was complete. */
export class EngineResponseBody extends Readable {
  readonly #response: EngineResponse;
  readonly #hooks: BodyHooks;
  readonly #timer: NodeJS.Timeout;
  #received = 0;

  constructor(response: EngineResponse, hooks: BodyHooks) {
    super({ highWaterMark: HIGH_WATER_MARK });
    this.#response = response;
    this.#hooks = hooks;
    response.on('data', (chunk: Buffer) => {
      this.#received += chunk.length;
      hooks.pace.received(chunk.length);
      if (!this.push(chunk)) response.pause();
    });
    response.once('end', () => {
      if (response.complete) this.push(null);
      else this.destroy(hooks.brokenError(new Error('incomplete'), this.#received));
    });
    response.once('error', (error) => this.destroy(hooks.brokenError(error, this.#received)));
    response.once('close', () => {
      if (!response.readableEnded)
        this.destroy(hooks.brokenError(new Error('closed'), this.#received));
    });
    this.#timer = setInterval(() => this.#checkForStall(), hooks.pace.checkIntervalMs);
    this.#timer.unref();
  }

  override _read(): void {
    if (!this.#response.isPaused()) return;
    // Time spent paused by back-pressure does not count against the engine.
    this.#hooks.pace.restart();
    this.#response.resume();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearInterval(this.#timer);
    this.#response.on('error', () => undefined);
    if (!this.#response.complete || !this.#response.readableEnded) this.#response.destroy();
    this.#hooks.onClose();
    done(error);
  }

  #checkForStall(): void {
    if (this.#response.isPaused() || !this.#hooks.pace.hasStalled()) return;
    if (!this.readableEnded) this.destroy(this.#hooks.stalledError(this.#received));
  }
}
