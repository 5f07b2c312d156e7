import { canChooseServer } from '../../core/backups/backupQuestions';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ContentsItem } from '../../core/model/model';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { runCommand, showCommandError, withCurrentEntry } from '../commands/runCommand';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { ensureBackupFolderSurvivesRebuild } from '../store/containerBackupFolder';
import { wasDismissed } from '../ui/dismissal';
import { askBackup, type BackupRequest } from './askBackup';
import { chooseCluster, chooseItem, type ClusterArgument, type KindsOf } from '../commands/choose';
import { type Companion, companionOf, findOrAddCompanion } from './companion';
import { offerEncryption } from './offerEncryption';
import { approveBackup, type BackupRun, runBackup } from './runBackup';

/**
 * *Back Up Now* and *Back Up with Options…*.
 *
 * @param options.quick true for *Back Up Now*, which skips the list of settings
 */
export async function createBackup(
  services: Services,
  argument: ClusterArgument | undefined,
  options: { quick: boolean },
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to back up');
  const { name } = entry.config;
  const { modes } = entry.definition.capabilities;
  const mode = options.quick ? scheduledMode(entry) : undefined;
  const environment = argument?.group;
  const subject = environment === undefined ? name : `${environment} of ${name}`;
  const choices = defined({ mode, on: environment });
  await askAndRunBackup(services, { entry, subject, modes, choices }, options);
}

/**
 * Returns the mode that _Back Up Now_ has to use, or undefined for the default. `storage` is set for a cluster whose backups
 * can be on the platform or in the backup folder. Only those in the schedule's mode count for it, so after a backup in
 * another mode, it would still be overdue.
 */
function scheduledMode({ judged: { storage, policy } }: ClusterEntry): string | undefined {
  const hasSchedule = (policy?.schedules ?? []).length > 0;
  return storage !== undefined && hasSchedule ? policy?.mode : undefined;
}

/** *Back Up…* of one object of a cluster: a stack, a service, a volume. */
export async function backUpSingleObject(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const objectKinds: KindsOf = ({ contents }) => contents?.scopes ?? [];
  const { entry, item } = await chooseItem(
    services,
    argument,
    objectKinds,
    'Select an object to back up',
  );
  const subject = `${item.kindTitle ?? item.kind} ${item.name} of ${entry.config.name}`;
  const { modes } = entry.definition.capabilities;
  const choices = { scope: { only: [selectorOf(item)] } };
  await askAndRunBackup(services, { entry, subject, modes, choices });
}

/** *Back Up Here*: lets the selected manager or environment make the backup, if the cluster type allows that choice. */
export async function backUpFromSelectedServer(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const serverKinds: KindsOf = ({ takenOn }) => (takenOn === undefined ? [] : [takenOn.kind]);
  const placeHolder = 'Select a manager or environment to back up from';
  const { entry, item } = await chooseItem(services, argument, serverKinds, placeHolder);
  const { name } = entry.config;
  const { capabilities } = entry.definition;
  const modes = capabilities.modes.filter(({ id }) => canChooseServer(capabilities, id));
  const server = selectorOf(item).name;
  const allServersHaveSameData = capabilities.takenOn?.equal === true;
  const subject = allServersHaveSameData ? name : `${server} of ${name}`;
  await askAndRunBackup(services, { entry, subject, modes, choices: { on: server } });
}

/**
 * Returns the selector of one object. Its name is the part of `id` after the kind, because the displayed name is the same
 * for volumes on different nodes.
 */
export function selectorOf({ id, kind }: Pick<ContentsItem, 'id' | 'kind'>) {
  return { kind, name: id.slice(id.indexOf('/') + 1) };
}

/**
 * Asks all questions about a backup, and then makes it. The user can also have the cluster's **companion** backed up: a
 * second cluster that covers what this backup leaves out, such as the swarm under UCP.
 */
async function askAndRunBackup(
  services: Services,
  request: BackupRequest,
  { quick = false } = {},
): Promise<void> {
  const mayUseBackupFolder = request.modes.some(({ hosted }) => hosted !== true);
  const entry = mayUseBackupFolder
    ? await ensureBackupFolderSurvivesRebuild(services, request.entry)
    : request.entry;
  const companion = companionOf(entry);
  const planned = await askBackup(services, { ...request, entry }, companion?.title, { quick });
  const confirmed = await offerEncryption(services, planned);
  if (companion === undefined) return runBackupWithRetry(services, confirmed);

  const askAboutCompanion = () =>
    askCompanionBackup(services, entry, companion, confirmed.choices.label);
  // The companion is restored first, so it is backed up first.
  if (confirmed.withCompanion) await runCompanionBackupFirst(services, await askAboutCompanion());

  const backUpCompanionLater = () =>
    runCommand(services, commands.createBackup, async () => {
      const companionBackup = await askAboutCompanion();
      await runBackup(services, companionBackup);
    });
  const companionButton = { title: companion.title, start: backUpCompanionLater };
  await runBackupWithRetry(services, { ...confirmed, companionButton });
}

/**
 * Runs a backup in a `runCommand` of its own, so that Try Again keeps the user's choices. Only `answers` are dropped: the plan
 * is made again, and its questions may be different ones.
 */
async function runBackupWithRetry(services: Services, run: BackupRun): Promise<void> {
  const { entry, subject, modes } = run;
  const request = { entry, subject, modes, choices: { ...run.choices, answers: undefined } };
  const retry = () => {
    const current = withCurrentEntry(services, request) as BackupRequest;
    return askAndRunBackup(services, current, { quick: true });
  };
  await runCommand(services, commands.createBackup, () => runBackup(services, run), { retry });
}

/** Asks about a full backup of the companion in its default mode. It gets the `label` of the main cluster's backup. */
async function askCompanionBackup(
  services: Services,
  mainCluster: ClusterEntry,
  companion: Companion,
  label: string | undefined,
): Promise<BackupRun> {
  const configured = await findOrAddCompanion(services, mainCluster, companion);
  const entry = await ensureBackupFolderSurvivesRebuild(services, configured);
  const { modes } = entry.definition.capabilities;
  const request = { entry, subject: entry.config.name, modes, choices: { label } };
  return askBackup(services, request, undefined, { quick: true });
}

/**
 * The main cluster's backup follows also if the companion's backup fails, or if the user does not allow what it reads. So
 * this throws only a cancellation.
 */
async function runCompanionBackupFirst(services: Services, run: BackupRun): Promise<void> {
  try {
    if (await wasDismissed(approveBackup(services, run))) return;
    await runBackup(services, run);
  } catch (error) {
    if (isCancellation(error)) throw error;
    void showCommandError(services, commands.createBackup, toErrorInfo(error));
  }
}
