import { basename, dirname } from 'node:path';
import { fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ClusterConfig } from '../../core/config/parse';
import { readLiveText, type BackupFile } from '../../core/model';
import { policyKey } from '../../core/policy/effectivePolicy';
import { isHostedByDefault, isHostedMode } from '../../core/policy/hostedPolicy';
import { toPolicyBackup, type PolicyBackup } from '../../core/policy/policyBackup';
import { rehearsalState } from '../../core/policy/rehearsalDue';
import { isFullyRestorable, isPresentAndIntact } from '../../core/recovery/recoverySheet';
import { backupDueOf } from '../../core/schedule/backupDue';
import { ageText, counted, spanText } from '../../text/figures';
import { checkCopies } from './checkCopies';
import type { Cli } from '../cli';
import { resolveClusterSecrets } from '../secrets';
import { loadRecoverySheetCluster } from '../lookup/recoverySheetCluster';
import type { SystemDefinition } from '../../core/ports';
import type { StatusResult } from '../lookup/clusterStatuses';
import { checkRestore } from './checkRestore';
import { checkInterruptedRuns, checkSchedules, checkUnfinishedFiles } from './checkRuns';
import type { Check, CheckFinding } from './check';

/**
 * Checks whether a cluster could be restored today, and what would prevent it. Used by `doctor`, the metrics and
 * `/healthz`.
 */
export async function checkCluster(
  cli: Cli,
  cluster: ClusterConfig,
  statusResult: StatusResult,
): Promise<Check[]> {
  const { name, system, policy } = cluster;
  const definition = (await cli.services.systems()).find(({ id }) => id === system);
  const isHosted =
    definition !== undefined &&
    (policy === undefined
      ? isHostedByDefault(definition)
      : isHostedMode({ definition }, policy.mode));
  const checks = [checkConnection(name, statusResult, definition)];
  const addCheck = async (what: Check['what'], finding: Promise<CheckFinding | CheckFinding[]>) => {
    const found = await finding.catch((error: unknown): CheckFinding => {
      const { message, next } = toErrorInfo(error);
      return {
        state: what === 'backups' ? 'bad' : 'warning',
        message: `Not known: ${message}`,
        next,
      };
    });
    throwIfCancelled(cli.context.signal);
    checks.push(...[found].flat().map((one) => ({ of: name, what, ...one })));
  };
  const backupList = isHosted
    ? listPlatformBackups(cli, cluster, statusResult)
    : listFolderBackups(cli, cluster).then((all) => all.map(toPolicyBackup));
  // The checks that need the list report its failure.
  await backupList.catch(() => undefined);
  await addCheck('encryption', checkEncryption(cli, cluster));
  await addCheck(
    'backups',
    isHosted
      ? backupList.then((all) => checkHostedBackups(cli, cluster, all))
      : checkFolderBackups(cli, cluster),
  );
  if (!isHosted) await addCheck('restore', checkRestore(cli, cluster));
  await addCheck('copies', checkCopies(cli, cluster));
  await addCheck('rehearsal', checkRehearsals(cli, cluster, definition));
  await addCheck('schedules', checkSchedules(cli, cluster, backupList));
  await addCheck('leftovers', checkInterruptedRuns(cli, cluster, statusResult.error === undefined));
  await addCheck('leftovers', checkUnfinishedFiles(cluster));
  await addCheck('sheet', checkRecoverySheet(cli, cluster));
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
    ? `Run "cluster-backup recover ${clusterName}".`
    : 'Check the cluster in the console of its platform.';
  return { ...check, state: health === 'noLeader' ? 'bad' : 'warning', message, next };
}

async function listFolderBackups(
  { services, context }: Cli,
  { backupFolder, name }: ClusterConfig,
) {
  return (await services.openFolderOrCopies(backupFolder, context.log)).list(name);
}

async function listPlatformBackups(cli: Cli, config: ClusterConfig, { error }: StatusResult) {
  if (error) throw fromErrorInfo(error);
  const cluster = await resolveClusterSecrets(cli, config, { ask: false });
  return (await cli.operations()).policyBackups(
    { cluster, mode: config.policy?.mode },
    cli.context,
  );
}

