import { setMaxListeners } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import type { Pace } from '../../pace';

/** Limits the time until a response starts, and makes the request cancellable. */
export class AnswerWait {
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
    private readonly late: () => Error,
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
    this.#timer = setTimeout(() => this.fail(this.late()), this.limit);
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
export type Answer = Readable & Pick<IncomingMessage, 'statusCode' | 'headers' | 'complete'>;

/** Callbacks of a response body. The caller creates the errors. */
interface BodyWatch {
  pace: Pace;
  /** Creates the error for a connection that broke or ended early. */
  broken: (cause: unknown, received: number) => Error;
  /** Creates the error for an engine that sends too little data. */
  silent: (received: number) => Error;
  /** Called once, when the stream is destroyed. */
  over: () => void;
}

/** Small, so that V8 collects the buffers in its young generation. */
const BUFFERED = 1 << 18;

/** Streams the body of a response. It ends normally only if the response was complete. */
export class AnswerBody extends Readable {
  readonly #answer: Answer;
  readonly #watch: BodyWatch;
  readonly #timer: NodeJS.Timeout;
  #received = 0;

  constructor(answer: Answer, watch: BodyWatch) {
    super({ highWaterMark: BUFFERED });
    this.#answer = answer;
    this.#watch = watch;
    answer.on('data', (chunk: Buffer) => {
      this.#received += chunk.length;
      watch.pace.received(chunk.length);
      if (!this.push(chunk)) answer.pause();
    });
    answer.once('end', () => {
      if (answer.complete) this.push(null);
      else this.destroy(watch.broken(new Error('incomplete'), this.#received));
    });
    answer.once('error', (error) => this.destroy(watch.broken(error, this.#received)));
    answer.once('close', () => {
      if (!answer.readableEnded) this.destroy(watch.broken(new Error('closed'), this.#received));
    });
    this.#timer = setInterval(() => this.#look(), watch.pace.every);
    this.#timer.unref();
  }

  override _read(): void {
    if (!this.#answer.isPaused()) return;
    // Time spent paused by back-pressure does not count against the engine.
    this.#watch.pace.restart();
    this.#answer.resume();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearInterval(this.#timer);
    this.#answer.on('error', () => undefined);
    if (!this.#answer.complete || !this.#answer.readableEnded) this.#answer.destroy();
    this.#watch.over();
    done(error);
  }

  #look(): void {
    if (this.#answer.isPaused() || !this.#watch.pace.hasStalled()) return;
    if (!this.readableEnded) this.destroy(this.#watch.silent(this.#received));
  }
}
