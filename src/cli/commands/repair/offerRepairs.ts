import { throwIfCancelled, toErrorInfo } from '../../../core/errors';
import type { Recovery } from '../../../core/ports';
import { applicableEntries } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import { truncatedListText } from '../../../text/figures';
import { createCli, type Cli } from '../../cli';
import { EXIT, exitCodeOf } from '../../cliErrors';
import { assertAllClustersValid, noteNoClusters, requireCluster } from '../../configuration';
import { checkInterruptedRuns, checkUnfinishedFiles } from '../../doctor/checkRuns';
import { reportClusters, type ClusterReport } from '../../doctor/clusterReport';
import {
  interruptedProblem,
  problemDocument,
  problemNotice,
  problemsOf,
  type Problem,
} from '../../doctor/problems';
import { backUpStep, recoverySteps, type Step } from '../../doctor/steps';
import type { DecryptionOptions } from '../../lookup/source';
import { resolveClusterSecrets } from '../../secrets';
import { promptLine } from '../../terminal/prompt';
import { printRecovery } from './recover';
import { actionCommand, userCommand } from '../../terminal/programCall';

export interface OfferOptions extends DecryptionOptions {
  timeout: number;
  dryRun?: boolean;
}

interface Findings {
  name: string;
  problems: Problem[];
  /** Set while the cluster has to be recovered. */
  recovery?: Recovery;
}

/** `repair` without a step: shows the problems, and in a terminal runs the selected steps until none is left. */
export async function offerRepairs(
  cli: Cli,
  name: string | undefined,
  options: OfferOptions,
): Promise<void> {
  const { out } = cli;
  const configuration = await cli.configuration();
  const clusters =
    name === undefined ? configuration.clusters : [requireCluster(configuration, name)];
  const found: Findings[] = [];
  for (const report of await reportClusters(cli, clusters, {
    timeout: options.timeout,
    keysMaxAgeMs: 0,
    withCopies: true,
  }))
    found.push(await findingsOf(cli, report));
  out.document({
    clusters: found.map((one) => ({ ...one, problems: one.problems.map(problemDocument) })),
  });
  const broken = found.filter(({ problems }) => problems.length > 0);
  for (const [at, one] of broken.entries()) {
    if (at > 0) out.text('\n');
    printFindings(cli, one);
  }
  if (clusters.length === 0) noteNoClusters(out, configuration);
  else if (broken.length === 0)
    out.text(`Nothing to repair in ${truncatedListText(found.map((one) => one.name))}.\n`);
  if (name === undefined) assertAllClustersValid(out, configuration);
  cli.outcome.exit = broken.length === 0 ? EXIT.done : EXIT.incomplete;
  const steps = broken.flatMap(({ problems }) => problems.flatMap((one) => one.steps));
  const step = cli.interactive && !options.dryRun ? await selectStep(cli, steps) : undefined;
  if (step === undefined) return;
  await runSelected(cli, step, options);
  out.text('\n');
  await offerRepairs(await withNothingRead(cli), name, options);
}

async function runSelected(cli: Cli, step: Step, { passphraseEnv, privateKey }: OfferOptions) {
  const { runStep } = await import('./runStep');
  const readsBackup = ['finish', 'goBack', 'verify', 'rehearse'].includes(step.action.type);
  // A blocked plan prints the command that continues.
  const argv = applicableEntries([
    '--config',
    await cli.configurationFile(),
    ...step.args,
    readsBackup && passphraseEnv !== undefined && `--passphrase-env=${passphraseEnv}`,
    readsBackup && privateKey !== undefined && `--private-key=${privateKey}`,
  ]);
  try {
    await runStep(
      await withNothingRead({ ...cli, argv }),
      step,
      defined({ passphraseEnv, privateKey }),
    );
  } catch (error) {
    if (exitCodeOf(error, step.args[0]) !== EXIT.incomplete) throw error;
    cli.out.error(toErrorInfo(error));
  }
}

/** The user or a step may have changed the configuration and the backups meanwhile. */
async function withNothingRead(cli: Cli): Promise<Cli> {
  const { terminal, services, context, argv, out, outcome } = cli;
  const config = await cli.configurationFile();
  return {
    ...createCli(terminal, services, { config }, context.signal, argv),
    out,
    context,
    outcome,
  };
}

