import type { RunnerKind } from '../../backupFolder/runners';
import { readOwnScheduleRecord, settingsHashOf } from '../../backupFolder/scheduleRecords';
import type { ClusterConfig } from '../../core/config/parse';
import { messageOf } from '../../core/errors';
import { CRON_MINUTES_VARIABLE } from '../../core/schedule/scheduleRunner';
import type { ScheduleTest } from '../../core/schedule/scheduleTest';
import { hasScheduledWork } from '../../core/schedule/scheduledWork';
import { testDueOf } from '../../core/schedule/testDue';
import type { Environment } from '../../core/util/environment';
import { VERSION } from '../../core/version';
import { SERVICE_NAME } from '../../host/environment/schedulerFiles';
import { processGroups, processUser } from '../../host/environment/processAccount';
import { createRunnerRecorder } from '../../runtime/unattended/runnerRecorder';
import { type Cli, createCli } from '../cli';
import { invalidConfigError } from '../configuration';
import type { Check } from '../doctor/check';
import { checkBackupFolder } from '../doctor/checkBackupFolder';
import { checkCluster } from '../doctor/checkCluster';
import { queryClusterStatuses } from '../lookup/clusterStatuses';
import { judgeCluster } from '../lookup/clusterVerdict';
import { answerSetup } from './firstRun';
import type { DueTest } from './runTests';
import { readSmallText } from '../../host/fs/smallFile';
import { succeeds } from '../../core/util/catchErrors';

const POLL_MS = 30_000;
const READINESS_SECONDS = 10;

/** Set in a running agent: tests in the background. */
let testAgain: (() => void) | undefined;

/**
 * Lets a schedule test itself: for a setup that waits, after a change, and after a failure. An agent that was started by
 * hand has other rights and variables, so it tests nothing. Never throws.
 */
export async function testIfDue(cli: Cli, runner: RunnerKind): Promise<void> {
  // A setup is about to replace this agent, so only the next one may answer it.
  if (testAgain !== undefined) {
    testAgain();
    return;
  }
  const wasAsked = await answerSetup(cli, () => testForSetup(cli, runner)).catch(alertOn(cli));
  if (!wasAsked && !(await isInstalledSchedule(cli.terminal.env))) return;
  if (runner === 'agent') testAgain = keepTesting(cli);
  else if (!wasAsked) await testClusters(cli, false).catch(alertOn(cli));
}

const alertOn =
  ({ out, context }: Cli) =>
  (error: unknown) => {
    if (!context.signal.aborted)
      out.alert(`The schedules could not be tested: ${messageOf(error)}`);
    return false;
  };

/** Stricter than `AgentProcess.isScheduled`: a user's script must not replace the schedule's record. */
async function isInstalledSchedule(env: Environment): Promise<boolean> {
  if (env[CRON_MINUTES_VARIABLE] || env['CLUSTER_BACKUP_JOB']) return true;
  const groups = await readSmallText('/proc/self/cgroup').catch(() => '');
  return groups.includes(`/${SERVICE_NAME}.service`);
}

/** Tests in the background, so that no backup waits. Returns a function that looks at once for what is due. */
function keepTesting(cli: Cli): () => void {
  const { terminal, services, out, context } = cli;
  let running: Promise<unknown> | undefined;
  let lastError = '';
  const test = async () => {
    const options = { ...out.options, config: await cli.configurationFile() };
    // A new one, which reads the configuration as it is now.
    await testClusters(createCli(terminal, services, options, context.signal), false);
  };
  const start = () => {
    // This process may stay as the parent of a newer release.
    if (context.signal.aborted) return;
    running ??= test()
      .catch((error: unknown) => {
        if (messageOf(error) !== lastError) alertOn(cli)(error);
        lastError = messageOf(error);
      })
      .finally(() => (running = undefined));
  };
  setInterval(start, POLL_MS).unref();
  start();
  return start;
}

async function testForSetup(cli: Cli, runner: RunnerKind): Promise<ScheduleTest> {
  const { clusters, file, problems } = await cli.configuration();
  // The setup shows the verdict next, which must not say that nothing runs the schedules.
  const recorder = createRunnerRecorder(runner, cli.services.clock);
  for (const cluster of clusters) recorder.recordIfDue(cluster);
  const test = await testClusters(cli, true);
  const found = [...problems.map((problem) => invalidConfigError(file, problem)), ...test.problems];
  // Clusters share folders, secrets and recipients.
  const byMessage = new Map(found.map(({ message, next }) => [message, { message, next }]));
  return { ...test, problems: [...byMessage.values()] };
}

/** @param isForSetup repeats every step, because a stored secret may have changed */
async function testClusters(cli: Cli, isForSetup: boolean): Promise<ScheduleTest> {
  // The agent reports a configuration that can't be read.
  if (!(await succeeds(cli.configuration()))) return { problems: [] };
  const { clusters } = await cli.configuration();
  const { state } = await cli.services.folders();
  const now = cli.services.clock.now();
  const groups = await processGroups();
  const program = { version: VERSION, node: process.versions.node, user: processUser(), groups };
  const due: DueTest[] = [];
  for (const cluster of clusters.filter(hasScheduledWork)) {
    const last = isForSetup ? undefined : await readOwnScheduleRecord(state, cluster);
    const conditions = { ...program, settings: settingsHashOf(cluster) };
    const reason = testDueOf(last, conditions, now);
    if (reason === undefined) continue;
    const at = now.toISOString();
    const fresh = { ...conditions, at, since: at, passed: [], told: last?.told ?? [] };
    // A failure stays until the new result is known.
    const problems = last?.problems ?? [];
    const result = problems.length > 0 ? 'failed' : 'notKnown';
    const kept = reason === 'retry' ? last : undefined;
    due.push({ cluster, record: { ...fresh, ...kept, at, result, problems } });
  }
  if (due.length === 0) return { problems: [] };
  return (await import('./runTests')).runTests(quietCliOf(cli), due);
}

/** Without prompts, progress or repeated warnings. */
function quietCliOf(cli: Cli): Cli {
  const debug = (message: string) => cli.context.log.debug(message);
  const log = { debug, info: debug, warn: debug, error: debug };
  const context = { ...cli.context, log, progress: () => undefined };
  return { ...cli, interactive: false, context };
}

/** Runs the checks of `status --deep`, one cluster at a time. The agent has its own verdict, so that check is left out. */
export async function* runReadinessChecks(
  cli: Cli,
  backupFolder: string,
  clusters: ClusterConfig[],
): AsyncIterable<[string, Check[]]> {
  const quietCli = quietCliOf(cli);
  const backupFolderChecks = await checkBackupFolder(quietCli, backupFolder, clusters);
  for (const cluster of clusters) {
    const [answer = {}] = await queryClusterStatuses(quietCli, [cluster], READINESS_SECONDS);
    const judged = await judgeCluster(quietCli, cluster, { platformError: answer.error });
    const clusterChecks = await checkCluster(quietCli, cluster, answer, judged);
    yield [cluster.name, [...backupFolderChecks, ...clusterChecks]];
  }
}
