import type { ChildProcess, ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { basename, extname, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import spawn from 'cross-spawn';
import { StringDecoder } from 'node:string_decoder';
import { agentErrors } from '../../core/agent/problem';
import { throwIfCancelled } from '../../core/errors';
import type { Log } from '../../core/ports';
import { redact } from '../../core/redact';
import { open } from '../../vault/patient';

export interface HookCommand {
  /** Program and arguments. */
  command: readonly string[];
  env: Record<string, string | undefined>;
  /** Where it runs, absolute; relative paths of the program are meant from there. */
  folder: string;
  /** Milliseconds. */
  timeout: number;
  /** Taken out of what it prints. */
  secrets: readonly string[];
  /** Milliseconds between the request to end and the end by force. Default: 5 seconds. */
  grace?: number;
}

const GRACE_MS = 5_000;
/** Output may come from what the hook left running: it is not waited for any longer than this. */
const DRAIN_MS = 500;
const isWindows = process.platform === 'win32';

/**
 * Runs a hook's program to its end, without a shell and without input; what it prints goes to the log. At the end of its
 * time, or when cancelled, it is ended with all that it started.
 *
 * @throws `agent.hookFailed`, `agent.hookTimeout`, `agent.hookNotStarted`, `core.cancelled`
 */
export async function runCommand(hook: HookCommand, log: Log, signal: AbortSignal): Promise<void> {
  throwIfCancelled(signal);
  const [program = '', ...args] = hook.command;
  const name = basename(program);
  if (isWindows) await mustBeRunnable(resolve(hook.folder, program));
  const child = spawn(program, args, {
    cwd: hook.folder,
    env: hook.env,
    stdio: ['ignore', 'pipe', 'pipe'],
    // A group of its own, so that all of it can be ended.
    detached: !isWindows,
    windowsHide: true,
  }) as ChildProcessByStdio<null, Readable, Readable>;
  const output = linesOf([child.stdout, child.stderr], (line) =>
    log.info(`${name}: ${redact(line, hook.secrets)}`),
  );
  const limit = AbortSignal.timeout(hook.timeout);
  const ended = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  const stop = stopping(child, AbortSignal.any([signal, limit]), hook.grace ?? GRACE_MS);
  try {
    const [code, killedBy] = await ended;
    await Promise.race([once(child, 'close'), delay(DRAIN_MS, undefined, { ref: false })]);
    throwIfCancelled(signal);
    if (limit.aborted) {
      const message = `The hook "${name}" was stopped: it took longer than ${hook.timeout / 1000} seconds.`;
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

/** What runs scripts that Windows would open in an editor, or run by another program than the one meant. */
const RUN_BY: Readonly<Record<string, readonly string[]>> = {
  '.ps1': ['powershell', '-File'],
  '.js': ['node'],
  '.cjs': ['node'],
  '.mjs': ['node'],
  '.py': ['python'],
  '.sh': ['bash'],
};

/** Batch files run as they are, and scripts whose first line names their program. */
async function mustBeRunnable(path: string): Promise<void> {
  const runBy = RUN_BY[extname(path).toLowerCase()];
  if (runBy === undefined || (await beginning(path)) === '#!') return;
  const name = basename(path);
  throw agentErrors.hookNotStarted({
    message: `The hook "${name}" is a script without an interpreter.`,
    next: `Put its interpreter first: "command": ${JSON.stringify([...runBy, name])}.`,
  });
}

async function beginning(path: string): Promise<string> {
  const file = await open(path).catch(() => undefined);
  if (file === undefined) return '';
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(2), 0, 2, 0);
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Ends the child's group once the signal is aborted. What is given back waits for that to be over. */
function stopping(child: ChildProcess, signal: AbortSignal, grace: number): () => Promise<void> {
  let stopped: Promise<void> | undefined;
  const stop = () => {
    stopped ??= endGroup(child, grace);
  };
  signal.addEventListener('abort', stop);
  return async () => {
    signal.removeEventListener('abort', stop);
    await stopped;
  };
}

async function endGroup(child: ChildProcess, grace: number): Promise<void> {
  if (!signalGroup(child, 'SIGTERM')) return;
  const until = performance.now() + grace;
  while (performance.now() < until && signalGroup(child, 0)) await delay(20);
  signalGroup(child, 'SIGKILL');
}

/** Whether there was anybody to be told. */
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

/** How much of a hook's output is kept, in bytes. */
export const OUTPUT_BYTES = 64 * 1024;

/**
 * Hands out what a hook prints, line by line, up to a limit; the rest is read and dropped, so that a hook is never held
 * up by a full pipe.
 *
 * @param limit bytes
 */
export function linesOf(
  streams: readonly Readable[],
  line: (text: string) => void,
  limit = OUTPUT_BYTES,
): { end(): void } {
  let left = limit;
  const ends = streams.map((stream) => {
    const decoder = new StringDecoder('utf8');
    let rest = '';
    stream.on('error', () => undefined);
    stream.on('data', (chunk: Buffer) => {
      if (left <= 0) return;
      const taken = chunk.subarray(0, left);
      left -= chunk.length;
      const lines = (rest + decoder.write(taken)).split(/\r?\n/);
      rest = lines.pop() ?? '';
      lines.forEach(line);
      if (left >= 0) return;
      if (rest !== '') line(rest);
      rest = '';
      line(`… (cut off after ${limit} bytes)`);
    });
    return () => {
      if (rest !== '') line(rest);
      rest = '';
    };
  });
  return { end: () => ends.forEach((end) => end()) };
}
