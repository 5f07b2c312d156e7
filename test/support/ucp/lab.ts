import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Operations, OperationsOptions } from '../../../src/runtime/operations';
import { fromErrorInfo } from '../../../src/core/errors';
import type { RunningEngine } from '../../programs/docker/engine';
import type { LabReply, LabRequest } from './labChild';

/** The phases and log lines that a call reported. */
export interface CallReport {
  phases: string[];
  log: string[];
}

type Name = 'backup' | 'planRestore' | 'restore' | 'recovery' | 'recover' | 'status' | 'resume';
type Parameters_<N extends Name> = Parameters<Operations[N]>[0];
type Result<N extends Name> = Awaited<ReturnType<Operations[N]>>;

/**
 * Runs operations inside the engines' network, because controllers are only reachable there, at their swarm addresses.
 */
export class LabOperations {
  readonly #child: ChildProcess;
  #last = 0;

  private constructor(child: ChildProcess) {
    this.#child = child;
    // Many calls listen at a time.
    child.setMaxListeners(50);
  }

  /** @param at the engine in whose network namespace the operations run */
  static start(at: RunningEngine, options: OperationsOptions): LabOperations {
    return new LabOperations(
      fork(join(__dirname, 'labChild.js'), [JSON.stringify(options)], {
        execPath: 'nsenter',
        execArgv: ['-t', String(at.node.pid), '--net', process.execPath],
        serialization: 'advanced',
      }),
    );
  }

  /** Calls an operation, and records its phases and log lines as they arrive. */
  call<N extends Name>(
    name: N,
    params: Parameters_<N>,
    { signal, told }: { signal?: AbortSignal; told?: CallReport } = {},
  ): Promise<Result<N>> {
    const id = ++this.#last;
    const child = this.#child;
    const post = (request: LabRequest): void => void child.send(request);
    const cancel = (): void => post({ type: 'cancel', id });
    signal?.addEventListener('abort', cancel);
    return new Promise<Result<N>>((resolve, reject) => {
      const removeListeners = (): void => {
        signal?.removeEventListener('abort', cancel);
        child.off('message', onReply).off('exit', ended);
      };
      const ended = (): void => {
        removeListeners();
        reject(new Error(`The process of ${name} ended`));
      };
      const onReply = (reply: LabReply): void => {
        if (reply.id !== id) return;
        if (reply.type === 'phase') told?.phases.push(reply.phase);
        else if (reply.type === 'log') told?.log.push(reply.line);
        else {
          removeListeners();
          if (reply.type === 'error') reject(fromErrorInfo(reply.error));
          else resolve(reply.result as Result<N>);
        }
      };
      child.on('message', onReply).once('exit', ended);
      post({ type: 'call', id, name, params });
    });
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await ended;
  }
}
