import { throwIfCancelled } from '../../core/errors';
import { defined } from '../../core/util/defined';
import type { Environment } from '../../core/util/environment';
import { withLinkedSignal } from '../../core/util/linkedSignal';
import { counted } from '../../text/figures';

interface ProgramOptions {
  /** All of its variables. By default, those of this process. */
  env?: Environment;
  cwd?: string;
  input?: string;
  timeoutMs?: number;
  /** For each of its two outputs. */
  maxOutputMiB?: number;
  signal?: AbortSignal;
}

export interface ProgramResult {
  stdout: string;
  /** Complete only after a failure. */
  stderr: string;
  /** Undefined if the program has not ended by itself. */
  exitCode: number | undefined;
  hasStarted: boolean;
  /** Continues a sentence that begins with the program's name. It has no arguments and no output. Undefined on success. */
  failure: string | undefined;
}

/**
 * Runs a program to its end. A cancellation or a limit kills it at once. Programs whose output is streamed, or that
 * outlive the call, use Node's `spawn`.
 *
 * @throws only `core.cancelled` or `core.timeout`, from `signal`
 */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<ProgramResult> {
  const { env = process.env, cwd, input, timeoutMs, maxOutputMiB = 16 } = options;
  const { signal = new AbortController().signal } = options;
  const { isMissingOnWindows, startProgram } = await import('./startProgram');
  throwIfCancelled(signal);
  return withLinkedSignal(signal, async (stop, controller) => {
    const running = startProgram(program, args, {
      env,
      ...defined({ cwd }),
      ...(input === undefined ? { stdin: 'ignore' } : { input }),
      maxBuffer: maxOutputMiB * 2 ** 20,
      cancelSignal: stop,
      killSignal: 'SIGKILL',
    });
    if (running === undefined) return notStarted('EINVAL');
    // execa waits for the pipes, which a process that the program has started may keep open.
    const child = running.nodeChildProcess;
    child.once('exit', (code) => code === 0 && child.stderr?.destroy());
    stop.addEventListener('abort', () => child.stdio.forEach((pipe) => pipe?.destroy()));
    const timer = timeoutMs && setTimeout(() => controller.abort(), timeoutMs);
    const result = await running;
    clearTimeout(timer);
    throwIfCancelled(signal);
    if (running.pid === undefined) return notStarted(result.code);
    const { stdout, stderr, exitCode } = result;
    const ended = (failure?: string) => ({
      stdout: typeof stdout === 'string' ? stdout : '',
      stderr: typeof stderr === 'string' ? stderr : '',
      exitCode,
      hasStarted: true,
      failure,
    });
    if (result.isMaxBuffer) return ended(`printed more than ${maxOutputMiB} MiB`);
    if (stop.aborted)
      return ended(`did not finish within ${counted((timeoutMs ?? 0) / 1000, 'second')}`);
    if (!result.failed) return ended();
    if (isMissingOnWindows(program, { env, cwd })) return notStarted('ENOENT');
    return ended(`ended with ${result.signal ?? `exit code ${exitCode ?? '?'}`}`);
  });
}

function notStarted(code = 'unknown'): ProgramResult {
  const failure = `could not be started (${code})`;
  return { stdout: '', stderr: '', exitCode: undefined, hasStarted: false, failure };
}
