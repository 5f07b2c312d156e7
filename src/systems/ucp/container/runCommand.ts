import { Readable, type Duplex } from 'node:stream';
import { abortError, coreErrors, throwIfCancelled } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
import { untilWritable } from '../../docker/engine/untilWritable';
import { Demultiplexer } from '../../docker/engine/demultiplex';
import { dockerErrors } from '../../docker/engine/errors';
import type { NodeEngine } from '../../docker/cluster/engines';
import type { UcpConnections } from '../api/connections';
import { ucpErrors } from '../errors';
import { UcpCommandLog, phaseOf, IdleWatch, type LogLine } from './output';
import { listRunningUcpContainers, clearSecondPhase } from './leftovers';
import { claimContainer, CommandCleanup } from './lifecycle';
import type { UcpCommand } from './commandContainer';

/** How long a container may take to exit after its output has ended. */
const EXIT_TIMEOUT_MS = 60_000;

interface UcpCommandRun {
  /**
   * The standard output. It ends only after the command has succeeded, and otherwise fails with `ucp.*` or `docker.*`.
   */
  stdout: Readable;
  /**
   * Resolves with the last log lines when the command has ended and its container is removed. Rejects when `stdout`
   * fails. `stdout` must be read meanwhile (call `stdout.resume()` to discard it).
   */
  done: Promise<{ log: readonly LogLine[] }>;
}

/**
 * Runs a UCP command on a manager. In every case, its container is removed at the end, and the UCP containers that it
 * stopped are started again. `connections.close()` waits for that.
 *
 * @throws `ucp.imageMissing`, `ucp.busy`, `docker.*`; later errors fail the output
 */
export async function runUcpCommand(
  connections: UcpConnections,
  on: NodeEngine,
  command: UcpCommand,
  context: RunContext,
): Promise<UcpCommandRun> {
  const { signal, log } = context;
  throwIfCancelled(signal);
  const stops = command.command === 'backup' && command.version.stopsContainers;
  const runningContainers = stops ? await listRunningUcpContainers(on.engine, signal) : [];
  const { container, journal } = await claimContainer(connections, on, command, context);
  const cleanup = new CommandCleanup(on, container, journal, log);
  // After a cancellation, the connection stays open until the container is removed. Otherwise a truncated input would
  // look complete.
  const connectionController = new AbortController();
  try {
    throwIfCancelled(signal);
    if (runningContainers.length > 0) await journal.add(...runningContainers);
    if (stops) {
      await clearSecondPhase(on.engine, signal);
      cleanup.hasSecondPhase = true;
    }
    const connection = await container.attach(connectionController.signal);
    connection.on('error', () => undefined);
    const { exit } = await container.start(connectionController.signal);
    exit.catch(() => undefined);
    const monitor = new CommandMonitor(
      connections,
      on,
      command,
      context,
      cleanup,
      connectionController,
    );
    return monitor.begin(connection, exit);
  } catch (error) {
    await cleanup.cleanUp();
    connectionController.abort();
    throw error;
  }
}

/** Monitors a running command. However the run ends, its container is removed before the output fails. */
class CommandMonitor {
  #failure: Error | undefined;

  constructor(
    private readonly connections: UcpConnections,
    private readonly on: NodeEngine,
    private readonly command: UcpCommand,
    private readonly context: RunContext,
    private readonly cleanup: CommandCleanup,
    private readonly connectionController: AbortController,
  ) {}

