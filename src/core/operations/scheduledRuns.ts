import { needsBackupPlan } from '../backups/backupQuestions';
import { coreErrors, toErrorInfo, hasCode, type ErrorInfo } from '../errors';
import { undecidedWarning } from '../mountedFolders/undecided';
import type { BackupFile, BackupChoices } from '../model/model';
import {
  hostedPolicyBackup,
  isHostedMode,
  lacksLabels,
  scheduledLabel,
} from '../backups/hostedPolicy';
import { backupsOf, factsOfBackup } from '../backups/backup';
import { type PolicyBackup, toPolicyBackup } from '../backups/policyBackup';
import type { RunContext, BackupFolder, ClusterDependencies } from '../ports';
import type { LastScheduled } from '../ports/folderRecords';
import { destructiveLines } from '../model/restoreChoices';
import { nextToVerify, type VerifySchedule } from '../schedule/verificationDue';
import { wasBackedUp } from '../schedule/backupDue';
import { flawsText } from '../backups/halfRestored';
import { SCHEDULED_BACKUP } from './runningBackup';
import { backUpLocked } from './backup/backup';
import { backupBlockerError, planBackup } from './backup/planBackup';
import { toBackupRequest } from './backup/backupRequest';
import { makeRoomOnPlatform } from './scheduledOnPlatform';
import { type BackupStorage, backupStorageOf, listMainGroup } from './backupStorage';
import { assertPassphraseOpensNewest } from './backup/passphraseCheck';
import { cleanUpKilledBackup, finishInterrupted } from './interruptedRuns';
import type { CheckResult } from './verify/verifyBackup';
import { runWithLock } from './optionalWrite';
import { inventoryReasons } from '../protection/protection';

/** A run of a schedule. */
export interface ScheduledRun extends Pick<BackupChoices, 'mode' | 'scope'> {
  /** The interval as written. */
  schedule: string;
  /** The scheduled time, in ISO 8601. A backup that was started since then counts for this run. */
  since: string;
  /** As in the policy. */
  mayReplaceOthers?: boolean | undefined;
  /** Called under the lock, before the cluster is contacted. If it throws, no backup is made. */
  before?: ((signal: AbortSignal) => Promise<void>) | undefined;
}

/** Records a run as an activity. It is called only for a run that really starts. */
export type RecordRun = (
  context: RunContext,
  run: (context: RunContext) => Promise<{ id: string }>,
) => Promise<{ id: string }>;

/**
 * Makes a scheduled backup in the backup folder or on the platform, without prompting. It is skipped if one was started
 * since the scheduled time, so that several agents make only one. A backup that was deleted since (by a limit, by a
 * user, or after a clock change) counts too, as long as a usable backup exists.
 *
 * @param record called under the cluster's lock, once a backup is certain to start
 * @returns undefined if the backup was already made
 * @throws `vault.locked`, `core.backupBlocked` if a user would have to answer, and the errors of the backup
 */
export async function scheduledBackup(
  deps: ClusterDependencies,
  run: ScheduledRun,
  record: RecordRun,
  context: RunContext,
): Promise<{ id: string } | undefined> {
  const request = toBackupRequest(deps, run);
  return runWithLock(
    await deps.backupFolder.lock(deps.name, SCHEDULED_BACKUP),
    context,
    async (locked) => {
      await cleanUpKilledBackup(deps, context);
      const backups = await listPolicyBackups(backupStorageOf(deps, request.mode), locked);
      const now = context.clock.now().getTime();
      const since = Date.parse(run.since);
      const made = findStartedSince(backups, since, now);
      if (made !== undefined) {
        context.log.debug(
          `Cluster "${deps.name}": the backup ${made.id} was already started after ${run.since}.`,
        );
        return undefined;
      }
      if (
        wasBackedUp(
          await deps.backupFolder.records.lastScheduled.read(deps.name),
          backups,
          since,
          now,
        )
      ) {
        context.log.debug(
          `Cluster "${deps.name}": the backup for ${run.since} was made and has been deleted since.`,
        );
        return undefined;
      }
      const backup = await record(locked, async (c) => {
        await run.before?.(c.signal);
        await finishInterrupted(deps, c);
        await assertPassphraseOpensNewest(deps);
        await prepareUnattended(deps, request, run, c);
        return { id: await makeScheduledBackup(deps, run, backups, c) };
      });
      await recordScheduledTime(deps, { moment: since, at: now }, context);
      return backup;
    },
  );
}

/** Lists the backups of a cluster in the form that policies use. */
export async function listPolicyBackups(
  { backupFolder, cluster, platform }: BackupStorage,
  context: RunContext,
): Promise<PolicyBackup[]> {
  if (platform === undefined) return backupsOf(await backupFolder.list(cluster)).map(factsOfBackup);
  const backups = await listMainGroup(platform, context);
  return backups.map(hostedPolicyBackup).filter(({ undated }) => !undated);
}

/** @throws `core.backupBlocked` if the backup has a blocker or needs confirmation */
async function prepareUnattended(
  deps: ClusterDependencies,
  request: BackupChoices,
  { mayReplaceOthers }: Pick<ScheduledRun, 'mayReplaceOthers'>,
  context: RunContext,
  mayDelete = true,
): Promise<void> {
  if (!needsBackupPlan(deps.definition.capabilities, request.mode)) return;
  const plan = await planBackup(deps, request, context);
  const blocked = backupBlockerError(deps.name, plan);
  if (blocked !== undefined) throw coreErrors.backupBlocked(blocked);
  const { items, displaces } = plan;
  const destructiveTitles = destructiveLines(items).flatMap(({ code, title }) =>
    code === displaces?.code ? [] : title,
  );
  if (destructiveTitles.length > 0) {
    throw coreErrors.backupBlocked({
      message: `A backup of "${deps.name}" needs confirmation, so it can't run automatically: ${destructiveTitles.join('; ')}.`,
      next: 'Make this backup by hand, or choose another mode in the policy.',
    });
  }
  if (
    displaces &&
    (await makeRoomOnPlatform(deps, displaces, { mayReplaceOthers, mayDelete }, context))
  )
    await prepareUnattended(deps, request, { mayReplaceOthers }, context, false);
}

