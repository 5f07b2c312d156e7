import { basename, extname, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { agentErrors } from '../../core/agent/clusterProblem';
import { throwIfCancelled } from '../../core/errors';
import type { Log } from '../../core/ports';
import { redact } from '../../core/util/redact';
import { open } from '../../host/fs/retryingFs';
import { poll } from '../../core/util/poll';
import { withTimeLimit } from '../../core/util/timeLimit';

export interface HookCommand {
  /** Program and arguments. */
  command: readonly string[];
  env: Record<string, string | undefined>;
  /** The absolute working directory. A relative program path is resolved against it. */
  folder: string;
  timeoutMs: number;
  /** Values to redact from the output. */
  secrets: readonly string[];
  /** The time between SIGTERM and SIGKILL. Default: 5 seconds. */
  graceMs?: number;
}

const GRACE_MS = 5_000;
/** How long to wait for output after the hook exits. A process that it left running may keep the pipes open. */
const DRAIN_MS = 500;
const isWindows = process.platform === 'win32';

/**
 * Runs a hook's program without a shell or input, and logs its output. On timeout or cancellation, it is killed with
 * all its child processes.
 *
 * @throws `agent.hookFailed`, `agent.hookTimeout`, `agent.hookNotStarted`, `core.cancelled`
 */
export async function runHookCommand(
  hook: HookCommand,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  const [program = '', ...args] = hook.command;
  const name = basename(program);
  if (isWindows) await assertRunnable(resolve(hook.folder, program));
  const { isMissingOnWindows, startProgram } = await import('../../host/programs/startProgram');
  throwIfCancelled(signal);
  const notStarted = (code = 'unknown') =>
    agentErrors.hookNotStarted({ message: `The hook "${name}" could not be started (${code}).` });
  const { graceMs = GRACE_MS } = hook;
  const stop = withTimeLimit(signal, hook.timeoutMs);
  const running = startProgram(program, args, {
    cwd: hook.folder,
    env: hook.env,
    stdin: 'ignore',
    buffer: false,
    cancelSignal: stop,
    killDescendants: true,
    forceKillAfterDelay: graceMs,
  });
  if (running === undefined) throw notStarted('EINVAL');
  const child = running.nodeChildProcess;
  const pipes = [child.stdout, child.stderr].filter((pipe) => pipe !== null);
  const output = forwardLines(pipes, (line) => log.info(`${name}: ${redact(line, hook.secrets)}`));
  child.once('exit', () => {
    const closePipes = () => pipes.forEach((pipe) => pipe.destroy());
    setTimeout(closePipes, stop.aborted ? graceMs + DRAIN_MS : DRAIN_MS).unref();
  });
  const result = await running;
  output.end();
  // execa has not waited for child processes that write elsewhere.
  if (result.isCanceled && !(await poll(() => !running.kill(0), { seconds: graceMs / 1000 })))
    running.kill('SIGKILL');
  throwIfCancelled(signal);
  if (running.pid === undefined) throw notStarted(result.code);
  if (result.isCanceled) {
    const message = `The hook "${name}" was stopped: it took longer than ${hook.timeoutMs / 1000} seconds.`;
    throw agentErrors.hookTimeout({ message });
  }
  if (result.exitCode === 0) return;
  if (isMissingOnWindows(program, { env: hook.env, cwd: hook.folder })) throw notStarted('ENOENT');
  const how = result.signal ? `by ${result.signal}` : `with exit code ${result.exitCode ?? '?'}`;
  throw agentErrors.hookFailed({ message: `The hook "${name}" ended ${how}.` });
}

/** Interpreters for scripts that Windows would open in an editor or run with the wrong program. */
const INTERPRETERS: Readonly<Record<string, readonly string[]>> = {
  '.ps1': ['powershell', '-File'],
  '.js': ['node'],
  '.cjs': ['node'],
  '.mjs': ['node'],
  '.py': ['python'],
  '.sh': ['bash'],
};

/** Rejects a script that needs an interpreter. Batch files and scripts with a `#!` line run as they are. */
async function assertRunnable(path: string): Promise<void> {
  const interpreter = INTERPRETERS[extname(path).toLowerCase()];
  if (interpreter === undefined || (await readFirstTwoBytes(path)) === '#!') return;
  const name = basename(path);
  throw agentErrors.hookNotStarted({
    message: `The hook "${name}" is a script without an interpreter.`,
    next: `Put its interpreter first: "command": ${JSON.stringify([...interpreter, name])}.`,
  });
}

async function readFirstTwoBytes(path: string): Promise<string> {
  const file = await open(path).catch(() => undefined);
  if (file === undefined) return '';
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(2), 0, 2, 0);
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await file.close();
  }
}

export const MAX_OUTPUT_BYTES = 64 * 1024;

/**
 * Passes a hook's output to a callback line by line, up to a limit. The rest is read and dropped, so that a full pipe
 * never blocks the hook.
 */
function forwardLines(
  streams: readonly Readable[],
  onLine: (text: string) => void,
  maxBytes = MAX_OUTPUT_BYTES,
): { end(): void } {
  let bytesLeft = maxBytes;
  const ends = streams.map((stream) => {
    const decoder = new StringDecoder('utf8');
    let rest = '';
    stream.on('error', () => undefined);
    stream.on('data', (chunk: Buffer) => {
      if (bytesLeft <= 0) return;
      const taken = chunk.subarray(0, bytesLeft);
      bytesLeft -= chunk.length;
      const lines = (rest + decoder.write(taken)).split(/\r?\n/);
      rest = lines.pop() ?? '';
      lines.forEach(onLine);
      if (bytesLeft >= 0) return;
      if (rest !== '') onLine(rest);
      rest = '';
      onLine(`… (cut off after ${maxBytes} bytes)`);
    });
    return () => {
      if (rest !== '') onLine(rest);
      rest = '';
    };
  });
  return { end: () => ends.forEach((end) => end()) };
}
