import { dirname, join } from 'node:path';
import { advise } from '../../core/advice';
import { resumeCommand } from '../../core/backups/halfRestored';
import type { ClusterConfig } from '../../core/config/parse';
import { interruptedWork, listUnfinished } from '../../core/operations/interruptedRuns';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
import { waysOutAdvice } from '../../core/operations/replace/waysOut';
import { policyKey } from '../../core/policy/effectivePolicy';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import { runByText, scheduleRunnerOf } from '../../core/schedule/scheduleRunner';
import { counted } from '../../text/figures';
import type { CheckFinding } from './check';
import type { Cli } from '../cli';
import type { StatusResult } from '../lookup/clusterStatuses';
import { resolveConnectionSecrets } from '../secrets';
import { startAgentStep } from '../terminal/laptop';
import { actionCommand } from '../terminal/programCall';
import { START_CRON } from '../../host/environment/cronDaemon';
import type { JudgedBackups } from '../lookup/clusterVerdict';
import { lastTestText, olderVersionWarning, scheduleReportOf } from './scheduleReport';

/** Checks that something runs the schedules, on any machine that shares the backup folder. */
export async function checkSchedules(
  cli: Cli,
  cluster: ClusterConfig,
  { list, verdict }: JudgedBackups,
  backups: PolicyBackup[],
): Promise<CheckFinding[]> {
  const { backupFolder, name, policy = {} } = cluster;
  const now = cli.services.clock.now();
  const runners = await (
    await import('../../backupFolder/runners')
  ).readRunners(join(backupFolder, name), now);
  const found = scheduleRunnerOf({ policy, key: policyKey(cluster) }, runners, backups, now);
  if (found === undefined) return [];
  if (found.state === 'unrecorded') {
    const message =
      'It is not known what runs the schedules: the backups are on time, but the backup folder has no record of what makes them.';
    const next = `Update the agent, if there is one. Otherwise: ${startAgentStep(cli.terminal.laptop)}`;
    return [{ state: 'warning', message, next }];
  }
  const { runner } = found;
  const runBy = runner && runByText(runner, now);
  const doubt =
    runner?.cron === 'notKnown' ? ' This machine does not show whether cron is running.' : '';
  if (found.state === 'active') {
    const record = list.observed?.scheduleRecord;
    const report = scheduleReportOf(cluster, found.runner, record);
    const older = olderVersionWarning(cli, report);
    const failedTest = verdict.reasons.find(({ code }) => code === 'testFailed');
    const texts = [
      `The schedules are ${runBy ?? ''}${doubt}`,
      lastTestText(report, now),
      failedTest?.text,
      older?.message,
    ];
    const isInDoubt = older !== undefined || (record !== undefined && record.result !== 'passed');
    return [
      {
        state: failedTest ? 'bad' : isInDoubt ? 'warning' : 'ok',
        message: texts.filter(Boolean).join(' '),
        next: (failedTest ?? older)?.next,
        runner: report.runner,
      },
    ];
  }
  const message = `Nothing runs the schedules.${runBy ? ` They were ${runBy}` : ''}`;
  const next = runner?.cron === 'stopped' ? START_CRON : startAgentStep(cli.terminal.laptop);
  return [{ state: 'warning', message, next, runner: 'none' }];
}

/** Checks what interrupted runs have left in the cluster. Changes nothing. */
export async function checkInterruptedRuns(
  cli: Cli,
  cluster: ClusterConfig,
  statusError: StatusResult['error'],
): Promise<CheckFinding> {
  if (statusError?.code === 'config.secretMissing') {
    const message = `It is not known whether a crash left something in the cluster. ${statusError.message}`;
    return { state: 'warning', message, next: statusError.next };
  }
  if (statusError !== undefined) {
    const message =
      "It is not known whether a crash left something in the cluster, because the cluster can't be reached.";
    return { state: 'warning', message, next: 'Fix the connection first.' };
  }
  const { services, context, terminal } = cli;
  const { withClusterDependencies } =
    await import('../../runtime/cluster/createClusterDependencies');
  const { activities, state } = await services.folders();
  const options = {
    activities,
    state,
    by: await services.owner(),
    from: dirname(cluster.file),
    env: terminal.env,
  };
  const resolvedCluster = await resolveConnectionSecrets(cli, cluster);
  const [leftovers, unfinished] = await withClusterDependencies(
    resolvedCluster,
    options,
    context.log,
    (deps) => Promise.all([interruptedWork(deps.adapter), listUnfinished(deps, context)]),
  );
  if (unfinished.length > 0) {
    return {
      state: unfinished.every(({ mayBeRunning }) => mayBeRunning) ? 'warning' : 'bad',
      message: `A restore is unfinished. ${unfinishedText(unfinished)}`,
      next: cli.out.adviceText(waysOutAdvice(cluster.name, unfinished)),
    };
  }
  if (leftovers.length === 0) return { state: 'ok', message: 'No interrupted run was found.' };
  const message = `A cleanup is needed: ${leftovers.join('; ')}.`;
  return {
    state: 'bad',
    message,
    next: cli.out.adviceText(advise`Run ${resumeCommand(cluster.name)}.`),
  };
}

/** Checks what interrupted runs have left in the backup folder. Changes nothing. */
export async function checkUnfinishedFiles({
  backupFolder,
  name,
}: ClusterConfig): Promise<CheckFinding[]> {
  const files = await (
    await import('../../backupFolder/crashCleanup')
  ).listUnfinishedFiles(join(backupFolder, name));
  if (files.length === 0) return [];
  const message = `A crash left ${counted(files.length, 'unfinished file')} in the backup folder.`;
  return [
    {
      state: 'warning',
      message,
      next: `Run "${actionCommand('backUp', name)}": each backup cleans up first.`,
    },
  ];
}
