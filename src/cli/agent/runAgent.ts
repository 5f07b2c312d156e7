import { unwatchFile, watchFile } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { createAgent } from '../../core/agent/agent';
import { scheduleBackupsOf } from '../../core/backups/backupList';
import type { AgentCluster, AgentDependencies } from '../../core/agent/ports';
import { toErrorInfo } from '../../core/errors';
import { formatIntervalText } from '../../core/time/interval';
import { backupDueOf } from '../../core/schedule/backupDue';
import { VERSION } from '../../core/version';
import type { Cli } from '../cli';
import { utcTimeText } from '../../text/terminal';
import { isLoopback } from '../../host/network/loopback';
import { type ListenAddress, listenAddressText } from './listenAddress';
import type { RunnableRelease } from '../../runtime/program/installedReleases';
import type { AgentProcess } from './agentProcess';
import { type PreparedAgent, withCurrentConfiguration } from './prepareAgent';
import { checkProgram, type ProgramState } from './programCheck';
import { startMetricsServer } from './server';
import { counted } from '../../text/figures';
import { runReadinessChecks, testIfDue } from './selfTest';
import { ReadinessMonitor } from './readiness';
import { keepSendingRequestedTests } from './requestedTests';

/** How often the configuration file is polled for changes. */
const CONFIG_POLL_MS = 2_000;
const PROGRAM_POLL_MS = 20_000;

/**
 * Runs the agent until it is cancelled, or until it is idle and has a successor, which it returns.
 *
 * @param listen the address for metrics and health, or undefined for no server
 * @throws `agent.addressInUse`, `agent.notListening`
 */
export async function runAgent(
  { file, ...prepared }: PreparedAgent,
  cli: Cli,
  listen: ListenAddress | undefined,
  start: { own: AgentProcess; state: ProgramState },
): Promise<RunnableRelease | undefined> {
  const deps = prepared.deps('agent');
  const { log, clock } = deps;
  const { signal } = cli.context;
  let program = start.state;
  /** As the loop saw it last. A check may end while the agent stops. */
  let successor: RunnableRelease | undefined;
  const agent = createAgent(deps, {
    programProblem: () => program.problem,
    endsWhenIdle: () => {
      successor = program.successor;
      return successor !== undefined;
    },
  });
  void watchProgram(start.own, signal, (found) => {
    // The successor reports whether a problem is solved.
    const next = found.successor ? { ...program, ...found } : found;
    if (isDeepStrictEqual(next, program)) return;
    program = next;
    agent.wake();
  });
  const readiness = new ReadinessMonitor(
    () =>
      listen
        ? agent.state().clusters.flatMap(({ key }) => prepared.configuration.find(key) ?? [])
        : [],
    async function* (backupFolder, clusters) {
      // The address of a cluster with an invalid configuration is unknown, and a default address must not be used.
      const unread = (await prepared.configuration.clusters()).filter((one) => one.unread);
      yield* runReadinessChecks(
        withCurrentConfiguration(cli, file),
        backupFolder,
        clusters.filter(({ name }) => !unread.some((one) => one.name === name)),
      );
    },
    (error) => log.debug(`The checks did not finish: ${toErrorInfo(error).message}`),
  );
  const state = () => ({
    ...agent.state(),
    ...(program.problem && { programGone: program.problem }),
    readiness: readiness.state(clock.now()),
  });
  const server = listen && (await startMetricsServer({ listen, state, clock, log }));
  const wake = () => {
    agent.wake();
    // The first call belongs to the start, where a setup may wait for it.
    if (agent.state().lastTurn !== undefined) void testIfDue(cli, 'agent');
  };
  const removeHangUpListener = cli.services.onHangUp(() => {
    log.info('SIGHUP: reading the configuration again.');
    wake();
    readiness.refresh();
  });
  watchFile(file, { interval: CONFIG_POLL_MS, persistent: false }, wake);
  const stopSendingTests = await keepSendingRequestedTests(cli);
  try {
    log.info(`The agent of Cluster Backup ${VERSION} uses ${file}.`);
    if (server) log.info(`Metrics and health: http://${listenAddressText(server.address)}`);
    if (server && !isLoopback(server.address.host)) {
      log.warn(
        'Anyone who can reach this address can read the states and names of the clusters and copy locations.',
      );
    }
    await logSchedules(deps, file);
    await prepared.warnOfMissingSecrets();
    await testIfDue(cli, 'agent');
    await agent.run(signal);
    log.info('The agent has stopped.');
    return signal.aborted ? undefined : successor;
  } finally {
    readiness.stop();
    stopSendingTests();
    unwatchFile(file, wake);
    removeHangUpListener();
    await server?.close();
  }
}

async function watchProgram(
  own: AgentProcess,
  signal: AbortSignal,
  onChecked: (state: ProgramState) => void,
): Promise<void> {
  while (await delay(PROGRAM_POLL_MS, true, { signal }).catch(() => false))
    onChecked(await checkProgram(own, signal));
}

/**
 * Logs each cluster's policy and next run as its backup folder responds, without waiting for any backup folder. The
 * runs report the problems that can't be reported now.
 */
async function logSchedules({ work, log, clock }: AgentDependencies, file: string): Promise<void> {
  const clusters = await work.clusters().catch(() => undefined);
  if (clusters === undefined) return;
  if (clusters.length === 0) {
    log.warn(`No cluster in ${file} has a policy, so there is nothing to do yet.`);
  }
  for (const cluster of clusters) {
    void nextRunText(cluster)
      .catch((error: unknown) => `its backups can't be listed: ${toErrorInfo(error).message}`)
      .then((next) => log.info(`${cluster.name}: ${policySummary(cluster)}; ${next}`));
  }

  async function nextRunText(cluster: AgentCluster): Promise<string> {
    const isHosted = cluster.schedulesMake === 'platformBackups';
    const backups = scheduleBackupsOf(await work.backups(cluster), isHosted);
    const due = backupDueOf(cluster.policy, cluster.key, backups, clock.now());
    const countText = counted(backups.length, 'backup');
    if (due === undefined) return countText;
    return due.due
      ? `${countText}, next backup now`
      : `${countText}, next backup at ${utcTimeText(due.next.toISOString())}`;
  }
}

function policySummary({ policy: { schedules = [], verify } }: AgentCluster): string {
  const kept = schedules.map(({ interval, count }) => `${count} (${formatIntervalText(interval)})`);
  return [
    kept.length === 0 ? 'no schedules' : `keeps ${kept.join(', ')}`,
    ...(verify === undefined ? [] : [`verifies ${formatIntervalText(verify.every)}`]),
  ].join(', ');
}
