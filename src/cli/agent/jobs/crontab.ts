import { once } from 'node:events';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import { CRON_MINUTES_VARIABLE } from '../../../core/schedule/scheduleRunner';
import { notKnownBecause, type ScheduleTest } from '../../../core/schedule/scheduleTest';
import { succeeds, tryParse } from '../../../core/util/catchErrors';
import type { Environment } from '../../../core/util/environment';
import { cronDaemonState, START_CRON } from '../../../host/environment/cronDaemon';
import { spawnAsCron } from '../../../host/environment/scheduleRun';
import { agentArguments } from '../../../host/environment/installedAgent';
import { tryReadCrontab } from '../../../host/environment/schedulerFiles';
import { installErrors } from '../../../runtime/program/errors';
import { lastLinesOf } from '../../../servers/login';
import { cronWord } from '../../../text/escape';
import type { Cli } from '../../cli';
import { EXIT } from '../../cliErrors';
import { withFirstRun } from '../firstRun';
import { recordStop } from '../recordStop';
import { CRON_MINUTES, cronCommand, cronLine, type CronOptions } from '../units/cron';
import { runTool } from './scheduler';

/**
 * Adds the agent's line to the user's crontab, and runs it once as cron would.
 *
 * @throws `install.schedules`
 */
export async function addCronLine(cli: Cli, given: CronOptions): Promise<ScheduleTest> {
  const { env } = cli.terminal;
  const options = withInterval(given);
  const others = await readOtherLines(options.config, env);
  await runTool('crontab', ['-'], env, `${others}${cronLine(options)}\n`);
  const { failure, test } = await withFirstRun(cli, async (run) => ({
    failure: await runAsCron(cronCommand(options), others, cli.context.signal),
    test: await run.result(0),
  }));
  const daemon = await cronDaemonState(env);
  if (daemon === 'stopped') {
    await recordStop(cli);
    throw installErrors.schedules({
      message: 'The schedules are in your crontab, but cron is not running.',
      next: `${START_CRON} Then try again.`,
    });
  }
  if (failure !== undefined) {
    const found = test.problems.map(({ message, next = '' }) => `${message} ${next}`).join(' ');
    throw installErrors.schedules({
      message: `Cron has the schedules, but their first run had a problem. ${found || failure}`,
    });
  }
  if (daemon === 'running') return test;
  return { ...notKnownBecause('this machine does not show whether cron is running'), ...test };
}

/** Whether cron is known to run, and would take the agent's line. */
export async function canUseCron(options: CronOptions, env: Environment): Promise<boolean> {
  if (tryParse(() => cronLine(withInterval(options))) === undefined) return false;
  return (
    (await cronDaemonState(env)) === 'running' && succeeds(readOtherLines(options.config, env))
  );
}

function withInterval(options: CronOptions): CronOptions {
  const environment = { ...options.environment, [CRON_MINUTES_VARIABLE]: String(CRON_MINUTES) };
  return { ...options, environment };
}

/** A crontab that can't be read must not count as empty, because it is replaced. */
async function readOtherLines(config: string, env: Environment): Promise<string> {
  if (!(await succeeds(runTool('/bin/sh', ['-c', 'command -v crontab'], env))))
    throw installErrors.schedules({
      message: "This machine has no cron, and systemd can't run the schedules.",
      next: 'Install cron, or let root allow your services with "loginctl enable-linger USER". Then try again.',
    });
  const crontab = await tryReadCrontab(env);
  // Bytes that are not UTF-8 would be written back changed.
  if (crontab === undefined || crontab.includes('\ufffd'))
    throw installErrors.schedules({
      message: 'Your crontab could not be read, and is unchanged.',
      next: 'Check that "crontab -l" works, and prints UTF-8.',
    });
  const ownLine = agentArguments(config, cronWord);
  const lines = crontab.split('\n').filter((line) => !line.includes(ownLine));
  return lines.join('\n').replace(/[^\n]$/, '$&\n');
}

/** Returns the end of the output if the command fails. */
async function runAsCron(command: string, linesAbove: string, signal: AbortSignal) {
  throwIfCancelled(signal);
  const shell = spawnAsCron(command, linesAbove);
  let output = '';
  shell.stderr
    .setEncoding('utf8')
    .on('data', (text: string) => (output = (output + text).slice(-4096)));
  const cancel = () => void tryParse(() => shell.pid && process.kill(-shell.pid));
  signal.addEventListener('abort', cancel);
  await once(shell, 'close').catch((error: unknown) => (output = messageOf(error)));
  signal.removeEventListener('abort', cancel);
  throwIfCancelled(signal);
  // The agent's error repeats what it has logged before.
  const ending = output.split(/^Error: /m).at(-1) ?? '';
  // A cluster that is at risk does not mean that its schedules fail.
  return shell.exitCode === EXIT.done || shell.exitCode === EXIT.incomplete
    ? undefined
    : lastLinesOf(ending, 5);
}
