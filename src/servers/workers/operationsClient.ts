import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { coreErrors } from '../../core/errors';
import type { Log } from '../../core/ports';
import type { Operations, OperationsOptions } from '../../runtime/operations';
import type { WorkerReply, WorkerRequest } from '../../runtime/messages/workerMessages';
import type { BucketKeys } from '../../core/copies/bucketKeys';
import { type CallOptions, Caller, type Connection, type ParamsOf, type ResultOf } from './caller';

/** An idle shared process ends after this time, to free its memory. */
const IDLE_TIMEOUT_MS = 60_000;
/**
 * All clusters use the shared process, and each call to a disconnected share blocks a thread. Node.js has four. For so
 * many threads, glibc would keep free memory in eight arenas for each core.
 */
const SHARED_ENV = { UV_THREADPOOL_SIZE: '128', MALLOC_ARENA_MAX: '2' };
/** The watch keeps most objects that it makes, so V8 would let its space for new ones grow to over 100 MB. */
const WATCH_FLAGS = ['--max-semi-space-size=4'];

type Purpose = 'queries' | 'watch';

/** Calls operations in child processes. Worker threads would share garbage collection with the editor, and pause it. */
export class OperationsClient implements Connection {
  /** Returns the keys of buckets that the editor has stored, if there are any. */
  storedBucketKeys: () => Promise<BucketKeys> | undefined = () => undefined;
  /** Returns the variables that can change while a process runs. */
  changingVariables: () => CallOptions['variables'] = () => undefined;
  /** The watch has its own process, so that the one for queries can end when it is idle. */
  readonly #shared = new Map<Purpose, OperationsProcess>();
  readonly #dedicated = new Set<OperationsProcess>();

  /** @param workerFolder the folder that contains `operations.worker.js` */
  constructor(
    private readonly workerFolder: string,
    private readonly options: OperationsOptions,
    private readonly log: Log,
  ) {}

  async call<M extends keyof Operations>(
    method: M,
    params: ParamsOf<Operations[M]>,
    { workId: _, ...given }: CallOptions = {},
  ): Promise<ResultOf<Operations[M]>> {
    const stored = this.storedBucketKeys();
    const options = {
      ...(stored && { bucketKeys: await stored }),
      variables: this.changingVariables(),
      ...given,
    };
    if (!options.own) {
      const purpose = method === 'watchMachine' || method === 'refreshWatch' ? 'watch' : 'queries';
      const shared = this.#sharedFor(purpose);
      return shared.call(method, params, options) as Promise<ResultOf<Operations[M]>>;
    }
    const dedicated = this.#start(undefined);
    this.#dedicated.add(dedicated);
    try {
      return (await dedicated.call(method, params, options)) as ResultOf<Operations[M]>;
    } finally {
      this.#dedicated.delete(dedicated);
      // This also ends work that has ignored its cancellation.
      await dedicated.end();
    }
  }

  /** Lets a shared process start while the caller loads the code that will call it. */
  startEarly(purpose: Purpose): void {
    this.#sharedFor(purpose);
  }

  /** Kills all processes. The next start cleans up after interrupted operations. */
  async dispose(): Promise<void> {
    await Promise.all([...this.#shared.values(), ...this.#dedicated].map((child) => child.end()));
  }

  #sharedFor(purpose: Purpose): OperationsProcess {
    let shared = this.#shared.get(purpose);
    if (shared?.ended !== false)
      shared = this.#start(IDLE_TIMEOUT_MS, purpose === 'watch' ? WATCH_FLAGS : []);
    this.#shared.set(purpose, shared);
    return shared;
  }

  #start(idleMs: number | undefined, flags: string[] = []): OperationsProcess {
    const file = join(this.workerFolder, 'operations.worker.js');
    return new OperationsProcess([...flags, file], this.options, this.log, idleMs);
  }
}

class OperationsProcess {
  ended = false;
  readonly #process: ChildProcess;
  readonly #exit: Promise<unknown>;
  readonly #caller: Caller;
  #idle: NodeJS.Timeout | undefined;

  constructor(
    args: string[],
    options: OperationsOptions,
    private readonly log: Log,
    private readonly idleMs: number | undefined,
  ) {
    this.#caller = new Caller((message) => this.#post(message), log);
    this.#process = spawn(process.execPath, args, {
      // The desktop editor's executable acts as Node only with this variable. VS Code starts its TypeScript server the
      // same way.
      env: {
        ...process.env,
        CLUSTER_BACKUP_ENCRYPTION_CONFIG: options.env['CLUSTER_BACKUP_ENCRYPTION_CONFIG'],
        ELECTRON_RUN_AS_NODE: '1',
        ...(idleMs !== undefined && SHARED_ENV),
      },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      serialization: 'advanced',
      windowsHide: true,
    });
    this.#process.stderr?.on('data', (text: Buffer) => this.log.warn(text.toString().trimEnd()));
    this.#process.on('message', (reply) => this.#caller.receive(reply as WorkerReply));
    this.#exit = new Promise<void>((resolve) => {
      const ended = (reason: unknown) => {
        this.#fail(new Error(`The process of the operations ended (${String(reason)}).`));
        resolve();
      };
      this.#process.on('error', ended);
      this.#process.on('exit', (code, signal) => ended(code ?? signal));
    });
    this.#startIdleTimer();
    this.#post({ type: 'start', options });
  }

  async call(method: string, params: unknown, options: CallOptions): Promise<unknown> {
    clearTimeout(this.#idle);
    this.#setKeepAlive(true);
    try {
      return await this.#caller.call(method, params, options);
    } finally {
      this.#startIdleTimer();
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
    if (!this.#caller.isIdle || this.ended) return;
    this.#setKeepAlive(false);
    if (this.idleMs === undefined) return;
    clearTimeout(this.#idle);
    this.#idle = setTimeout(() => void this.end(), this.idleMs);
    this.#idle.unref();
  }

  #fail(cause: unknown): void {
    this.ended = true;
    this.#caller.fail(
      coreErrors.unexpected({ message: 'The background process ended unexpectedly.', cause }),
    );
  }
}
