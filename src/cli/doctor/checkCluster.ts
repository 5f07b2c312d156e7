import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { filesInFolder, isStored } from '../../core/backups/backup';
import { encryptedNoun } from '../../core/config/encryptedFiles';
import type { ClusterConfig } from '../../core/config/parse';
import { isHostedMode } from '../../core/backups/hostedPolicy';
import { rehearsalState } from '../../core/policy/rehearsalDue';
import { ageText, capitalised, spanText } from '../../text/figures';
import { checkBackups, checkDamagedBackups } from './checkBackups';
import { checkCopies } from './checkCopies';
import { checkCopyVerification } from './checkCopyVerification';
import type { JudgedBackups } from '../lookup/clusterVerdict';
import { type BackupList, scheduleBackupsOf } from '../../core/backups/backupList';
import { dependsOnPlatform } from '../../runtime/cluster/verdictSources';
import type { Cli } from '../cli';
import { findIgnoredBackups } from '../../runtime/storage/ignoredBackups';
import { gpgNotes } from '../passphraseAdvice';
import { requireSystem, resolveClusterSecrets } from '../secrets';
import { loadRecoverySheetCluster } from '../lookup/recoverySheetCluster';
import type { SystemDefinition } from '../../core/ports';
import type { StatusResult } from '../lookup/clusterStatuses';
import { checkRestore } from './checkRestore';
import { checkInterruptedRuns, checkSchedules, checkUnfinishedFiles } from './checkRuns';
import type { Check, CheckFinding } from './check';
import { checkIncremental } from './checkIncremental';
import { actionCommand, programCall } from '../terminal/programCall';
import { replacePassphraseStep } from './storedPassphrase';

/**
 * Runs the checks of a cluster besides `checkVerdict`, for `status --deep`, the metrics and `/healthz`.
 *
 * @param judged without `withLiveFindings`: a workload that a running backup has stopped must not fail a check
 */
export async function checkCluster(
  cli: Cli,
  cluster: ClusterConfig,
  statusResult: StatusResult,
  judged: JudgedBackups,
): Promise<Check[]> {
  const { name, system, policy } = cluster;
  const definition = await cli.services.system(system);
  const isHosted = definition !== undefined && isHostedMode({ definition }, policy?.mode);
  const {
    list,
    verdict: { backup },
  } = judged;
  const now = cli.services.clock.now();
  const checks: Check[] = [];
  type Found = CheckFinding | CheckFinding[];
  const addCheck = async (what: Check['what'], find: () => Found | Promise<Found>) => {
    let found: Found;
    try {
      found = await find();
    } catch (error) {
      const { message, next } = toErrorInfo(error);
      found = { state: 'warning', message: `Not known: ${message}`, next };
    }
    throwIfCancelled(cli.context.signal);
    checks.push(...[found].flat().map((one) => ({ of: name, what, ...one })));
  };
  const stored = backup && isStored(backup) ? backup : undefined;
  checks.push(checkConnection(name, statusResult, definition));
  await addCheck('encryption', () => checkEncryption(cli, cluster));
  for (const message of await gpgNotes(cli, cluster))
    checks.push({ of: name, what: 'encryption', state: 'warning', message });
  if (definition?.capabilities.incremental)
    await addCheck('incremental', () => checkIncremental(cli, cluster, stored));
  await addCheck('backups', () => [
    checkBackups(cluster, judged, now),
    ...checkDamagedBackups(judged),
  ]);
  if (stored !== undefined || !(backup ?? dependsOnPlatform(cluster, definition)))
    await addCheck('restore', () => checkRestore(cli, cluster, stored));
  await addCheck('copies', () => checkCopies(cli, cluster, judged));
  await addCheck('copies', () => checkCopyVerification(cli, cluster));
  await addCheck('rehearsal', () => checkRehearsals(cluster, definition, list, now));
  await addCheck('rehearsal', () => checkRehearsalNeeds(cli, cluster, definition));
  if (policy?.schedules !== undefined)
    await addCheck('schedules', () =>
      checkSchedules(cli, cluster, judged, scheduleBackupsOf(list, isHosted)),
    );
  await addCheck('leftovers', () => checkInterruptedRuns(cli, cluster, statusResult.error));
  await addCheck('leftovers', () => checkUnfinishedFiles(cluster));
  if (!list.unknown.some(({ what }) => what === 'backupFolder')) {
    for (const file of await findIgnoredBackups(cluster))
      checks.push({ of: name, what: 'leftovers', state: 'ok', ...file });
  }
  await addCheck('sheet', () => checkRecoverySheet(cli, cluster, judged));
  return checks;
}

export function checkConnection(
  clusterName: string,
  { status, error }: StatusResult,
  definition?: SystemDefinition,
): Check {
  const check = { of: clusterName, what: 'connection' as const };
  if (error) return { ...check, state: 'bad', message: error.message, next: error.next };
  const { health = 'healthy', reason, warnings = [] } = status ?? {};
  const messages = [...(reason === undefined ? [] : [reason]), ...warnings];
  const message =
    messages.length === 0 ? 'The cluster responds and is healthy.' : messages.join(' ');
  if (health === 'healthy')
    return { ...check, state: warnings.length === 0 ? 'ok' : 'warning', message };
  const next = definition?.capabilities.recovery
    ? `Run "${actionCommand('repair', clusterName)}".`
    : 'Check the cluster in the console of its platform.';
  return { ...check, state: health === 'noLeader' ? 'bad' : 'warning', message, next };
}

