import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { throwIfCancelled } from '../core/errors';
import { asError } from '../core/util/catchErrors';
import { homeFolder } from '../core/util/home';
import { runProgram } from '../host/programs/runProgram';
import { resticErrors } from './errors';
import { lineSplitter, reasonOf, versionProblem } from './output';

const VERSION_TIMEOUT_MS = 60_000;
const NO_REPOSITORY_EXIT_CODE = 10;
export const LOCKED_EXIT_CODE = 11;

/** Where a downloaded restic is stored. A server gets its restic in the same place. */
export function downloadedRestic(platform = process.platform): string {
  const folder =
    process.env['CLUSTER_BACKUP_HOME'] || resolve(homeFolder(), '.local/share/cluster-backup');
  return resolve(folder, 'program/bin', platform === 'win32' ? 'restic.exe' : 'restic');
}

/** The downloaded one comes first, because that on the PATH may be too old. */
function resticProgram(): string {
  return existsSync(downloadedRestic()) ? downloadedRestic() : 'restic';
}

/** @throws `restic.missing` */
export async function assertResticInstalled(signal: AbortSignal): Promise<void> {
  const options = { signal, timeoutMs: VERSION_TIMEOUT_MS, env: ownEnvironment() };
  const { stdout } = await runProgram(resticProgram(), ['version'], options);
  const problem = versionProblem(stdout);
  if (problem === undefined) return;
  throw resticErrors.missing({
    message: `Incremental backups need restic 0.18 or later, and this machine ${problem}.`,
  });
}

/** The user's own settings for restic would lead to another repository or password. */
function ownEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^RESTIC_/i.test(name)),
  );
}

export interface ResticRun {
  args: readonly string[];
  env: NodeJS.ProcessEnv;
  /** Completes "restic could not …". */
  purpose: string;
  cwd?: string | undefined;
  input?: AsyncIterable<Buffer> | undefined;
  onStart?: ((pid: number) => void) | undefined;
  onErrorLine?: ((line: string) => void) | undefined;
  signal: AbortSignal;
}

/**
 * Runs this machine's restic, and streams its output. The stream ends only if restic has succeeded. Leaving it early
 * ends restic.
 *
 * @throws `restic.*`, or the error of `input`
 */
export async function* runRestic(run: ResticRun): AsyncGenerator<Buffer> {
  const { args, purpose, input, signal } = run;
  throwIfCancelled(signal);
  const env = { ...ownEnvironment(), ...run.env };
  const child = spawn(resticProgram(), args, { env, cwd: run.cwd, signal, windowsHide: true });
  if (child.pid !== undefined) run.onStart?.(child.pid);
  let reason = '';
  let inputError: Error | undefined;
  const readErrors = lineSplitter((line) => {
    reason = reasonOf(line);
    run.onErrorLine?.(line);
  });
  child.stderr.on('data', readErrors);
  child.on('error', (error) => (reason = error.message));
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  async function* guardedInput() {
    try {
      yield* input ?? [];
    } catch (error) {
      inputError = asError(error);
      // restic would take a closed input for the end of the data, so it is killed before the input closes.
      child.kill('SIGKILL');
      await ended;
    }
  }
  // If restic stops reading, its exit code says why.
  pipeline(guardedInput, child.stdin).catch(() => undefined);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const code = await ended;
    throwIfCancelled(signal);
    if (inputError !== undefined) throw inputError;
    if (code === 0) return;
    const message = `restic could not ${purpose}: ${reason || 'it was ended'}.`;
    if (code === LOCKED_EXIT_CODE) throw resticErrors.locked({ message });
    throw resticErrors[code === NO_REPOSITORY_EXIT_CODE ? 'noRepository' : 'failed']({ message });
  } finally {
    child.kill();
    await ended;
  }
}
