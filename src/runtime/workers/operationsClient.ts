import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { coreErrors, fromErrorInfo, toErrorInfo } from '../../core/errors';
import type { AskKey, Log, Progress } from '../../core/ports';
import { untilCancelled } from '../../core/util/untilCancelled';
import type { Operations, OperationsOptions } from '../operations';
import type { WorkerReply, WorkerRequest } from '../messages/workerMessages';
import type { BucketKeys } from '../../core/copies/bucketKeys';

/** How long a cancelled operation may clean up before its process is killed. */
const CANCEL_GRACE_MS = 10_000;
/** An idle shared process ends after this time, to free its memory. */
const IDLE_TIMEOUT_MS = 60_000;
/** All clusters use the shared process, and each call to a disconnected share blocks a thread. Node.js has four. */
const SHARED_THREADS = 128;

export interface CallOptions {
  signal?: AbortSignal | undefined;
  progress?: Progress | undefined;
  askKey?: AskKey | undefined;
  /** Runs the call in a dedicated process that ends with it: for long work that must always be cancellable. */
  own?: boolean;
  /** Replaces the stored keys. Needs `own`, because they apply to the whole process. */
  bucketKeys?: BucketKeys | undefined;
}

type Params<M extends keyof Operations> = Parameters<Operations[M]>[0];
type Result<M extends keyof Operations> = Awaited<ReturnType<Operations[M]>>;

interface PendingCall {
  resolve: (value: never) => void;
  reject: (error: unknown) => void;
  progress: Progress | undefined;
  askKey: AskKey;
  callback: (name: string, args: unknown[]) => Promise<unknown>;
}

/**
 * A function parameter. It runs in the caller's process when the operation calls it, with the arguments and a signal.
 */
type Callback = (...args: unknown[]) => Promise<unknown>;

/** Calls operations in child processes. Worker threads would share garbage collection with the editor, and pause it. */
export class OperationsClient {
  /** Returns the keys of buckets that the editor has stored, if there are any. */
  storedBucketKeys: () => Promise<BucketKeys> | undefined = () => undefined;
  #shared: OperationsProcess | undefined;
  readonly #dedicated = new Set<OperationsProcess>();

  /** @param workerFolder the folder that contains `operations.worker.js` */
  constructor(
    private readonly workerFolder: string,
    private readonly options: OperationsOptions,
    private readonly log: Log,
  ) {}

  /**
   * Runs one operation. Function parameters run in this process and are aborted with the call, which settles only after
   * they do. Rejects with a `ClusterBackupError`.
   */
  async call<M extends keyof Operations>(
    method: M,
    params: Params<M>,
    given: CallOptions = {},
  ): Promise<Result<M>> {
    const stored = this.storedBucketKeys();
    const options = stored === undefined ? given : { bucketKeys: await stored, ...given };
    if (!options.own) {
      if (this.#shared?.ended !== false) this.#shared = this.#start(IDLE_TIMEOUT_MS);
      return this.#shared.call(method, params, options) as Promise<Result<M>>;
    }
    const dedicated = this.#start(undefined);
    this.#dedicated.add(dedicated);
    try {
      return (await dedicated.call(method, params, options)) as Result<M>;
    } finally {
      this.#dedicated.delete(dedicated);
      await dedicated.end();
    }
  }

  /** Kills all processes. The next start cleans up after interrupted operations. */
  async dispose(): Promise<void> {
    await Promise.all([
      this.#shared?.end(),
      ...[...this.#dedicated].map((dedicated) => dedicated.end()),
    ]);
  }

  #start(idleMs: number | undefined): OperationsProcess {
    const file = join(this.workerFolder, 'operations.worker.js');
    return new OperationsProcess(file, this.options, this.log, idleMs);
  }
}

class OperationsProcess {
  ended = false;
  readonly #process: ChildProcess;
  readonly #exit: Promise<unknown>;
  readonly #pending = new Map<number, PendingCall>();
  #nextId = 1;
  #idle: NodeJS.Timeout | undefined;

