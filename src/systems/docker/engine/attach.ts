import { Duplex } from 'node:stream';

const HIGH_WATER_MARK = 1024 * 1024;

/** Callbacks of an attached stream. The caller creates the errors. */
interface AttachHooks {
  /** Creates the error for a broken connection. */
  brokenError: (cause: unknown, received: number) => Error;
  /** Called when the output ends. Throws if the engine has stopped, rather than the container. */
  ended: (received: number) => Promise<void>;
  /** Destroys the stream when aborted. */
  cancelled: AbortSignal;
}

/** Streams the input and output of a container. The input may have its own connection. */
export class AttachedStream extends Duplex {
  readonly #connection: Duplex;
  readonly #input: Duplex;
  readonly #hooks: AttachHooks;
  #received = 0;
  #wantsData = false;
  #ended = false;
  readonly #cancel = (): void => this.#fail(new Error('aborted'));

  constructor(connection: Duplex, input: Duplex, hooks: AttachHooks) {
    super({ highWaterMark: HIGH_WATER_MARK, allowHalfOpen: true });
    this.#connection = connection;
    this.#input = input;
    this.#hooks = hooks;
    hooks.cancelled.addEventListener('abort', this.#cancel, { once: true });
    if (hooks.cancelled.aborted) this.#cancel();
    connection.on('readable', () => this.#readAvailable());
    connection.once('end', () => this.#finish());
    connection.once('error', (error) => this.#fail(error));
    input.once('error', (error) => {
      // After the last byte, the exit code tells more than a reset does.
      if (!this.writableFinished) this.#fail(error);
    });
    connection.once('close', () => {
      if (!this.#ended) this.#fail(Object.assign(new Error('closed'), { code: 'ECONNRESET' }));
    });
  }

  override _read(): void {
    this.#wantsData = true;
    this.#readAvailable();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    // Do not pass the error to `done`: it is reported once, as a broken connection.
    this.#input.write(chunk, (error) => {
      if (error) this.#fail(error);
      done();
    });
  }

  override _final(done: () => void): void {
    if (this.#input.writable) this.#input.end(() => done());
    else done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#input.destroy();
    this.#connection.destroy();
    this.#hooks.cancelled.removeEventListener('abort', this.#cancel);
    done(error);
  }

  #readAvailable(): void {
    while (this.#wantsData) {
      const chunk = this.#connection.read() as Buffer | null;
      if (chunk === null) return;
      this.#received += chunk.length;
      this.#wantsData = this.push(chunk);
    }
  }

  #finish(): void {
    this.#ended = true;
    if (this.destroyed) return;
    this.#hooks.ended(this.#received).then(
      () => this.push(null),
      (error: unknown) => this.#fail(error),
    );
  }

  #fail(error: unknown): void {
    if (!this.destroyed) this.destroy(this.#hooks.brokenError(error, this.#received));
  }
}
