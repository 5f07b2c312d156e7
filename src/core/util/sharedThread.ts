import { Worker } from 'node:worker_threads';

/** Its buffer moves to the other thread. A script gives it back in its reply. */
interface Message {
  bytes: Uint8Array<ArrayBuffer>;
}

/** Keeps the process alive only while a reply is awaited. */
class ScriptThread<Request, Reply> {
  failure: Error | undefined;
  readonly #worker: Worker;
  readonly #waiting: { resolve(reply: Reply): void; reject(error: Error): void }[] = [];

  constructor(script: string) {
    this.#worker = new Worker(script, { eval: true, execArgv: [] });
    this.#worker.on('message', (reply: Reply) => {
      this.#waiting.shift()?.resolve(reply);
      if (this.#waiting.length === 0) this.#worker.unref();
    });
    this.#worker.on('error', (error: Error) => {
      this.failure = error;
      for (const waiting of this.#waiting.splice(0)) waiting.reject(error);
    });
  }

  send(id: number, request: Request & Message): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.failure) throw this.failure;
      this.#worker.postMessage({ ...request, id }, [request.bytes.buffer]);
      this.#waiting.push({ resolve, reject });
      this.#worker.ref();
    });
  }
}

export type SendToThread<Request, Reply> = (request: Request & Message) => Promise<Reply>;

/**
 * One thread that serves all streams of the process. It starts with the first stream.
 *
 * @param script responds to each message in order, and keeps the state of a stream by its `id`
 * @returns a function that opens a stream. A reply may be awaited later: its failure is not unhandled meanwhile
 */
export function sharedThread<Request, Reply>(script: string): () => SendToThread<Request, Reply> {
  let current: ScriptThread<Request, Reply> | undefined;
  let streams = 0;
  return () => {
    if (current === undefined || current.failure) current = new ScriptThread(script);
    const [thread, id] = [current, streams++];
    return (request) => {
      const reply = thread.send(id, request);
      reply.catch(() => undefined);
      return reply;
    };
  };
}
