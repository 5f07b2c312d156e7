import type { ChildProcessByStdio } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { once } from 'node:events';
import { delimiter, join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
// On Windows, cross-spawn finds batch files such as npm's, and quotes their arguments.
import { spawn } from 'cross-spawn';
import { defined } from '../../src/core/util/defined';
import { removeOnExit, signalGroup } from './cleanup';

/** A program that runs in the background until it is stopped. */
export interface RunningProcess {
  readonly pid: number;
  /** Returns the latest output, for error messages. */
  readonly output: () => string;
  /** Whether it has ended, by itself or by `stop`. */
  readonly ended: () => boolean;
  /** Resolves when it ends. */
  readonly end: Promise<void>;
  /** Sends the signal, and SIGKILL if the process does not exit in time. */
  readonly stop: (signal?: NodeJS.Signals) => Promise<void>;
}

export interface StartOptions {
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  onLine?: (line: string) => void;
  /** How long `stop` waits before it sends SIGKILL. */
  stopTimeoutMs?: number;
}

const MAX_OUTPUT_CHARS = 64 * 1024;
const isWindows = process.platform === 'win32';

/** The full path of a program on PATH. */
export function findOnPath(name: string, path = process.env['PATH'] ?? ''): string | undefined {
  const endings = isWindows ? (process.env['PATHEXT'] ?? '.EXE;.CMD').split(';') : [''];
  for (const folder of path.split(delimiter)) {
    if (folder === '') continue;
    for (const ending of endings) {
      const file = join(folder, name + ending);
      try {
        accessSync(file, constants.X_OK);
        if (statSync(file).isFile()) return file;
      } catch {
        // Not in this folder.
      }
    }
  }
  return undefined;
}

/** Starts a program in a process group of its own. It never outlives this process. */
export function startProcess(
  program: string,
  args: readonly string[],
  options: StartOptions = {},
): RunningProcess {
  const [command, commandArgs] = withParentDeathSignal(program, args);
  const child = spawn(command, commandArgs, {
    detached: !isWindows,
    windowsHide: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    ...defined({ cwd: options.cwd, env: options.env }),
  }) as ChildProcessByStdio<null, Readable, Readable>;
  let text = '';
  let rest = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      text = (text + chunk).slice(-MAX_OUTPUT_CHARS);
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) options.onLine?.(line);
    });
  }
  let ended = false;
  const unregister = removeOnExit({ child });
  const end = new Promise<void>((resolve) => {
    const done = (): void => {
      ended = true;
      // Kill its children too.
      signalGroup(child, 'SIGKILL');
      void unregister();
      resolve();
    };
    child.once('error', (error) => {
      text += error.message;
      if (child.pid === undefined) done();
    });
    child.once('exit', done);
  });
  const stop = async (signal: NodeJS.Signals = 'SIGTERM'): Promise<void> => {
    if (ended) return;
    signalGroup(child, signal);
    const timer = setTimeout(() => signalGroup(child, 'SIGKILL'), options.stopTimeoutMs ?? 5000);
    await end;
    clearTimeout(timer);
  };
  return { pid: child.pid ?? -1, output: () => text, ended: () => ended, end, stop };
}

// Uses setpriv, if available, so that the kernel kills the program even when this process gets SIGKILL.
function withParentDeathSignal(program: string, args: readonly string[]): [string, string[]] {
  const setpriv = process.platform === 'linux' ? findOnPath('setpriv') : undefined;
  if (setpriv === undefined) return [program, [...args]];
  return [setpriv, ['--pdeathsig', 'KILL', '--', program, ...args]];
}

/** Runs a program and returns its stdout. If it fails, the error includes its output. */
export async function run(
  program: string,
  args: readonly string[],
  options: { cwd?: string; env?: NodeJS.ProcessEnv; input?: string } = {},
): Promise<string> {
  const [command, commandArgs] = withParentDeathSignal(program, args);
  const child = spawn(command, commandArgs, {
    detached: !isWindows,
    windowsHide: true,
    stdio: ['pipe', 'pipe', 'pipe'],
    ...defined({ cwd: options.cwd, env: options.env }),
  }) as ChildProcessByStdio<Writable, Readable, Readable>;
  const unregister = removeOnExit({ child });
  let out = '';
  let all = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    out += chunk;
    all += chunk;
  });
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (all += chunk));
  child.stdin.on('error', () => undefined);
  child.stdin.end(options.input ?? '');
  const [code, signal] = (await once(child, 'close').finally(unregister)) as [
    number | null,
    NodeJS.Signals | null,
  ];
  if (code !== 0) {
    const outcome = code === null ? `was ended by ${signal ?? 'a signal'}` : `ended with ${code}`;
    throw new Error(`${[program, ...args].join(' ')} ${outcome}:\n${all.slice(-4000)}`);
  }
  return out;
}

/**
 * Returns this process's environment without the variables that npm sets for a script. A nested npm would mistake them
 * for its own settings.
 */
export function plainEnvironment(env = process.env): NodeJS.ProcessEnv {
  const inherited =
    /^(npm_(package|lifecycle)_|npm_config_(local_prefix|prefix|global_prefix)$|npm_(command|execpath|node_execpath)$|INIT_CWD$|VSCODE_|ELECTRON_RUN_AS_NODE$|NODE_OPTIONS$)/;
  return Object.fromEntries(Object.entries(env).filter(([name]) => !inherited.test(name)));
}

/** The Node.js that the command line needs. In the extension host, `process.execPath` is the editor's older one. */
export const installedNode = (): string => findOnPath('node') ?? process.execPath;
