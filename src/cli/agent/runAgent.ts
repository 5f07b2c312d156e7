import { unwatchFile, watchFile } from 'node:fs';
import { createAgent } from '../../core/agent/agent';
import type { AgentCluster, AgentParts } from '../../core/agent/ports';
import { toErrorInfo } from '../../core/errors';
import { rhythmText } from '../../core/retention/interval';
import { dueOf } from '../../core/schedule/planned';
import { VERSION } from '../../core/version';
import type { Cli } from '../cli';
import { timeText } from '../../text/terminal';
import { addressText, isLoopback } from './listen';
import type { ListenAddress } from './listen';
import type { PreparedAgent } from './prepareAgent';
import { loadWhole, programFile, ProgramWatch } from './program';
import { startServer } from './server';
import { counted } from '../../text/figures';
import type { ClusterConfig } from '../../core/config/parse';
import { askClusters } from '../askClusters';
import { checkBackups } from '../checkBackups';
import type { Check } from '../check';
import { checkVault } from '../checkVault';
import { ReadinessWatch } from './readiness';

/** How often the configuration file is polled for changes. */
const LOOK_MS = 2_000;

/**
 * Runs the agent until it is cancelled.
 *
 * @param listen the address for metrics and health, or undefined for no server
 * @throws `agent.addressInUse`, `agent.notListening`
 */
export async function runAgent(
  { file, ...prepared }: PreparedAgent,
  cli: Cli,
  listen: ListenAddress | undefined,
): Promise<void> {
  const parts = prepared.parts('agent');
  const { log, clock } = parts;
  const script = await programFile();
  await loadWhole(script);
  const agent = createAgent(parts);
  const program = new ProgramWatch(script, parts, () => parts.work.clusters());
  const readiness = new ReadinessWatch(
    () =>
      listen
        ? agent.state().clusters.flatMap(({ key }) => prepared.configuration.find(key) ?? [])
        : [],
    async function* (vault, clusters) {
      // The address of a cluster with an invalid configuration is unknown, and a default address must not be used.
      const unread = (await prepared.configuration.clusters()).filter((one) => one.unread);
      yield* checksOf(
        cli,
        vault,
        clusters.filter(({ name }) => !unread.some((one) => one.name === name)),
      );
    },
    (error) => log.debug(`The checks did not finish: ${toErrorInfo(error).message}`),
  );
  const state = () => ({
    ...agent.state(),
    ...program.state(),
    readiness: readiness.state(clock.now()),
  });
  const server = listen && (await startServer({ listen, state, clock, log }));
  const forgetHangUp = cli.services.onHangUp(() => {
    log.info('SIGHUP: reading the configuration again.');
    agent.wake();
    readiness.refresh();
  });
  const wake = () => agent.wake();
  watchFile(file, { interval: LOOK_MS, persistent: false }, wake);
  try {
    log.info(`The agent of Cluster Backup ${VERSION} uses ${file}.`);
    if (server) log.info(`Metrics and health: http://${addressText(server.address)}`);
    if (server && !isLoopback(server.address.host)) {
      log.warn(
        'Anyone who can reach this address can read the states and names of the clusters and copy locations.',
      );
    }
    await introduce(parts, file);
    await prepared.tellMissingSecrets();
    await agent.run(cli.context.signal);
    log.info('The agent has stopped.');
  } finally {
    program.end();
    readiness.end();
    unwatchFile(file, wake);
    forgetHangUp();
    await server?.close();
  }
}

/**
 * Logs each cluster's policy and next run as its vault responds, without waiting for any vault. The runs report the
 * problems that can't be reported now.
 */
async function introduce({ work, log, clock }: AgentParts, file: string): Promise<void> {
  const clusters = await work.clusters();
  if (clusters.length === 0) {
    log.warn(`No cluster in ${file} has a policy, so there is nothing to do yet.`);
  }
  for (const cluster of clusters) {
    void nextRun(cluster)
      .catch((error: unknown) => `its backups can't be listed: ${toErrorInfo(error).message}`)
      .then((next) => log.info(`${cluster.name}: ${policyText(cluster)}; ${next}`));
  }

  async function nextRun(cluster: AgentCluster): Promise<string> {
    const backups = await work.backups(cluster);
    const due = dueOf(cluster.policy, cluster.key, backups, clock.now());
    const there = counted(backups.length, 'backup');
    if (due === undefined) return there;
    return due.due
      ? `${there}, next backup now`
      : `${there}, next backup at ${timeText(due.next.toISOString())}`;
  }
}

function policyText({ policy: { schedules = [], verify } }: AgentCluster): string {
  const kept = schedules.map(({ interval, count }) => `${count} (${rhythmText(interval)})`);
  return [
    kept.length === 0 ? 'no schedules' : `keeps ${kept.join(', ')}`,
    ...(verify === undefined ? [] : [`verifies ${rhythmText(verify.every)}`]),
  ].join(', ');
}

/** Runs the checks of `doctor`, one cluster at a time, without prompts, progress or repeated warnings. */
async function* checksOf(
  cli: Cli,
  vault: string,
  clusters: ClusterConfig[],
): AsyncIterable<[string, Check[]]> {
  const debug = (message: string) => cli.context.log.debug(message);
  const log = { debug, info: debug, warn: debug, error: debug };
  const quiet = {
    ...cli,
    interactive: false,
    context: { ...cli.context, log, progress: () => undefined },
  };
  const ofVault = await checkVault(quiet, vault, clusters);
  for (const cluster of clusters) {
    const [answer = {}] = await askClusters(quiet, [cluster], 10);
    yield [cluster.name, [...ofVault, ...(await checkBackups(quiet, cluster, answer))]];
  }
}