async function findingsOf(cli: Cli, report: ClusterReport): Promise<Findings> {
  const { config } = report;
  const { name } = config;
  const problems = await problemsOf(cli, report);
  // The programs of an unfinished restore may still be starting, which is no reason to recover a healthy cluster.
  const isOnlyUnfinished =
    report.document.status?.health === 'healthy' &&
    problems.some(({ code }) => code === 'unfinishedRestore');
  const recovery = isOnlyUnfinished ? undefined : await pendingRecovery(cli, report);
  const recovering = recovery && {
    code: 'health',
    text: recovery.summary,
    next: recovery.steps.some(({ automatic }) => automatic)
      ? `Follow the steps below. To run a step, use "${actionCommand({ type: 'recover', step: 'ID' }, name)}".`
      : 'Follow the steps below.',
    steps: recoverySteps(name, recovery),
  };
  const files = await checkUnfinishedFiles(config).catch(() => []);
  return {
    name,
    problems: applicableEntries<Problem>([
      recovering,
      await leftoverProblem(cli, report),
      ...problems.filter(({ code }) => code !== recovering?.code),
      ...files.map(({ message, next = '' }) => ({
        code: 'interrupted',
        text: message,
        next,
        steps: [backUpStep(config)],
      })),
    ]),
    ...defined({ recovery }),
  };
}

/** A cluster can report itself healthy before the last step of its recovery, and a sealed one reports an error. */
async function pendingRecovery(
  cli: Cli,
  { config, canRecover, document }: ClusterReport,
): Promise<Recovery | undefined> {
  if (!canRecover) return undefined;
  try {
    const cluster = await resolveClusterSecrets(cli, config, { ask: false });
    const recovery = await (await cli.operations()).recovery({ cluster }, cli.context);
    return recovery.state === 'healthy' ? undefined : recovery;
  } catch (error) {
    throwIfCancelled(cli.context.signal);
    // A type may refuse to list the steps for a cluster that works.
    if (document.error === undefined && toErrorInfo(error).category !== 'usage')
      cli.out.warn(
        `It is not known whether "${config.name}" has to be recovered. ${toErrorInfo(error).message}`,
      );
    return undefined;
  }
}

async function leftoverProblem(
  cli: Cli,
  { config, document: { status } }: ClusterReport,
): Promise<Problem | undefined> {
  // The ways out of an unfinished restore clean up first.
  if (status === undefined || status.health === 'noLeader' || status.unfinished) return undefined;
  try {
    const { state, message } = await checkInterruptedRuns(cli, config, undefined);
    return state === 'ok' ? undefined : interruptedProblem(cli, config.name, message);
  } catch (error) {
    throwIfCancelled(cli.context.signal);
    cli.out.warn(
      `It is not known whether a run of "${config.name}" was interrupted. ${toErrorInfo(error).message}`,
    );
    return undefined;
  }
}

function printFindings(cli: Cli, { name, problems, recovery }: Findings): void {
  const notices = problems.map((one) => ({ ...problemNotice(one), title: `${name}: ${one.text}` }));
  cli.out.text(notices.map((notice) => cli.out.sheetText({ notices: [notice] })).join('\n'));
  if (recovery === undefined) return;
  cli.out.text('\n');
  printRecovery(cli, recovery);
}

/** No step is the default, so that Enter changes nothing. */
async function selectStep(cli: Cli, all: readonly Step[]): Promise<Step | undefined> {
  const steps = [...new Map(all.map((one) => [userCommand(one.args), one])).entries()];
  if (steps.length === 0) return undefined;
  const lines = steps.map(([command, { title }], at) => `${at + 1}. ${title}: ${command}`);
  cli.out.announce(`\n${lines.join('\n')}`);
  const question = 'To run a step, type its number. To exit, press Enter: ';
  const options = { hidden: false, signal: cli.context.signal };
  for (;;) {
    const answer = (await promptLine(cli.terminal, question, options))?.trim() ?? '';
    if (answer === '') return undefined;
    const [, step] = steps.find((_, at) => String(at + 1) === answer) ?? [];
    if (step !== undefined) return step;
    cli.out.announce(steps.length > 1 ? `Enter a number from 1 to ${steps.length}.` : 'Enter 1.');
  }
}
