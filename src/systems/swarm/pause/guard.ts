import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { throwIfCancelled } from '../../../core/errors';
import type { GuardReply, GuardRequest, PauseNotice } from './guardMessages';

/** How long the guard may take to reply, in addition to its connection timeout. */
const ANSWER = 10_000;

const PROGRAM = 'pauseGuard.worker.js';
/** The path of the worker in the package, and in a build with one output per file. */
const PLACES = [join(__dirname, '..', 'workers', PROGRAM), join(__dirname, PROGRAM)];

/**
 * A separate process that resumes paused containers if this process dies or takes too long. It runs in its own session,
 * so that a signal to this process does not end it too.
 */
export class PauseGuard {
  readonly #process: ChildProcess;
  readonly #waiting = new Map<string, (problem: string | undefined) => void>();
  readonly #whenEnded = new Set<() => void>();
  #ended: string | undefined;

  /** @param env needed to find ssh and its agent */
  constructor(env: Readonly<Record<string, string | undefined>>) {
    const program = PLACES.find(existsSync);
    if (program === undefined) throw new Error(`${PLACES[0] ?? PROGRAM} is missing`);
    const { NODE_OPTIONS: _, ...rest } = env;
    this.#process = spawn(process.execPath, [program], {
      cwd: dirname(program),
      // Makes the editor's executable run as Node.
      env: { ...rest, ELECTRON_RUN_AS_NODE: '1' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      detached: true,
      windowsHide: true,
    });
    this.#process.on('message', (reply: GuardReply) => {
      this.#waiting.get(reply.id)?.(reply.type === 'ready' ? undefined : reply.message);
    });
    this.#process.once('error', (error) => this.#end(error.message));
    this.#process.once('exit', (code, signal) => this.#end(`it ended (${signal ?? code ?? '?'})`));
  }

  /**
   * Sends the guard the containers that will be paused. Pause them only after this resolves.
   *
   * @param onExit called if the guard exits before `reportResumed`
   * @throws if the guard can't watch them
   */
  async announce(notice: PauseNotice, whenEnded: () => void, signal: AbortSignal): Promise<void> {
    const { id, engine } = notice;
    const problem = await new Promise<string | undefined>((resolve) => {
      const late = setTimeout(
        () => resolve('it does not answer'),
        engine.timeouts.connect + ANSWER,
      );
      const cancel = () => resolve('cancelled');
      const settle = (why: string | undefined) => {
        clearTimeout(late);
        signal.removeEventListener('abort', cancel);
        resolve(why);
      };
      this.#waiting.set(id, settle);
      signal.addEventListener('abort', cancel, { once: true });
      if (this.#ended !== undefined) settle(this.#ended);
      else this.#send({ type: 'pause', ...notice });
    });
    this.#waiting.delete(id);
    throwIfCancelled(signal);
    if (problem !== undefined) throw new Error(problem);
    this.#whenEnded.add(whenEnded);
  }

  /** Reports that all containers of a pause run again. */
  over(id: string, whenEnded: () => void): void {
    this.#whenEnded.delete(whenEnded);
    this.#send({ type: 'over', id });
  }

  /** Lets the guard resume the containers. */
  handOver(id: string): void {
    this.#send({ type: 'resume', id });
  }

  /** Disconnects. The guard exits as soon as all containers run. */
  close(): void {
    if (this.#process.connected) this.#process.disconnect();
    this.#process.unref();
  }

  #send(request: GuardRequest): void {
    // Send errors are ignored: the exit event reports a dead guard.
    if (this.#process.connected) this.#process.send(request, () => undefined);
  }

  #end(why: string): void {
    this.#ended ??= why;
    for (const settle of this.#waiting.values()) settle(why);
    for (const ended of this.#whenEnded) ended();
    this.#whenEnded.clear();
  }
}
