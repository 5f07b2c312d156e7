import type { Duplex, Readable } from 'node:stream';
import * as z from 'zod';
import { defined } from '../../../../core/defined';
import { createdSchema } from '../cluster/wire';
import { Demultiplexer } from './demultiplex';
import type { DockerEngine, EngineRequest } from './engine';

/** Characters of standard error that are kept for messages. */
const WORDS = 2000;
/** Milliseconds for asking how a command ended. */
const MUST = 30_000;
/** Less output (bytes) counts as none. */
const PROGRESS = 1024;

const endSchema = z.looseObject({ Running: z.boolean(), ExitCode: z.number().nullish() });

/** A command in a running container. */
export interface ContainerCommand {
  command: readonly string[];
  /** As `docker exec --user` takes it; the container's own user when left out. */
  user?: string;
  /** For messages: "read a secret". */
  purpose: string;
  signal: AbortSignal;
  /** Seconds with almost no output after which it counts as stuck. `Infinity`: no limit. */
  idle?: number;
  /** Standard input; none when left out. */
  input?: Readable;
}

/** A command that runs in a container. Read `output` to its end, then ask how it ended. */
export interface RunningCommand {
  /** Standard output. Fails when the engine goes away. */
  output: Readable;
  /** The exit code, and the end of what was written to standard error. */
  end(): Promise<{ code: number; errors: string }>;
}

/**
 * Runs a command in a container and gives its output as it comes. Neither the command nor its output is logged.
 *
 * @throws `docker.*`; as `EngineStatusError` where the container does not run
 */
export async function runInContainer(
  engine: DockerEngine,
  container: string,
  { command, user, purpose, signal, idle = Infinity, input }: ContainerCommand,
): Promise<RunningCommand> {
  const { Id } = await engine.json(
    `/containers/${encodeURIComponent(container)}/exec`,
    {
      method: 'POST',
      body: {
        AttachStdin: input !== undefined,
        AttachStdout: true,
        AttachStderr: true,
        Cmd: command,
        ...defined({ User: user }),
      },
      purpose,
      signal,
    },
    createdSchema,
  );
  const path = `/exec/${Id}/start`;
  const options = { Detach: false, Tty: false };
  const request: EngineRequest = {
    method: 'POST',
    body: options,
    purpose,
    signal,
    idle,
    leastBytes: PROGRESS,
  };
  const body =
    input === undefined
      ? (await engine.stream(path, request)).body
      : fed(await engine.attach(path, request), input);
  let errors = '';
  const output = new Demultiplexer(engine.where, (chunk) => {
    errors = (errors + chunk.toString('utf8')).slice(-WORDS);
  });
  body.once('error', (error) => output.destroy(error));
  output.once('close', () => body.destroy());
  body.pipe(output);
  return {
    output,
    async end() {
      const request = { purpose, signal: AbortSignal.timeout(MUST) };
      const { Running, ExitCode } = await engine.json(`/exec/${Id}/json`, request, endSchema);
      // An engine that was stopped ends the output, too.
      if (Running) return { code: -1, errors: errors || 'it has not ended' };
      return { code: ExitCode ?? -1, errors: errors.trim() };
    },
  };
}

/** A command may end before it has read all of its input. */
function fed(connection: Duplex, input: Readable): Duplex {
  input.once('error', (error) => connection.destroy(error));
  input.pipe(connection);
  connection.once('close', () => input.destroy());
  return connection;
}
