import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import type { Environment } from '../../core/util/environment';
import { homeFolder } from '../../core/util/home';
import { jobFileOf, jobStartCommand } from './agentJob';
import { parseVariables } from './assignments';
import type { InstalledAgent } from './installedAgent';
import { readCrontab } from './schedulerFiles';

const CRON_TIMES = /^\s*(@\w+\s+|(\S+\s+){5})/;

/** Starts a command with only the variables that cron would give it. Follows crontab(5). */
export function spawnAsCron(command: string, linesAbove: string) {
  const env = {
    SHELL: '/bin/sh',
    PATH: '/usr/bin:/bin',
    HOME: homeFolder(),
    LOGNAME: userInfo().username,
    ...Object.fromEntries(parseVariables(linesAbove)),
  };
  return spawn(env.SHELL, ['-c', command], {
    env,
    cwd: env.HOME,
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
}

/** Starts the next run of a job or of a line of cron now. A service is running already. Failures are not reported. */
export async function startScheduleRun(
  config: string,
  { definition }: InstalledAgent,
  env: Environment,
): Promise<void> {
  const jobFile = jobFileOf(config, homeFolder());
  if (existsSync(jobFile)) {
    const options = { env, stdio: 'ignore', windowsHide: true } as const;
    spawn(...jobStartCommand(jobFile), options).on('error', () => undefined);
    return;
  }
  const lines = (await readCrontab(env)).split('\n');
  const at = lines.indexOf(definition);
  if (at < 0) return;
  // If cron's own run is faster, this one does the due work, and outlives the caller.
  const command = `exec 2> /dev/null; ${definition.replace(CRON_TIMES, '')}`;
  spawnAsCron(command, lines.slice(0, at).join('\n'))
    .on('error', () => undefined)
    .unref();
}
