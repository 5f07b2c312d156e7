import { realpath } from 'node:fs/promises';
import { dirname } from 'node:path';
import { homeFolder } from '../../core/util/home';
import { SERVICE_NAME } from '../../host/environment/schedulerFiles';
import { readBuild } from '../../runtime/program/build';
import { launcherOf, placeProgram } from '../../runtime/program/placeProgram';
import { restartServiceWhenIdle } from '../../servers/agentService';
import { findAgents, variablesOf } from '../../servers/agentSettings';
import { poll } from '../../core/util/poll';
import type { Cli } from '../cli';
import { systemctl } from './jobs/service';
import { programFile } from './programFile';

const POLL_MS = 2_000;

/** `agent install`: installs the running program for this user. It prints only what the user has to do. */
export async function installSelf({ out, terminal }: Cli): Promise<void> {
  const build = await readBuild(dirname(await programFile()));
  const launcher = await placeProgram(build, homeFolder(), process.execPath);
  for (const { program, scheduler } of await findAgents(terminal.env)) {
    if ((await realpath(program).catch(() => program)) !== (await realpath(launcher)))
      out.raw(
        `${scheduler} still runs ${program}, which was not updated. Set up the schedules again, or let them run ${launcher}.\n`,
      );
    else if (scheduler === 'systemd') restartServiceWhenIdle([launcher]);
  }
}

/** `agent install --package`: the launcher runs this package, and a copy once an update of Node.js has deleted it. */
export async function installPackage(): Promise<void> {
  const script = await programFile();
  if (launcherOf(script) !== undefined) return;
  await placeProgram(await readBuild(dirname(script)), homeFolder(), process.execPath, script);
}

/** `agent restart`: restarts the agent's service as soon as nothing runs. */
export async function restartService(cli: Cli): Promise<void> {
  await adoptAgentSettings(cli);
  const activities = await cli.services.activities();
  const isIdle = async () => !(await activities.list(200)).some(({ state }) => state === 'running');
  await poll(isIdle, { seconds: Infinity, signal: cli.context.signal, maxPauseMs: POLL_MS });
  // Without the first, systemd would leave the service stopped after five restarts in ten seconds.
  for (const verb of ['reset-failed', 'try-restart'])
    await systemctl(cli.terminal.env, verb, SERVICE_NAME);
}

/** Gives this process the configuration and variables of the user's agent, which a login does not have. */
export async function adoptAgentSettings(cli: Cli): Promise<void> {
  const { env } = cli.terminal;
  const [agents, file, folders] = await Promise.all([
    findAgents(env),
    cli.configurationFile(),
    cli.services.folders(),
  ]);
  const isChosen = cli.argv.includes('--config') || file !== folders.configFile;
  const agent =
    agents.find(({ config = folders.configFile }) => config === file) ??
    (isChosen ? undefined : agents[0]);
  if (agent === undefined) return;
  const variables = await variablesOf(agent, env);
  for (const target of [env, process.env]) Object.assign(target, variables);
}
