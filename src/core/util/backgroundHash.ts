import { hash } from 'node:crypto';
import script from './hashThread.script.js';
import { type SendToThread, sharedThread } from './sharedThread';

/** A message costs more than copying a small chunk. A stream that fits into one batch needs no thread. */
const BATCH_BYTES = 2 << 20;

interface Request {
  algorithm: 'sha1' | 'sha256';
  isLast: boolean;
}

interface Reply {
  buffer: ArrayBuffer;
  digest: string;
}

const openStream = sharedThread<Request, Reply>(script);

/** Computes the checksum of a stream on another core, while this one parses it. */
export class BackgroundHash {
  #send: SendToThread<Request, Reply> | undefined;
  #batch = new Uint8Array(BATCH_BYTES);
  #filled = 0;
  #sent: Promise<Reply> | undefined;
  #updated = Promise.resolve();
  #digest: Promise<string> | undefined;

  constructor(private readonly algorithm: Request['algorithm']) {}

  /** Resolves when the chunk has been copied. It waits while the thread is behind. */
  update(chunk: Uint8Array): Promise<void> {
    if (this.#digest === undefined) this.#updated = this.#updated.then(() => this.#add(chunk));
    return this.#updated;
  }

  /** In hexadecimal. Later updates are ignored. */
  digest(): Promise<string> {
    return (this.#digest ??= this.#updated.then(async () => {
      const { algorithm } = this;
      const bytes = this.#batch.subarray(0, this.#filled);
      if (this.#send === undefined) return hash(algorithm, bytes);
      return (await this.#send({ algorithm, bytes, isLast: true })).digest;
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
    this.#send ??= openStream();
    const previous = this.#sent;
    this.#sent = this.#send({ algorithm: this.algorithm, bytes: this.#batch, isLast: false });
    this.#batch = new Uint8Array((await previous)?.buffer ?? new ArrayBuffer(BATCH_BYTES));
    this.#filled = 0;
  }
}