function checkHostedBackups(
  cli: Cli,
  cluster: ClusterConfig,
  backups: PolicyBackup[],
): CheckFinding {
  const { name, policy = {} } = cluster;
  const next = `Run "cluster-backup create ${name}${policy.mode === undefined ? '' : ` --mode ${policy.mode}`}".`;
  const [newest] = backups
    .filter(({ check, missing }) => check === 'ok' && !missing)
    .sort((a, b) => b.created - a.created);
  if (newest === undefined)
    return { state: 'bad', message: 'The platform has no usable backup.', next };
  const now = cli.services.clock.now();
  const facts = { backup: newest.id, at: new Date(newest.created).toISOString() };
  const message = `The newest usable backup on the platform, ${newest.id}, was made ${ageText(newest.created, now)}.`;
  const missed = backupDueOf(policy, policyKey(cluster), backups, now)?.missedSince;
  if (missed === undefined) return { state: 'ok', message, ...facts };
  return {
    state: 'bad',
    message: `${message} The next one was due ${ageText(missed, now)} and is missing.`,
    next,
    ...facts,
  };
}

async function checkEncryption(cli: Cli, cluster: ClusterConfig): Promise<Check> {
  const check = { of: cluster.name, what: 'encryption' as const };
  try {
    const { encryption, decryption } = await resolveClusterSecrets(cli, cluster, { ask: false });
    if (encryption.kind === 'none') {
      const next =
        'Add "encryption" to the configuration, or make sure that only you can read the backup folder.';
      return { ...check, state: 'warning', message: 'Backups are not encrypted.', next };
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
      const message = 'Backups are encrypted with a passphrase, and the passphrase is available.';
      if (newest?.opens !== 'neither') return { ...check, state: 'ok', message };
      return {
        ...check,
        state: 'bad',
        message: `The passphrase that is set here does not open the newest encrypted backup, ${newest.file}.`,
        next: `Correct the passphrase. To see which passphrase opens which backup, run "cluster-backup passphrase ${cluster.name}".`,
      };
    }
    const { loadEncryptor } = await import('../../app/createClusterDependencies');
    const [warning] = (await (await loadEncryptor()).warnings?.(encryption)) ?? [];
    return warning === undefined
      ? {
          ...check,
          state: 'ok',
          message: 'Backups are encrypted for OpenPGP keys, and the keys are valid.',
        }
      : { ...check, state: 'warning', message: warning.message, next: warning.next };
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    return { ...check, state: 'bad', message, next };
  }
}

async function checkFolderBackups(cli: Cli, cluster: ClusterConfig): Promise<Check> {
  const { name, backupFolder: folder, policy } = cluster;
  const check = { of: name, what: 'backups' as const };
  try {
    const backupFolder = await cli.services.openFolderOrCopies(folder, cli.context.log);
    const backups = await backupFolder.list(name);
    const now = cli.services.clock.now();
    const newest = newestManifest(backups.filter(isFullyRestorable));
    if (newest === undefined) {
      const [problem] = backupFolder
        .problems()
        .filter(({ path }) => basename(dirname(path)) === name);
      if (problem !== undefined) throw fromErrorInfo(problem.error);
      return {
        ...check,
        state: 'bad',
        message:
          backups.length === 0
            ? 'There are no backups.'
            : `None of the ${counted(backups.length, 'backup')} is complete and intact.`,
        next: `Run "cluster-backup create ${name}".`,
      };
    }
    const isLater = ({ manifest }: BackupFile) => manifest.created > newest.created;
    const unusableCount = backups.filter((one) => isLater(one) && !isPresentAndIntact(one)).length;
    const unusable =
      unusableCount === 0
        ? ''
        : `; ${counted(unusableCount, 'newer one')} can't be used (damaged or missing)`;
    const age = `The newest complete backup was made ${ageText(newest.created, now)}${unusable}`;
    // A backup with data that was read live still counts as complete.
    const live = newest.readLive === undefined ? '' : ` ${readLiveText(newest.readLive)}`;
    if (policy?.schedules === undefined) {
      const next = 'Add "policy" to the configuration, and run the agent.';
      return {
        ...check,
        state: 'warning',
        message: `${age}. There is no schedule for further backups.${live}`,
        next,
      };
    }
    const due = backupDueOf(
      policy,
      policyKey({ backupFolder: folder, name }),
      backups.map(toPolicyBackup),
      now,
    );
    const missed = due?.missedSince;
    return missed !== undefined
      ? {
          ...check,
          state: 'bad',
          message: `${age}. The next one was due ${ageText(missed, now)} and is missing.${live}`,
          next: `Run "cluster-backup create ${name}". Then make sure that the agent is running ("cluster-backup agent"), and check its log.`,
        }
      : { ...check, state: 'ok', message: `${age}, on schedule.${live}` };
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    return { ...check, state: 'bad', message, next };
  }
}

