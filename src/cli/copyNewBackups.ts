import { dirname } from 'node:path';
import type { ClusterConfig } from '../core/config/parse';
import { locationsOf, locationText } from '../core/copies/copyAddress';
import { defectTexts } from '../core/operations/copy/copyText';
import { isGoneForGood } from '../core/operations/copy/lostCopies';
import { type ClusterBackupError, coreErrors } from '../core/errors';
import type { CopyReport } from '../core/operations/copy/copyTypes';
import { sendCopyAlert } from '../flows/backup/backupAlerts';
import { isByCommandLine } from '../host/state/activityOwnerLabel';
import { counted, listText } from '../text/figures';
import { alertSender } from './alertSender';
import { askMissingBucketKeys } from './bucketKeys';
import type { Cli } from './cli';
import { EXIT } from './cliErrors';
import { copyBusyText, copyToLocations } from './copyToLocations';
import { flushStream } from './terminal/terminal';
import { actionCommand } from './terminal/programCall';

/** A backup that this command has made. */
export interface NewBackup {
  config: ClusterConfig;
  id: string;
  /** A backup on the platform is not copied. */
  isHosted: boolean;
  isSafety?: boolean;
}

/** An agent that has done nothing for a cluster for this long is assumed to be gone. */
const MAX_AGENT_IDLE_MS = 2 * 86_400_000;

/**
 * Copies new backups to the configured locations, and prints the results. The backups are already made and reported,
 * whatever happens here. A failure sets the exit code, except for a safety backup, whose restore is what counts.
 *
 * @throws `core.cancelled`, with a message that says what is kept
 */
export async function copyNewBackups(cli: Cli, newBackups: readonly NewBackup[]): Promise<void> {
  const jobs = newBackups.flatMap((backup) => {
    const targets = copyTargetsOf(backup);
    return targets.length === 0 ? [] : { ...backup, targets };
  });
  if (jobs.length === 0) return;
  // A reader of stdout gets the results before the first location is contacted.
  await flushStream(cli.terminal.stdout);
  try {
    for (const { config } of jobs) await askMissingBucketKeys(cli, locationsOf(config));
    await copyToLocations(cli, jobs, async (job, to, report) => {
      await printCopyResult(cli, job, to, report);
      if (report) await sendCopyAlert(job.config, alertSender(cli), report);
    });
  } catch (error) {
    if (cli.context.signal.aborted) throw await cancelledAfterBackupsError(cli, newBackups);
    throw error;
  }
}

async function printCopyResult(
  cli: Cli,
  { config, id, isSafety }: NewBackup,
  to: string,
  report: CopyReport | undefined,
): Promise<void> {
  const { out } = cli;
  const backup = `The ${isSafety ? 'safety ' : ''}backup of "${config.name}"`;
  const location = locationText(to);
  if (report === undefined) {
    out.note(copyBusyText(config.name, to));
    return;
  }
  const { copied, error } = report;
  for (const text of defectTexts(report)) out.alert(text);
  const isDone = error === undefined && !report.defects?.some(isGoneForGood);
  if (!isDone && !isSafety) cli.outcome.exit ||= EXIT.incomplete;
  if (error === undefined) {
    out.note(`${backup} was copied to ${location}.`);
    return;
  }
  if (error.code === 'core.encryptionUndecided') {
    out.alert(`${error.message} ${out.nextStep(error)}`);
    return;
  }
  if (error.code === 'copies.notLocked') {
    out.alert(`${backup} was copied to ${location}. ${error.message} ${out.nextStep(error)}`);
    return;
  }
  const result = copied.includes(id)
    ? `${backup} was copied to ${location}, but other work at this location failed.`
    : `${backup} was not copied to ${location}.`;
  const command = `run "${actionCommand('copy', config.name)}"`;
  const retryHint = (await hasActiveAgent(cli, config))
    ? `The agent will try again. To try again now, ${command}.`
    : `To try again, ${command}.`;
  const { length } = report.removed;
  const deleted =
    length === 0 ? '' : ` Deleted there: ${counted(length, 'expired copy', 'expired copies')}.`;
  out.alert(`${result} ${error.message}${deleted} ${retryHint}`);
}

/**
 * Returns the error for a command that was cancelled after making backups. It lists the backups and finished copies
 * that are kept.
 */
export async function cancelledAfterBackupsError(
  cli: Cli,
  newBackups: readonly NewBackup[],
): Promise<ClusterBackupError> {
  const kept = await Promise.all(newBackups.map((backup) => describeKeptBackup(cli, backup)));
  const message = ['Cancelled.', ...kept.map(({ text }) => text)].join(' ');
  const notFullyCopied = kept.flatMap(({ isCopied }, at) =>
    isCopied ? [] : (newBackups[at]?.config ?? []),
  );
  const [first] = notFullyCopied;
  if (first === undefined) return coreErrors.cancelled({ message });
  const command = actionCommand('copy', notFullyCopied.length === 1 ? first.name : undefined);
  const next = (await hasActiveAgent(cli, first))
    ? `The agent will continue copying. To continue now, run "${command}".`
    : `To continue copying, run "${command}".`;
  return coreErrors.cancelled({ message, next });
}

async function describeKeptBackup(
  cli: Cli,
  backup: NewBackup,
): Promise<{ text: string; isCopied: boolean }> {
  const { config, id, isHosted } = backup;
  const text = `The backup ${id} of "${config.name}" is kept ${isHosted ? 'on the platform' : 'in the backup folder'}`;
  const targets = copyTargetsOf(backup).map(({ to }) => to);
  if (targets.length === 0) return { text: `${text}.`, isCopied: true };
  const backupFolder = await cli.services.openFolder(config.backupFolder, cli.context.log);
  const backups = await backupFolder.list(config.name).catch(() => []);
  const copies = backups.find(({ manifest }) => manifest.id === id)?.manifest.copies ?? [];
  const isDone = (to: string) => copies.some(({ at }) => at === to);
  const done = targets.filter(isDone).map(locationText);
  const missing = targets.filter((to) => !isDone(to)).map(locationText);
  const copied = done.length === 0 ? 'It was' : `It was copied to ${listText(done)}`;
  const notCopiedText = done.length === 0 ? ' not copied to' : ', but not to';
  const isCopied = missing.length === 0;
  return {
    text: `${text}. ${copied}${isCopied ? '' : `${notCopiedText} ${listText(missing)}`}.`,
    isCopied,
  };
}

function copyTargetsOf({ config, isHosted }: NewBackup) {
  return isHosted ? [] : (config.policy?.copies ?? []);
}

/** Whether the activity log shows that an agent or editor runs the cluster's schedules. */
async function hasActiveAgent(cli: Cli, { name }: ClusterConfig): Promise<boolean> {
  const folder = dirname((await cli.configuration()).file);
  const since = cli.context.clock.now().getTime() - MAX_AGENT_IDLE_MS;
  const activities = await (await cli.services.activities()).list().catch(() => []);
  return activities.some(
    ({ cluster, from = folder, scheduled, by, started }) =>
      cluster === name &&
      from === folder &&
      scheduled === true &&
      !isByCommandLine(by) &&
      Date.parse(started) > since,
  );
}
