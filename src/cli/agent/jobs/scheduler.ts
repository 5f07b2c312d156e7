import { basename } from 'node:path';
import { installErrors } from '../../../runtime/program/errors';
import { lastLinesOf } from '../../../servers/login';
import type { Environment } from '../../../core/util/environment';
import { runProgram } from '../../../host/programs/runProgram';

/** A part of the operating system that starts `agent run JOB_FILE` again and again. */
export interface JobScheduler {
  name: string;
  /** The next step if it does not start a job. */
  advice: string;
  /** What it may deny a job, although the user's own programs have it. */
  restriction: string;
  /** Also starts the job, unless it is running. */
  add(jobFile: string, launcher: string, env: Environment): Promise<void>;
  remove(jobFile: string, env: Environment): Promise<void>;
}

/** Longer than an agent takes to stop. */
const TIMEOUT_MS = 120_000;

/** Returns the program's output. @throws `install.schedules` */
export async function runTool(
  program: string,
  args: readonly string[],
  env: Environment,
  input = '',
): Promise<string> {
  const { stdout, stderr, failure } = await runProgram(program, args, {
    env,
    input,
    timeoutMs: TIMEOUT_MS,
  });
  if (failure === undefined) return stdout;
  throw installErrors.schedules({
    message: `${basename(program)} failed: ${lastLinesOf(stderr) || `it ${failure}.`}`,
  });
}
