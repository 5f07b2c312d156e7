import type { StartedSchedules } from '../../core/schedule/scheduleTest';
import { homeFolder } from '../../core/util/home';
import { readCrontab } from '../../host/environment/schedulerFiles';
import { launcherIn } from '../../runtime/program/placeProgram';
import { type AgentSettings, agentsInCrontab, agentsInUnit } from '../../servers/agentSettings';
import type { Cli } from '../cli';
import { installPackage } from './installation';
import { removeJob, runsJobs } from './jobs/manageJobs';
import { runTool } from './jobs/scheduler';
import { readUnit, removeService } from './jobs/service';
import { recordStop } from './recordStop';
import { printStart, type StartChoices, startSchedules } from './startSchedules';

export interface StartOptions extends Pick<StartChoices, 'listen' | 'defaultListen'> {
  /** False if the caller has installed the program. */
  install?: boolean;
}

/** `agent start`: lets this machine run the schedules. Their secrets come from the environment, or from a prompt. */
export async function startLocalSchedules(
  cli: Cli,
  { install = true, ...choices }: StartOptions,
): Promise<StartedSchedules> {
  // Nothing is installed for a configuration that can't be read.
  await cli.configuration();
  const isJob = await runsJobs(cli.terminal.env);
  if (install) await installPackage();
  const started = await startSchedules(cli, {
    ...choices,
    isJob,
    launcher: launcherIn(homeFolder()),
  });
  printStart(cli, 'This machine', started);
  if (!isJob) return started;
  // Cron may reach what macOS denies the job.
  const hasPassed = started.test?.problems.length === 0 && !started.test.notKnown;
  if (hasPassed && (await turnOffCron(cli)))
    cli.out.note("Turned off the agent's line in your crontab.");
  cli.out.note(
    'This machine makes no backups while it sleeps or you are logged out. A server does: see "cluster-backup init --help".',
  );
  return started;
}

/** `agent stop`. The secrets stay, because they may be the only copy. */
export async function stopLocalSchedules(cli: Cli): Promise<void> {
  const config = await cli.configurationFile();
  const found = [
    await removeJob(config, cli.terminal.env),
    await turnOffCron(cli),
    await removeOwnService(cli),
  ];
  if (found.includes(true)) await recordStop(cli);
  cli.out.note(
    found.includes(true)
      ? `This machine no longer runs the schedules of ${config}. Backups and stored secrets are kept.`
      : `You have not started the schedules of ${config} on this machine.`,
  );
}

/** Returns a test for whether an agent runs the command's configuration. */
async function ownAgentTest(cli: Cli) {
  const [file, { configFile }] = await Promise.all([
    cli.configurationFile(),
    cli.services.folders(),
  ]);
  return ({ config = configFile }: AgentSettings) => config === file;
}

/** The line becomes a comment, because a person may have added to it. Returns whether there was one. */
async function turnOffCron(cli: Cli): Promise<boolean> {
  const { env } = cli.terminal;
  const [before, isOwn] = await Promise.all([readCrontab(env), ownAgentTest(cli)]);
  const lines: string[] = [];
  for (const line of before.split('\n')) {
    // A variable above the line may name the configuration.
    const agents = agentsInCrontab([...lines, line].join('\n'), homeFolder());
    lines.push(agents.some(isOwn) ? `# ${line}` : line);
  }
  const after = lines.join('\n');
  if (after !== before) await runTool('crontab', ['-'], env, after);
  return after !== before;
}

async function removeOwnService(cli: Cli): Promise<boolean> {
  const isOwn = agentsInUnit(await readUnit(), homeFolder()).some(await ownAgentTest(cli));
  if (isOwn) await removeService(cli.terminal.env);
  return isOwn;
}