function newestManifest(backups: readonly BackupFile[]): BackupFile['manifest'] | undefined {
  const manifests = backups.map(({ manifest }) => manifest);
  return manifests.sort((a, b) => (a.created < b.created ? 1 : -1))[0];
}

async function checkRehearsals(
  cli: Cli,
  cluster: ClusterConfig,
  definition?: SystemDefinition,
): Promise<CheckFinding[]> {
  const { name, policy } = cluster;
  if (definition?.noRehearsalAdvice !== undefined) {
    return [
      {
        state: 'ok',
        message: `This cluster type can't be rehearsed here. ${definition.noRehearsalAdvice}`,
      },
    ];
  }
  if (definition?.capabilities.hosted?.rehearse) {
    const message =
      'The last rehearsal is not known, because rehearsals on the platform are not recorded in the backup folder.';
    return [
      {
        state: 'ok',
        message,
        next: 'To see the runs of this machine, run "cluster-backup activities".',
      },
    ];
  }
  const backups = await listFolderBackups(cli, cluster);
  const last = backups
    .flatMap(({ manifest }) => manifest.drill ?? [])
    .sort((one, other) => (one.at < other.at ? 1 : -1))[0];
  const next = `Run "cluster-backup rehearse ${name}".`;
  if (last === undefined) {
    const message = 'No restore has been rehearsed yet.';
    return [{ state: policy?.drill === undefined ? 'ok' : 'warning', message, next }];
  }
  const check = { at: last.at, seconds: last.seconds };
  const now = cli.services.clock.now();
  const when = ageText(last.at, now);
  if (last.result !== 'ok') {
    const message = `The last restore rehearsal failed ${when}. ${last.message ?? ''}`.trim();
    return [{ ...check, state: 'bad', message, next }];
  }
  const took = last.seconds === undefined ? '' : ` and took ${spanText(last.seconds)}`;
  const message = `The last restore rehearsal succeeded ${when}${took}.`;
  const isOverdue =
    policy?.drill !== undefined &&
    rehearsalState(policy, backups.map(toPolicyBackup), now)?.isOverdue === true;
  return [
    isOverdue ? { ...check, state: 'warning', message, next } : { ...check, state: 'ok', message },
  ];
}

/** Checks whether the recovery sheet is up to date, if one was printed. */
async function checkRecoverySheet(cli: Cli, cluster: ClusterConfig): Promise<Check[]> {
  const { printedSheetStatus } = await import('../../app/state/printedSheets');
  const { state } = await cli.services.folders();
  const sheet = await printedSheetStatus(state, await loadRecoverySheetCluster(cli, cluster));
  if (sheet === undefined) return [];
  const check = { of: cluster.name, what: 'sheet' as const };
  const page = `The recovery sheet of ${sheet.printed.slice(0, 10)}`;
  if (sheet.isCurrent) return [{ ...check, state: 'ok', message: `${page} is up to date.` }];
  const message = `${page} is out of date: the cluster, its locations or its encryption have changed.`;
  const next = 'Print a new one: run "cluster-backup sheet".';
  return [{ ...check, state: 'warning', message, next }];
}
