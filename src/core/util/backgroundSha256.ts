import { hash } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import script from './sha256Thread.script.js';

/** A message costs more than copying a small chunk. A stream that fits into one batch needs no thread. */
const BATCH_BYTES = 2 << 20;

interface Reply {
  buffer: ArrayBuffer;
  digest: string;
}

/** Serves all streams of the process, and keeps it alive only while one waits. */
class HashThread {
  failure: Error | undefined;
  readonly #worker = new Worker(script, { eval: true, execArgv: [] });
  readonly #waiting: { resolve(reply: Reply): void; reject(error: Error): void }[] = [];

  constructor() {
    this.#worker.on('message', (reply: Reply) => {
      this.#waiting.shift()?.resolve(reply);
      if (this.#waiting.length === 0) this.#worker.unref();
    });
    this.#worker.on('error', (error: Error) => {
      this.failure = error;
      for (const waiting of this.#waiting.splice(0)) waiting.reject(error);
    });
  }

  send(id: number, bytes: Uint8Array<ArrayBuffer>, isLast: boolean): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.failure) throw this.failure;
      this.#worker.postMessage({ id, bytes, isLast }, [bytes.buffer]);
      this.#waiting.push({ resolve, reject });
      this.#worker.ref();
    });
  }
}

let sharedThread: HashThread | undefined;
let streams = 0;

/** Computes the SHA-256 of a stream on another core, while this one parses and encrypts it. */
export class BackgroundSha256 {
  readonly #id = streams++;
  #thread: HashThread | undefined;
  #batch = new Uint8Array(BATCH_BYTES);
  #filled = 0;
  #sent: Promise<Reply> | undefined;
  #updated = Promise.resolve();
  #digest: Promise<string> | undefined;

  /** Resolves when the chunk has been copied. It waits while the thread is behind. */
  update(chunk: Uint8Array): Promise<void> {
    if (this.#digest === undefined) this.#updated = this.#updated.then(() => this.#add(chunk));
    return this.#updated;
  }

  /** In hexadecimal. Later updates are ignored. */
  digest(): Promise<string> {
    return (this.#digest ??= this.#updated.then(async () => {
      const rest = this.#batch.subarray(0, this.#filled);
      if (this.#thread === undefined) return hash('sha256', rest);
      return (await this.#thread.send(this.#id, rest, true)).digest;
    }));
  }

  async #add(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length;) {
      if (this.#filled === BATCH_BYTES) await this.#sendBatch();
      const part = chunk.subarray(at, at + BATCH_BYTES - this.#filled);
      this.#batch.set(part, this.#filled);
      this.#filled += part.length;
      at += part.length;
    }
  }

  async #sendBatch(): Promise<void> {
    if (sharedThread === undefined || sharedThread.failure) sharedThread = new HashThread();
    // Only the thread that got the first batch has the state.
    this.#thread ??= sharedThread;
    const previous = this.#sent;
    this.#sent = this.#thread.send(this.#id, this.#batch, false);
    // The next batch, or the digest, reports the error.
    this.#sent.catch(() => undefined);
    this.#batch = new Uint8Array((await previous)?.buffer ?? new ArrayBuffer(BATCH_BYTES));
    this.#filled = 0;
  }
}
