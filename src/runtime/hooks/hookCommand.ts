import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { basename, extname, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { spawn } from 'cross-spawn';
import { StringDecoder } from 'node:string_decoder';
import { agentErrors } from '../../core/agent/clusterProblem';
import { throwIfCancelled } from '../../core/errors';
import type { Log } from '../../core/ports';
import { redact } from '../../core/util/redact';
import { open } from '../../host/fs/retryingFs';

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
  throwIfCancelled(signal);
  const [program = '', ...args] = hook.command;
  const name = basename(program);
  if (isWindows) await assertRunnable(resolve(hook.folder, program));
  const child = spawn(program, args, {
    cwd: hook.folder,
    env: hook.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    // A separate process group, so that its children can be killed too.
    detached: !isWindows,
    windowsHide: true,
  });
  const output = forwardLines([child.stdout, child.stderr], (line) =>
    log.info(`${name}: ${redact(line, hook.secrets)}`),
  );
  const timeoutSignal = AbortSignal.timeout(hook.timeoutMs);
  const ended = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  // If the output has ended first, `close` follows `exit` at once, and a later listener would miss it.
  const closed = new Promise((resolve) => child.once('close', resolve));
  const stop = killOnAbort(
    child,
    AbortSignal.any([signal, timeoutSignal]),
    hook.graceMs ?? GRACE_MS,
  );
  try {
    const [code, killedBy] = await ended;
    await Promise.race([closed, delay(DRAIN_MS, undefined, { ref: false })]);
    throwIfCancelled(signal);
    if (timeoutSignal.aborted) {
      const message = `The hook "${name}" was stopped: it took longer than ${hook.timeoutMs / 1000} seconds.`;
      throw agentErrors.hookTimeout({ message });
    }
    if (code === 0) return;
    const how = killedBy === null ? `with exit code ${code ?? '?'}` : `by ${killedBy}`;
    throw agentErrors.hookFailed({ message: `The hook "${name}" ended ${how}.` });
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall?.startsWith('spawn') !== true) throw error;
    throw agentErrors.hookNotStarted({
      message: `The hook "${name}" could not be started (${code ?? 'unknown'}).`,
      cause: error,
    });
  } finally {
    await stop();
    output.end();
    child.stdout.destroy();
    child.stderr.destroy();
  }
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

/** Kills the child's process group when the signal is aborted. The returned function waits until that is done. */
function killOnAbort(
  child: ChildProcess,
  signal: AbortSignal,
  graceMs: number,
): () => Promise<void> {
  let stopped: Promise<void> | undefined;
  const stop = () => {
    stopped ??= killGroup(child, graceMs);
  };
  signal.addEventListener('abort', stop);
  return async () => {
    signal.removeEventListener('abort', stop);
    await stopped;
  };
}

async function killGroup(child: ChildProcess, graceMs: number): Promise<void> {
  if (!signalGroup(child, 'SIGTERM')) return;
  const until = performance.now() + graceMs;
  while (performance.now() < until && signalGroup(child, 0)) await delay(20);
  signalGroup(child, 'SIGKILL');
}

/** Returns whether a process received the signal. */
function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals | 0): boolean {
  if (pid === undefined) return false;
  if (isWindows && signal !== 0) {
    spawn('taskkill', ['/pid', String(pid), '/T', '/F'], { stdio: 'ignore', windowsHide: true }).on(
      'error',
      () => undefined,
    );
    return true;
  }
  try {
    return process.kill(isWindows ? pid : -pid, signal);
  } catch {
    return false;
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