export async function checkEncryption(cli: Cli, cluster: ClusterConfig): Promise<Check> {
  const check = { of: cluster.name, what: 'encryption' as const };
  try {
    const { encryption, decryption } = await resolveClusterSecrets(cli, cluster, { ask: false });
    const { capabilities } = await requireSystem(cli, cluster);
    // Earlier files on a platform keep the encryption that they were made with.
    const isOnlyNew = capabilities.mayEncryptItself === true && encryption.kind !== 'none';
    const subject = isOnlyNew ? 'New backups' : capitalised(encryptedNoun(capabilities));
    if (encryption.kind === 'none') {
      const next =
        'Add "encryption" to the configuration, or make sure that only you can read the backup folder.';
      return { ...check, state: 'warning', message: `${subject} are not encrypted.`, next };
    }
    if (encryption.kind === 'passphrase') {
      const request = {
        backupFolder: cluster.backupFolder,
        cluster: cluster.name,
        decryption,
        newest: true,
      };
      const [newest] = await (await cli.operations()).tryPassphrases(request, cli.context);
      cli.out.clearProgress();
      const message = `${subject} are encrypted with a passphrase, and the passphrase is available.`;
      if (newest?.opens !== 'neither') return { ...check, state: 'ok', message };
      const correct = (await replacePassphraseStep(cli, cluster)) ?? 'Correct the passphrase.';
      return {
        ...check,
        state: 'bad',
        message: `The passphrase that is set here does not open the newest encrypted backup, ${newest.file}.`,
        next: `${correct} To see which passphrase opens which backup, run "${programCall()} manage passphrase ${cluster.name}".`,
      };
    }
    const { loadEncryptor } = await import('../../runtime/cluster/createClusterDependencies');
    const [warning] = (await (await loadEncryptor()).warnings?.(encryption)) ?? [];
    return warning === undefined
      ? {
          ...check,
          state: 'ok',
          message: `${subject} are encrypted for OpenPGP keys, and the keys are valid.`,
        }
      : { ...check, state: 'warning', message: warning.message, next: warning.next };
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    return { ...check, state: 'bad', message, next };
  }
}

/** What this machine lacks is a problem only if rehearsals are scheduled. */
async function checkRehearsalNeeds(
  cli: Cli,
  { policy, connection }: ClusterConfig,
  definition: SystemDefinition | undefined,
): Promise<CheckFinding[]> {
  try {
    await definition?.checkRehearsal?.(cli.terminal.env);
    return [];
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    if (definition?.loadDatabases !== undefined && connection['databases'])
      return [{ state: 'ok', message: `Only the databases are rehearsed. ${message}`, next }];
    return [{ state: policy?.rehearse === undefined ? 'ok' : 'warning', message, next }];
  }
}

function checkRehearsals(
  { name, policy }: ClusterConfig,
  definition: SystemDefinition | undefined,
  list: BackupList,
  now: Date,
): CheckFinding[] {
  if (definition?.noRehearsalAdvice !== undefined) {
    return [
      {
        state: 'ok',
        message: `This cluster type can't be rehearsed here. ${definition.noRehearsalAdvice}`,
      },
    ];
  }
  if (definition?.capabilities.hosted?.rehearse && isHostedMode({ definition }, policy?.mode)) {
    const message =
      'The last rehearsal is not known, because rehearsals on the platform are not recorded in the backup folder.';
    return [
      {
        state: 'ok',
        message,
        next: `To see the runs of this machine, run "${programCall()} manage activities".`,
      },
    ];
  }
  const backups = scheduleBackupsOf(list, false);
  const last = backups
    .filter(isStored)
    .flatMap(filesInFolder)
    .flatMap(({ manifest }) => manifest.drill ?? [])
    .sort((one, other) => (one.at < other.at ? 1 : -1))[0];
  const next = `Run "${actionCommand('rehearse', name)}".`;
  if (last === undefined) {
    const message = 'No restore has been rehearsed yet.';
    return [{ state: policy?.rehearse === undefined ? 'ok' : 'warning', message, next }];
  }
  const check = { at: last.at, seconds: last.seconds };
  const when = ageText(last.at, now);
  if (last.result !== 'ok') {
    const message = `The last restore rehearsal failed ${when}. ${last.message ?? ''}`.trim();
    return [{ ...check, state: 'bad', message, next }];
  }
  const took = last.seconds === undefined ? '' : ` and took ${spanText(last.seconds)}`;
  const outcome = last.partial ? 'was partly done' : 'succeeded';
  const message =
    `The last restore rehearsal ${outcome} ${when}${took}. ${last.message ?? ''}`.trim();
  const isOverdue =
    policy?.rehearse !== undefined && rehearsalState(policy, backups, now)?.isOverdue === true;
  return [
    isOverdue ? { ...check, state: 'warning', message, next } : { ...check, state: 'ok', message },
  ];
}

/** Checks whether the recovery sheet is up to date, if one was printed. */
async function checkRecoverySheet(
  cli: Cli,
  cluster: ClusterConfig,
  judged: JudgedBackups,
): Promise<Check[]> {
  const { printedSheetStatus } = await import('../../host/state/printedSheets');
  const { state } = await cli.services.folders();
  const sheet = await printedSheetStatus(
    state,
    await loadRecoverySheetCluster(cli, cluster, judged),
  );
  if (sheet === undefined) return [];
  const check = { of: cluster.name, what: 'sheet' as const };
  const page = `The recovery sheet of ${sheet.printed.slice(0, 10)}`;
  if (sheet.isIncomplete) {
    const next = `Run "${programCall()} manage sheet", and follow its warning.`;
    return [
      { ...check, state: 'warning', message: `${page} lacks the settings of a location.`, next },
    ];
  }
  if (sheet.isCurrent) return [{ ...check, state: 'ok', message: `${page} is up to date.` }];
  const message = `${page} is out of date: the cluster, its locations, its encryption or the commands have changed.`;
  const next = `Print a new one: run "${programCall()} manage sheet".`;
  return [{ ...check, state: 'warning', message, next }];
}
