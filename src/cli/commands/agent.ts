import { dirname } from 'node:path';
import { type Command, Option } from 'commander';
import {
  DEFAULT_LISTEN_ADDRESS,
  type ListenAddress,
  parseListenAddress,
} from '../agent/listenAddress';
import type { StartOptions } from '../agent/localSchedules';
import { programFile } from '../agent/programFile';
import type { AgentChoices } from '../agent/runNewestAgent';
import { readContainerOptions, renderDockerfile } from '../agent/units/container';
import { renderCrontab } from '../agent/units/cron';
import { renderKubernetesManifests, WEBHOOK_ADDRESS_WARNING } from '../agent/units/kubernetes';
import { readLocalOptions } from '../agent/units/localOptions';
import { renderSwarmStack } from '../agent/units/swarm';
import { renderSystemdUnit } from '../agent/units/systemd';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { assertAllClustersValid } from '../configuration';

/** Adds `agent`, which runs the policies of all clusters in one process, and its subcommands. */
export function agentCommand(program: Command, withCli: WithCli): void {
  const envAtStart = { ...process.env };
  const agent = program
    .command('agent')
    .description('run the agent: make, prune and verify backups according to the policies')
    .addOption(
      new Option('--listen <host:port>', 'address to serve metrics and health on')
        .argParser(parseListenAddress)
        .default(parseListenAddress(DEFAULT_LISTEN_ADDRESS), DEFAULT_LISTEN_ADDRESS),
    )
    .option('--no-listen', 'do not serve metrics and health')
    .option('--once', 'do what is due now, then exit (for cron)')
    // The action comes too late: by then, the stored secrets have been read.
    .hook('preAction', async () => (await import('../agent/threadPool')).enlargeThreadPool())
    .action(
      withCli<AgentChoices>(async (cli, _args, choices) => {
        const { runNewestAgent } = await import('../agent/runNewestAgent');
        await runNewestAgent(cli, choices, envAtStart);
      }),
    );
  const givenListen = () =>
    agent.getOptionValueSource('listen') === 'cli' ? agent.opts<AgentChoices>().listen : undefined;
  agent
    .command('start')
    .description('start the schedules, store their secrets, and test them')
    .addOption(new Option('--no-install').hideHelp())
    .action(
      withCli<StartOptions>(async (cli, _, options) => {
        if (cli.terminal.laptop !== undefined) return startFromLaptop(cli);
        const { startLocalSchedules } = await import('../agent/localSchedules');
        cli.out.document(await startLocalSchedules(cli, { ...options, listen: givenListen() }));
        assertAllClustersValid(cli.out, await cli.configuration());
      }),
    );
  agent
    .command('secrets')
    .description('store the secrets that the schedules lack, or replace a stored secret')
    .argument('[variables...]', 'add or replace these variables')
    .action(
      withCli(async (cli, args) => {
        const { storeScheduleSecrets } = await import('../agent/scheduleSecrets');
        await storeScheduleSecrets(
          cli,
          await readLocalOptions(cli, { listen: false }),
          args.flat(),
        );
      }),
    );
  agent
    .command('stop')
    .description('stop the schedules on this machine')
    .action(
      withCli(async (cli) => (await import('../agent/localSchedules')).stopLocalSchedules(cli)),
    );
  agent
    .command('run <job>', { hidden: true })
    .action(
      withCli(async (cli, [job = '']) => (await import('../agent/jobs/runJob')).runJob(cli, job)),
    );
  agent
    .command('connect', { hidden: true })
    .action(withCli(async (cli) => (await import('../servers/serve')).serve(cli)));
  agent
    .command('install', { hidden: true })
    .option('--package')
    .action(
      withCli<{ package?: true }>(async (cli, _, options) => {
        const { installPackage, installSelf } = await import('../agent/installation');
        await (options.package ? installPackage() : installSelf(cli));
      }),
    );
  agent
    .command('restart', { hidden: true })
    .action(withCli(async (cli) => (await import('../agent/installation')).restartService(cli)));
  unitCommand(agent, withCli);
  agent
    .command('alerts')
    .description(
      'print alert rules for Prometheus: late or damaged backups, a stopped agent, a missing cluster',
    )
    .action(
      withCli(async (cli) => {
        const { alertRules } = await import('../agent/alerts');
        const configuration = await cli.configuration();
        const withPolicy = configuration.clusters.filter(({ policy }) => policy !== undefined);
        cli.out.raw(alertRules(withPolicy.map(({ name }) => name)));
        assertAllClustersValid(cli.out, configuration);
      }),
    );
}