async function makeScheduledBackup(
  deps: ClusterDependencies,
  { schedule, mode, scope }: ScheduledRun,
  existing: readonly PolicyBackup[],
  context: RunContext,
): Promise<string> {
  const started = context.clock.now();
  // The label tells other machines too that a schedule has made the backup.
  const label =
    isHostedMode(deps, mode) && !lacksLabels(deps.definition)
      ? scheduledLabel(schedule, started)
      : undefined;
  const origin = { kind: 'schedule' as const, schedule };
  const listedBefore = existing.map(({ id }) => id);
  const options = { mode, scope, label, origin, listedBefore };
  const { backup, hosted } = await backUpLocked(deps, options, context);
  if (hosted !== undefined) {
    context.log.info(
      `${deps.name}: made ${label ?? hosted.name} on the platform (id ${hosted.id})`,
    );
    return hosted.id;
  }
  const { id, file, bytes, incomplete } = backup.manifest;
  const lacks = incomplete === undefined ? '' : `, INCOMPLETE. ${flawsText(backup.manifest)}`;
  context.log.info(`${deps.name}: made ${file} (${bytes} bytes, id ${id})${lacks}`);
  for (const { text, next } of [
    ...(backup.manifest.gaps ?? []),
    ...inventoryReasons(backup.manifest, deps.name),
  ])
    context.log.warn(`${deps.name}: ${text} ${next}`);
  const undecided = undecidedWarning(backup.manifest);
  if (undecided !== undefined) context.log.warn(`${undecided.title} ${undecided.next}`);
  return id;
}

function findStartedSince(
  backups: readonly PolicyBackup[],
  since: number,
  now: number,
): PolicyBackup | undefined {
  return backups.find(
    ({ scheduled, failed, created }) => scheduled && !failed && created >= since && created <= now,
  );
}

/** Only logs a failure. At worst it costs one extra backup, and only if this one is deleted. */
async function recordScheduledTime(
  { backupFolder, name }: ClusterDependencies,
  scheduled: LastScheduled,
  { log }: RunContext,
) {
  try {
    await backupFolder.records.lastScheduled.write(name, scheduled);
  } catch (error) {
    const { message, code } = toErrorInfo(error);
    log.warn(`Cluster "${name}": the new backup could not be recorded: ${message} [${code}]`);
  }
}

export interface VerificationRun {
  backupFolder: BackupFolder;
  cluster: string;
  id: string;
  /** If set, a backup that is no longer due is skipped, because another agent has verified it. */
  schedule?: VerifySchedule | undefined;
}

/**
 * Verifies a backup under a separate lock, which does not block backups but keeps several agents from reading the same
 * file. A backup that was deleted in the meantime is not an error.
 *
 * @param check verifies the backup and saves the result; called under the lock. Undefined if it is not finished
 * @returns undefined if another process is verifying or has verified the backup, or if it was deleted
 */
export async function scheduledVerification(
  { backupFolder, cluster, id, schedule }: VerificationRun,
  check: (backup: BackupFile, context: RunContext) => Promise<CheckResult | undefined>,
  context: RunContext,
): Promise<CheckResult | undefined> {
  const lock = await backupFolder.lock(cluster, 'verify', 'check').catch((error: unknown) => {
    if (hasCode(error, 'vault.locked')) return undefined;
    throw error;
  });
  if (lock === undefined) {
    context.log.debug(`Cluster "${cluster}": another process is verifying its backups.`);
    return undefined;
  }
  return runWithLock(lock, context, async (locked) => {
    const backup = await backupFolder.get(id);
    if (backup === undefined) return undefined;
    const isDue =
      schedule === undefined ||
      nextToVerify(schedule, [toPolicyBackup(backup)], context.clock.now()) !== undefined;
    if (!isDue) return undefined;
    const checked = await unlessDeleted(backupFolder, id, check(backup, locked), context);
    if (checked === undefined) return undefined;
    const { result, of } = checked.verification;
    const subject = of === 'stored' ? 'the stored file is' : 'it is';
    const outcome = `${subject} ${result === 'ok' ? 'intact' : 'DAMAGED'}`;
    context.log.info(`${cluster}: verified ${backup.manifest.file} (id ${id}): ${outcome}`);
    return checked;
  });
}

/** Returns undefined if a verification fails because its backup was deleted, which a prune may do at any time. */
export async function unlessDeleted<T>(
  backupFolder: Pick<BackupFolder, 'get'>,
  id: string,
  verifying: Promise<T>,
  { signal, log }: RunContext,
): Promise<T | undefined> {
  try {
    return await verifying;
  } catch (error) {
    if (signal.aborted) throw error;
    // After an interrupted deletion, the backup exists again, and is still due.
    const isDeleted =
      hasCode(error, 'core.unknownBackup') || (await backupFolder.get(id)) === undefined;
    if (!isDeleted) throw error;
    log.debug(`Backup ${id} was deleted: ${toErrorInfo(error).message}`);
    return undefined;
  }
}

/** Returns why the activity of a deleted backup's verification has no result. */
export function deletedWhileVerified({ manifest }: BackupFile): ErrorInfo {
  const message = `${manifest.file} was deleted while it was being verified.`;
  return toErrorInfo(coreErrors.cancelled({ message, next: 'No action is needed.' }));
}
