// execa takes long to load, so import this file with `await import()`.
import { accessSync, constants } from 'node:fs';
import { dirname } from 'node:path';
import { execa, type Options } from 'execa';
import { whichCommandSync } from 'which-command';
import { tryParse } from '../../core/util/catchErrors';
import { defined } from '../../core/util/defined';

/**
 * Starts a program without a shell, and with only the variables in `env`. On Windows it also runs batch files.
 *
 * Its result is an error if the program fails. That error contains the arguments and the output, so it must never
 * become a message or a cause.
 *
 * @returns undefined if an argument or a variable can't be passed, such as one with a zero byte
 */
export function startProgram(program: string, args: readonly string[], options: Options) {
  return tryParse(() =>
    execa(program, args, {
      ...options,
      cwd: options.cwd ?? workingFolder(),
      extendEnv: false,
      reject: false,
      stripFinalNewline: false,
      // Otherwise NODE_DEBUG could print secrets.
      verbose: 'none',
      // Otherwise execa would handle this process's signals.
      cleanup: false,
    }),
  );
}

/** On Windows, execa leaves a missing program to cmd.exe, which starts and then fails. Call this after a failure. */
export function isMissingOnWindows(
  program: string,
  { env, cwd }: Pick<Options, 'env'> & { cwd: string | undefined },
): boolean {
  if (process.platform !== 'win32') return false;
  const [, path] = Object.entries(env ?? {}).find(([name]) => /^path$/i.test(name)) ?? [];
  return whichCommandSync(program, defined({ cwd, path })) === undefined;
}

/** execa enters the working folder again. That fails if it was deleted, or belongs to another user, as after `sudo -u`. */
function workingFolder(): string {
  try {
    accessSync(process.cwd(), constants.X_OK);
    return process.cwd();
  } catch {
    return dirname(process.execPath);
  }
}