interface SystemdCommandOptions {
  user?: true;
  runAs?: string;
  credentials?: true;
}

/** The options of `agent` that its subcommands inherit. */
interface InheritedOptions {
  listen: ListenAddress | false;
}

interface ContainerCommandOptions {
  image: string;
  node?: string;
  storage: string;
  namespace?: string;
  openshift?: true;
}

const IMAGE_OPTION: [string, string, string] = [
  '--image <name>',
  'container image to run',
  'cluster-backup:latest',
];

/** Adds `agent unit`, which prints service definitions and changes nothing. */
function unitCommand(agent: Command, withCli: WithCli): void {
  const unit = agent
    .command('unit')
    .description(
      'print a service definition for the agent: systemd, cron, swarm, kubernetes, dockerfile',
    );
  unit
    .command('systemd')
    .description('a unit file for systemd')
    .option('--user', 'for your own user service manager (systemctl --user), without root')
    .option('--run-as <user>', 'user to run the agent as (default: you)')
    .option(
      '--credentials',
      'pass secrets as systemd credentials, one file each (systemd 250 or later)',
    )
    .action(
      withCli<SystemdCommandOptions>(async (cli, _, options) => {
        const choices = { ...options, ...agent.opts<InheritedOptions>() };
        cli.out.raw(renderSystemdUnit(await readLocalOptions(cli, choices)));
        assertAllClustersValid(cli.out, await cli.configuration());
      }),
    );
  unit
    .command('cron')
    .description('a line for your crontab')
    .action(
      withCli(async (cli) => {
        cli.out.raw(renderCrontab(await readLocalOptions(cli, { listen: false })));
        assertAllClustersValid(cli.out, await cli.configuration());
      }),
    );
  unit
    .command('swarm')
    .description('a stack file for a Docker Swarm')
    .option(...IMAGE_OPTION)
    .option(
      '--node <name>',
      'node that stores the backup folder (default: the node with the label in the file)',
    )
    .action(
      withCli<ContainerCommandOptions>(async (cli, _, { image, node }) => {
        const containerOptions = await readContainerOptions(cli);
        cli.out.raw(renderSwarmStack({ ...containerOptions, image, node }));
        assertAllClustersValid(cli.out, await cli.configuration());
      }),
    );
  unit
    .command('kubernetes')
    .description('manifests for Kubernetes')
    .option(...IMAGE_OPTION)
    .option('--storage <size>', 'size of the volume for the backup folder', '20Gi')
    .option(
      '--namespace <name>',
      'namespace of the agent (default: none, or for an agent that backs up its own cluster, cluster-backup)',
    )
    .option('--openshift', 'let the cluster assign the user and the groups')
    .action(
      withCli<ContainerCommandOptions>(async (cli, _, options) => {
        const { storage, namespace } = options;
        if (namespace !== undefined && !/^(?!-)[a-z\d-]{0,62}[a-z\d]$/.test(namespace)) {
          throw cliErrors.usage({
            message: `"${namespace}" is not a valid namespace.`,
            next: 'Use up to 63 lowercase letters, digits and hyphens.',
          });
        }
        if (!/^[1-9]\d*(Mi|Gi|Ti|M|G|T)$/.test(storage)) {
          throw cliErrors.usage({
            message: `"${storage}" is not a valid volume size.`,
            next: 'Write the size like 20Gi.',
          });
        }
        const containerOptions = await readContainerOptions(cli);
        if (containerOptions.needs.hasWebhookAddress) cli.out.warn(WEBHOOK_ADDRESS_WARNING);
        cli.out.raw(renderKubernetesManifests({ ...containerOptions, ...options }));
        assertAllClustersValid(cli.out, await cli.configuration());
      }),
    );
  unit
    .command('dockerfile')
    .description('a Dockerfile for the image that swarm and kubernetes run')
    .option(...IMAGE_OPTION)
    .action(
      withCli<ContainerCommandOptions>(async (cli, _, { image }) => {
        const { needs } = await readContainerOptions(cli);
        cli.out.raw(renderDockerfile(image, needs, dirname(dirname(await programFile()))));
        assertAllClustersValid(cli.out, await cli.configuration());
      }),
    );
}

async function startFromLaptop(cli: Cli): Promise<void> {
  const { startServerSchedules } = await import('../init/serverSchedules');
  await startServerSchedules(cli, (await cli.configuration()).clusters, { replaces: true });
  assertAllClustersValid(cli.out, await cli.configuration());
}