  constructor(
    file: string,
    options: OperationsOptions,
    private readonly log: Log,
    private readonly idleMs: number | undefined,
  ) {
    this.#process = spawn(process.execPath, [file], {
      // The desktop editor's executable acts as Node only with this variable. VS Code starts its TypeScript server the
      // same way.
      env: {
        ...process.env,
        CLUSTER_BACKUP_ENCRYPTION_CONFIG: options.env['CLUSTER_BACKUP_ENCRYPTION_CONFIG'],
        ELECTRON_RUN_AS_NODE: '1',
        ...(idleMs !== undefined && { UV_THREADPOOL_SIZE: String(SHARED_THREADS) }),
      },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      serialization: 'advanced',
      windowsHide: true,
    });
    this.#process.stderr?.on('data', (text: Buffer) => this.log.warn(text.toString().trimEnd()));
    this.#process.on('message', (reply) => this.#receive(reply as WorkerReply));
    this.#exit = new Promise<void>((resolve) => {
      const ended = (reason: unknown) => {
        this.#fail(new Error(`The process of the operations ended (${String(reason)}).`));
        resolve();
      };
      this.#process.on('error', ended);
      this.#process.on('exit', (code, signal) => ended(code ?? signal));
    });
    this.#setKeepAlive(false);
    this.#post({ type: 'start', options });
  }

  async call(method: string, params: unknown, options: CallOptions): Promise<unknown> {
    const { signal } = options;
    if (signal?.aborted) throw coreErrors.cancelled({ message: 'Cancelled.' });
    clearTimeout(this.#idle);
    this.#setKeepAlive(true);
    const id = this.#nextId++;
    let grace: NodeJS.Timeout | undefined;
    const cancel = () => {
      this.#post({ type: 'cancel', id });
      // Work that ignores the cancellation is killed with its process, unless other calls share that process.
      grace = setTimeout(() => {
        this.#pending.get(id)?.reject(coreErrors.cancelled({ message: 'Cancelled.' }));
        if (options.own) void this.end();
      }, CANCEL_GRACE_MS);
    };
    signal?.addEventListener('abort', cancel, { once: true });
    const { plain, callbacks } = splitCallbacks(params);
    const ended = new AbortController();
    const stop = AbortSignal.any([ended.signal, ...(signal === undefined ? [] : [signal])]);
    const called = new Set<Promise<unknown>>();
    const callback = (name: string, args: unknown[]) => {
      const call = Promise.resolve().then(() => callbacks.get(name)?.(...args, stop));
      called.add(call);
      return call;
    };
    const askKey: AskKey = async (request) =>
      options.askKey && untilCancelled(options.askKey(request), stop);
    const hasKeys = options.askKey !== undefined;
    try {
      return await new Promise<never>((resolve, reject) => {
        this.#pending.set(id, { resolve, reject, progress: options.progress, callback, askKey });
        this.#post({
          type: 'call',
          id,
          method,
          params: plain,
          asks: [...callbacks.keys()],
          hasKeys,
          bucketKeys: options.bucketKeys,
        });
      });
    } finally {
      clearTimeout(grace);
      signal?.removeEventListener('abort', cancel);
      this.#pending.delete(id);
      this.#startIdleTimer();
      ended.abort();
      await Promise.allSettled(called);
    }
  }

  async #answer(
    call: PendingCall | undefined,
    question: Extract<WorkerReply, { ask: number }>,
  ): Promise<void> {
    const { ask } = question;
    try {
      const value = await (question.type === 'askKey'
        ? call?.askKey(question.request)
        : call?.callback(question.name, question.given));
      this.#post({ type: 'answer', ask, value });
    } catch (error) {
      this.#post({ type: 'answer', ask, error: toErrorInfo(error) });
    }
  }

  async end(): Promise<void> {
    this.ended = true;
    clearTimeout(this.#idle);
    this.#setKeepAlive(true);
    this.#process.kill('SIGKILL');
    await this.#exit;
  }

  /** Sets whether this process keeps the caller's process alive. */
  #setKeepAlive(keepsAlive: boolean): void {
    const { channel, stderr } = this.#process;
    for (const each of [this.#process, channel, stderr as Socket | null]) {
      if (keepsAlive) each?.ref();
      else each?.unref();
    }
  }

  #post(message: WorkerRequest): void {
    // Send errors are ignored: the exit handler reports a dead process.
    this.#process.send(message, () => undefined);
  }

  #startIdleTimer(): void {
    if (this.#pending.size > 0 || this.ended) return;
    this.#setKeepAlive(false);
    if (this.idleMs === undefined) return;
    this.#idle = setTimeout(() => void this.end(), this.idleMs);
    this.#idle.unref();
  }

  #receive(reply: WorkerReply): void {
    if (reply.type === 'log') {
      this.log[reply.level](reply.message);
      return;
    }
    const call = this.#pending.get(reply.id);
    if (reply.type === 'progress') call?.progress?.(reply.update);
    else if ('ask' in reply) void this.#answer(call, reply);
    else if (reply.type === 'result') call?.resolve(reply.value as never);
    else call?.reject(fromErrorInfo(reply.error));
  }

  #fail(error: unknown): void {
    this.ended = true;
    for (const call of this.#pending.values()) {
      call.reject(
        coreErrors.unexpected({
          message: 'The background process ended unexpectedly.',
          cause: error,
        }),
      );
    }
    this.#pending.clear();
  }
}

/** Separates the data that can be sent to a process from the functions that can't. */
function splitCallbacks(params: unknown): { plain: unknown; callbacks: Map<string, Callback> } {
  const isFunction = ([, value]: [string, unknown]) => typeof value === 'function';
  const all = Object.entries(Object(params) as Record<string, unknown>);
  const callbacks = new Map(all.filter(isFunction) as [string, Callback][]);
  if (callbacks.size === 0) return { plain: params, callbacks };
  return { plain: Object.fromEntries(all.filter((entry) => !isFunction(entry))), callbacks };
}
