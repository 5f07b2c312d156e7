import { spawn } from 'node:child_process';
import { throwIfCancelled, coreErrors, messageOf } from '../../core/errors';
import { shellScript } from '../../text/script';
import type { Environment } from './http/settings';
import { readSmallText } from '../../host/fs/smallFile';
import { poll } from '../../core/util/poll';
import runUntilStdinCloses from './runUntilStdinCloses.sh';

/** How long a rehearsal system may take until it responds. */
const START_TIMEOUT_MS = 60_000;
const MAX_OUTPUT_LENGTH = 2000;

/** Runs its arguments as a program until standard input closes. It then deletes the folder in `$0`, if there is one. */
export const RUN_UNTIL_STDIN_CLOSES = shellScript([runUntilStdinCloses]);

/** A program that was started for a rehearsal. */
export interface RehearsalProgram {
  /** Returns the program's last output line once it has ended. */
  ended: () => { words: string } | undefined;
  stop: () => Promise<void>;
}

export interface LocalProgram extends RehearsalProgram {
  /** The end of the program's output so far. */
  output: () => string;
}

/** Starts a program that ends with this process at the latest. Its folder is then deleted. */
export function startRehearsalProgram(
  folder: string,
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): LocalProgram {
  const isWindows = process.platform === 'win32';
  const shellArgs = ['-c', RUN_UNTIL_STDIN_CLOSES, folder, program, ...args];
  const child = spawn(isWindows ? program : '/bin/sh', isWindows ? args : shellArgs, {
    env: { ...env },
    stdio: 'pipe',
    windowsHide: true,
  });
  child.stdin.on('error', () => undefined);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream
      .setEncoding('utf8')
      .on('data', (text: string) => (output = (output + text).slice(-MAX_OUTPUT_LENGTH)));
  }
  let end: { words: string } | undefined;
  const exited = new Promise<void>((resolve) => {
    child.once('error', ({ message }) => {
      end = { words: message };
      resolve();
    });
    child.once('close', () => {
      end ??= { words: lastOutputLine(output) };
      resolve();
    });
  });
  return {
    ended: () => end,
    output: () => output,
    stop: async () => {
      if (isWindows) child.kill('SIGKILL');
      child.stdin.end();
      await exited;
    },
  };
}

/**
 * Returns the licence of an Enterprise edition as a variable. A file is read here, because a temporary server can have
 * another working folder and root folder.
 *
 * @param prefix of the product's environment variables
 */
export async function licenceVariable(
  prefix: string,
  env: Environment,
): Promise<Record<string, string>> {
  const name = `${prefix}_LICENSE`;
  const path = env[`${name}_PATH`];
  if (env[name]) return { [name]: env[name] };
  if (!path) return {};
  try {
    return { [name]: (await readSmallText(path)).trim() };
  } catch (cause) {
    throw coreErrors.unsupported({
      message: `The licence in ${name}_PATH can't be read: ${messageOf(cause)}`,
      next: `Correct ${name}_PATH, or unset it for a free edition.`,
      cause,
    });
  }
}

export function lastOutputLine(output: string): string {
  return output.trim().split('\n').at(-1) ?? '';
}

/**
 * Polls until `probe` succeeds, the program ends, or the time is up.
 *
 * @returns undefined on success, otherwise the reason for the failure
 */
export async function waitOrExplainFailure(
  probe: () => Promise<boolean>,
  ended: () => { words: string } | undefined,
  signal: AbortSignal,
  timeoutMs = START_TIMEOUT_MS,
): Promise<string | undefined> {
  const seconds = timeoutMs / 1000;
  const read = async () => {
    throwIfCancelled(signal);
    return ended()?.words ?? (await probe());
  };
  const result = await poll(read, { seconds, signal });
  if (result === true) return undefined;
  return result === false ? `it did not respond within ${seconds} seconds` : result;
}
