import {
  NOT_TESTED,
  notKnownBecause,
  type StartedSchedules,
} from '../../core/schedule/scheduleTest';
import type { Environment } from '../../core/util/environment';
import { isUserService } from '../../servers/agentService';
import { findAgents } from '../../servers/agentSettings';
import type { StartSchedules } from '../../servers/serverOperations';
import { type Cli, createCli } from '../cli';
import { EXIT } from '../cliErrors';
import { addCronLine, canUseCron } from './jobs/crontab';
import { addJob } from './jobs/manageJobs';
import { addService, outlivesLogout, removeService } from './jobs/service';
import { type ListenAddress, parseListenAddress } from './listenAddress';
import { storeScheduleSecrets } from './scheduleSecrets';
import { CONTAINER } from './units/container';
import { publicVariables } from './units/cron';
import { readLocalOptions } from './units/localOptions';
import { newlyJoinedGroups } from '../../host/environment/processAccount';

export const isAgentPod = (env: Environment, config: string): boolean =>
  !!env['KUBERNETES_SERVICE_HOST'] && config === CONTAINER.config;

export interface StartChoices {
  /** By default, a service keeps its address. */
  listen?: ListenAddress | false | undefined;
  /** The address of a new service. By default, it opens no port. */
  defaultListen?: string;
  /** Runs instead of this program. */
  launcher?: string;
  /** Lets launchd or the Task Scheduler run the launcher. */
  isJob?: boolean;
}

/**
 * Stores the secrets, lets a scheduler run the configuration, and waits for the test of its first run.
 *
 * @throws `install.schedules`
 */
export async function startSchedules(
  cli: Cli,
  choices: StartChoices = {},
): Promise<StartedSchedules> {
  const { env } = cli.terminal;
  const { launcher, isJob } = choices;
  const config = await cli.configurationFile();
  if (isAgentPod(env, config))
    return { scheduler: 'Kubernetes', test: notKnownBecause('the running pod was not tested') };
  const agents = await findAgents(env);
  const present = agents.find((agent) => (agent.config ?? config) === config);
  const isUnitTaken = agents.some((agent) => agent !== present && agent.scheduler === 'systemd');
  const usesSystemd =
    !isJob && present?.scheduler !== 'cron' && !isUnitTaken && (await outlivesLogout(env));
  const address = present ? present.listen : choices.defaultListen;
  const listen = choices.listen ?? (address !== undefined && parseListenAddress(address));
  const options = {
    ...(await readLocalOptions(cli, { listen, user: isUserService() })),
    ...(launcher !== undefined && { program: [launcher] }),
  };
  await storeScheduleSecrets(cli, options);
  cli.context.progress({ phase: 'Testing the schedules, and starting what is due' });
  if (isJob && launcher !== undefined) {
    const variables = Object.fromEntries(publicVariables(options));
    return addJob(cli, { config, variables }, launcher);
  }
  if (usesSystemd) {
    const test = await addService(cli, options);
    if (test !== undefined) {
      // Cron looks up the groups for each run, but its first run has those of this process.
      const cronHelps =
        test.lacksGroup &&
        (await newlyJoinedGroups()).length === 0 &&
        (await canUseCron(options, env));
      if (!cronHelps) return { scheduler: 'systemd', test };
      await removeService(env);
      cli.out.alert(
        'Your systemd services lack a group that you have joined, so the unit was deleted, and cron is tried. With cron, there are no metrics.',
      );
    }
  }
  return { scheduler: 'cron', test: await addCronLine(cli, options) };
}

/** Returns a server's operation, which asks nothing. */
export function scheduleStarter({ terminal, services, out }: Cli, config: string): StartSchedules {
  return (env, context) => {
    const options = { config, quiet: true, json: out.options.json };
    // A new one, which reads the configuration as it is now.
    const cli = createCli({ ...terminal, env }, services, options, context.signal);
    return startSchedules({ ...cli, context, interactive: false });
  };
}

/** @param machine begins a sentence */
export function printStart(
  { out, outcome }: Cli,
  machine: string,
  started: StartedSchedules,
): void {
  const { problems, notKnown } = started.test ?? NOT_TESTED;
  const runs = notKnown ? 'is set up to run' : 'now runs';
  out.note(`${machine} ${runs} the schedules, with ${started.scheduler}.`);
  for (const { message, next = '' } of problems)
    out.alert(`The test of the schedules failed: ${message} ${next}`);
  if (problems.length > 0) outcome.exit ||= EXIT.incomplete;
  if (notKnown) out.alert(`${notKnown.message} ${notKnown.next ?? ''}`);
  else if (problems.length === 0)
    out.note(
      'Their first run has tested the connections, folders, secrets and any recipients: all work.',
    );
}