  begin(connection: Duplex, exit: Promise<number>): UcpCommandRun {
    const { command, context } = this;
    const { secrets, stdin, silence: idleTimeout } = command;
    const log = new UcpCommandLog(secrets, (line) => this.#reportLine(line));
    const output = new Demultiplexer(this.on.engine.where, (chunk) => log.push(chunk));
    const limit = idleTimeout ?? this.connections.connection.timeouts.silence;
    const silence = new IdleWatch(limit, connection, output, stdin !== undefined, () => {
      const lastMessage = log.lines.at(-1)?.message;
      this.#stop(
        ucpErrors.silent({
          message:
            `${this.#subject()} produced no output for ${limit} seconds and was stopped.${lastMessage === undefined ? '' : ` Its last message: ${lastMessage}`}`.replace(
              /[.\s]*$/,
              '.',
            ),
        }),
      );
    });
    const cancel = (): void => this.#stop(abortError(context.signal.reason));
    context.signal.addEventListener('abort', cancel, { once: true });
    if (context.signal.aborted) cancel();
    connection.once('error', (error) => {
      output.destroy(error);
    });
    connection.pipe(output);
    if (stdin !== undefined) {
      pipeInput(stdin, connection).catch((error: unknown) => this.#stop(asError(error)));
    }

    const follow = async (): Promise<void> => {
      const code = await this.#exitCode(exit);
      log.end();
      this.#assertSucceeded(code, log);
      // The run is done only when UCP's containers run again.
      await this.cleanup.cleanUp();
    };
    async function* bytes(): AsyncGenerator<Buffer> {
      yield* output as AsyncIterable<Buffer>;
      await follow();
    }
    const release = (): void => {
      silence.stop();
      context.signal.removeEventListener('abort', cancel);
      this.connectionController.abort();
      stdin?.destroy();
    };
    const guarded = this.#withCleanup(bytes(), release);
    const stdout = Readable.from(guarded, { objectMode: false, highWaterMark: 1024 * 1024 });
    const done = new Promise<{ log: readonly LogLine[] }>((resolve, reject) => {
      stdout.once('end', () => resolve({ log: log.lines }));
      stdout.once('error', reject);
      stdout.once('close', () => {
        // If the reader closes the stream, the run is cancelled.
        cancel();
        void this.cleanup.finished.then(release);
        reject(this.#failure ?? coreErrors.cancelled({ message: 'Cancelled.' }));
      });
    });
    done.catch(() => undefined);
    this.connections.engines.keepOpenUntil(this.cleanup.finished);
    return { stdout, done };
  }

  /** Rethrows the first failure, after the cleanup. */
  async *#withCleanup(source: AsyncGenerator<Buffer>, release: () => void): AsyncGenerator<Buffer> {
    try {
      yield* source;
    } catch (error) {
      this.#failure ??= asError(error);
    } finally {
      await this.cleanup.cleanUp();
      release();
    }
    const { problems } = this.cleanup;
    if (problems.length > 0) {
      const before = this.#failure === undefined ? '' : `${this.#failure.message} `;
      throw ucpErrors.notStarted({
        message: `${before}On ${this.on.node}, some containers that ran before are not running: ${problems.join('; ')}`,
        cause: this.#failure,
      });
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Removes the container first, and only then closes its input and output. */
  #stop(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    void this.cleanup.cleanUp().then(() => this.connectionController.abort());
  }

  async #exitCode(exit: Promise<number>): Promise<number> {
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<undefined>((resolve) => {
      timer = setTimeout(() => resolve(undefined), EXIT_TIMEOUT_MS);
    });
    try {
      const code = await Promise.race([exit, timeout]);
      if (code !== undefined) return code;
      throw dockerErrors.cut({
        message: `The engine on ${this.on.node} ended the output of a container, but does not report that the container has ended. Cluster Backup was trying to ${this.command.purpose}.`,
      });
    } finally {
      clearTimeout(timer);
    }
  }

  #assertSucceeded(code: number, log: UcpCommandLog): void {
    if (code === 0 && log.fatal === undefined) return;
    const reason = log.reason?.replace(/[.\s]+$/, '') ?? 'no reason given';
    const outcome =
      code === 0 ? 'ended with exit code 0, but reported an error' : `failed (exit code ${code})`;
    throw (
      this.command.errorFor?.(reason) ??
      ucpErrors.failed({ message: `${this.#subject()} ${outcome}: ${reason}.` })
    );
  }

  #reportLine(line: LogLine): void {
    const { log, progress } = this.context;
    const text = `${this.command.version.title} on ${this.on.node}: ${line.message}`;
    if (line.level === 'debug' || line.level === 'info') log.debug(text);
    else if (line.level === 'warning') log.warn(text);
    else log.error(text);
    const phase = phaseOf(line);
    if (phase !== undefined) progress({ phase });
  }

  #subject(): string {
    const { command, version } = this.command;
    return `The ${command} of ${version.title} on ${this.on.node}`;
  }
}

/** Writes the source to the container's input, and ends the input only if the source ended normally. */
async function pipeInput(source: Readable, connection: Duplex): Promise<void> {
  for await (const chunk of source as AsyncIterable<Buffer>) {
    if (connection.destroyed) return;
    if (connection.write(chunk)) continue;
    await untilWritable(connection);
  }
  connection.end();
}
