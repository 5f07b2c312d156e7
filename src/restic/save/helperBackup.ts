import { EventEmitter, once } from 'node:events';
import { PassThrough, type Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { throwIfCancelled } from '../../core/errors';
import type { HelperShell, RunContext, SaveRequest } from '../../core/ports';
import { asError } from '../../core/util/catchErrors';
import { resticErrors } from '../errors';
import { lineSplitter } from '../output';
import { LOCKED_EXIT_CODE } from '../program';
import type { Repository } from '../repository';
import { BackupOutput } from './backupOutput';
import { stopIfUnreached } from './unreachedBucket';
import { DISMISSAL, FLUSHED, GATE_ARG, GATE_SCRIPT, READY } from '../helper/helperScripts';
import { runInHelper, STALL_MINUTES } from '../helper/helperRun';
import { serveRepository } from '../helper/tunnel';

/** restic has saved a snapshot, but could not read everything. */
const INCOMPLETE_EXIT_CODE = 3;
const KILLED_EXIT_CODE = 137;

/** One run of `restic backup` in a helper container. After a failure, the caller removes the container. */
export class HelperBackup {
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #events = new EventEmitter();
  readonly #output: BackupOutput;
  #stall: NodeJS.Timeout | undefined;
  #deleteUnindexed: (() => Promise<void>) | undefined;
  #progressSoFar = 0;
  #isDismissed = false;

  constructor(
    private readonly target: {
      repository: Repository;
      node: string;
      tag: string;
      shell: HelperShell;
      /** For the progress. With 0, restic looks at all files once more to add up their sizes. */
      expectedBytes: number;
    },
    private readonly request: SaveRequest,
    private readonly context: RunContext,
  ) {
    this.#signal = AbortSignal.any([context.signal, this.#stop.signal]);
    const watchBucket = stopIfUnreached(target.node, this.#stop);
    this.#output = new BackupOutput(request.contents, {
      status: ({ bytes_done: done, total_bytes: total, files_done: files }) => {
        if (done + total + files !== this.#progressSoFar) this.#stall?.refresh();
        this.#progressSoFar = done + total + files;
        context.progress({
          phase: request.phase,
          done,
          total: Math.max(done, total, target.expectedBytes),
          unit: 'bytes',
        });
      },
      allRead: () => this.#events.emit('allRead'),
      text: (line) => {
        context.log.debug(`restic on ${target.node}: ${this.#output.reason}`);
        watchBucket(line);
      },
    });
  }

  /** @throws `restic.failed`, `vault.*`, and the errors of the shell */
  async run(): Promise<BackupOutput> {
    this.context.progress({ phase: this.request.phase });
    this.#watchProgress();
    const stop = (error: unknown) => this.#stop.abort(error);
    const backup = this.#runRestic().catch(stop);
    await this.#runGate(backup).catch(stop);
    await backup;
    clearTimeout(this.#stall);
    // What stays is deleted by the next prune.
    if (this.#signal.aborted) await this.#deleteUnindexed?.().catch(() => undefined);
    throwIfCancelled(this.context.signal);
    if (this.#stop.signal.aborted) throw asError(this.#stop.signal.reason);
    return this.#output;
  }

  #watchProgress(): void {
    this.#stall = setTimeout(
      () => this.#stop.abort(this.#failure(`it made no progress for ${STALL_MINUTES} minutes`)),
      STALL_MINUTES * 60_000,
    );
  }

  async #runRestic(): Promise<void> {
    const { address } = this.target.repository.place;
    const signal = this.#signal;
    const code = await runInHelper(this.target, {
      args: this.#backupArgs(),
      onLine: this.#output.read,
      serve: (connection) => {
        this.#deleteUnindexed = serveRepository(
          address,
          connection,
          (error) => this.#stop.abort(error),
          signal,
        );
      },
      signal,
    });
    if (!this.#isDismissed) this.#checkExit(code);
  }

  #backupArgs(): string[] {
    const { contents, exclude, parent, around, stop } = this.request;
    const resumesPrograms = around !== undefined && (stop === undefined || stop.end !== undefined);
    return [
      'backup',
      '--json',
      '--cache-dir=/tmp/cache',
      `--host=${this.target.node}`,
      `--tag=${this.target.tag}`,
      // Without either, restic would choose a parent by itself.
      parent === undefined ? '--force' : `--parent=${parent}`,
      ...(around === undefined ? [] : [GATE_ARG]),
      ...(around === undefined && this.target.expectedBytes === 0 ? [] : ['--no-scan']),
      // It shows when all is read, but costs a line for each file.
      ...(resumesPrograms ? ['--verbose=2'] : []),
      ...exclude.map((pattern) => `--exclude=${pattern}`),
      ...contents.map(({ path }) => path),
    ];
  }

  /** Keeps restic waiting until `around` lets it read. @param backup resolves when restic has ended */
  async #runGate(backup: Promise<void>): Promise<void> {
    const { around } = this.request;
    if (around === undefined) return;
    const input = new PassThrough();
    const gate = this.#runScript(GATE_SCRIPT, input);
    const expect = async (line: string) => {
      if (await Promise.race([once(this.#events, line), gate])) return;
      throw this.#failure('its container could not flush the data');
    };
    await expect(READY);
    // The wait for other nodes is no stall.
    clearTimeout(this.#stall);
    const state = { hasRead: false };
    await around(async () => {
      state.hasRead = true;
      this.#watchProgress();
      const allRead = once(this.#events, 'allRead');
      input.write('\n');
      await expect(FLUSHED);
      await Promise.race([allRead, backup]);
    });
    if (state.hasRead) return;
    this.#isDismissed = true;
    this.#watchProgress();
    input.write(DISMISSAL);
    await gate;
  }

  /** The lines that the script prints for us become events. */
  async #runScript(script: string, input: Readable): Promise<undefined> {
    const { output } = await this.target.shell({
      command: ['sh', '-c', script],
      input,
      onErrorOutput: lineSplitter((line) => {
        if (line === READY || line === FLUSHED) this.#events.emit(line);
      }),
      signal: this.#signal,
    });
    await finished(output.resume());
  }

  #checkExit(code: number): void {
    const output = this.#output;
    if (code === KILLED_EXIT_CODE) {
      const next =
        'If nobody stopped the helper container, give that machine more memory, or exclude folders with very many files.';
      throw this.#failure('it was killed, which happens at a memory limit', next);
    }
    if (code === LOCKED_EXIT_CODE)
      throw resticErrors.locked({ message: this.#failure(output.reason).message });
    if (code !== 0 && code !== INCOMPLETE_EXIT_CODE)
      throw this.#failure(output.reason || `it exited with ${code}`);
    if (code === INCOMPLETE_EXIT_CODE && !output.hasErrors) output.addError('', output.reason);
  }

  #failure(reason: string, next?: string): Error {
    const message = `restic failed on ${this.target.node}: ${reason}.`;
    return resticErrors.failed({ message, ...(next !== undefined && { next }) });
  }
}
