import { adviceOf, advise, perCaller } from '../../advice';
import {
  type ClusterBackupError,
  coreErrors,
  isCancellation,
  rewordError,
  toErrorInfo,
} from '../../errors';
import { type BackupFile, type MadeBackup, missingObjectsText } from '../../model/model';
import type { ClusterDependencies, Progress, RunContext } from '../../ports';
import { backUpLocked } from '../backup/backup';
import type { BackupOptions } from '../backup/backupRequest';
import type { SafetyBackup } from './preparedRestore';
import { isDumpId } from '../../model/dumpId';

/** Only the command line shows this sentence. */
const SKIP_FLAG = perCaller(' For that, add --no-safety-backup.');

/** Makes the safety backup. Throws if that fails or lacks something, so that the caller changes nothing. */
export async function makeSafetyBackupOrFail(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<SafetyBackup> {
  const { backup, hosted } = await backUpWithFallback(deps, options, context).catch(
    (error: unknown) => {
      throw isCancellation(error) ? error : safetyBackupError(error);
    },
  );
  if (backup !== undefined) assertComplete(backup, options, context);
  const { id } = hosted ?? backup.manifest;
  const hint = `The previous state is in safety backup ${id}${hosted ? ' on the platform' : ''}.`;
  context.log.info(backup ? `Safety backup ${id} written to ${backup.path}.` : hint);
  return { id, hint };
}

/** Refuses a safety backup that lacks objects, because those may be the ones that are about to be replaced. */
function assertComplete(
  { manifest }: BackupFile,
  { scope }: BackupOptions,
  { log }: RunContext,
): void {
  // `incomplete` names objects that could not be read. `gaps` has lasting causes, such as a node that can't be reached.
  const { id, incomplete, gaps } = manifest;
  if (incomplete === undefined) return;
  const missing = missingObjectsText(incomplete);

  // A dump fails while its database is missing or broken, which is just when a restore is needed.
  const lacksOnlyDumps = gaps === undefined && incomplete.every((object) => isDumpId(object));
  const hasVolumes = scope?.parts?.includes('volumes') === true;
  if (lacksOnlyDumps && hasVolumes) {
    log.warn(`The safety backup has files instead of a dump. ${missing}`);
    return;
  }
  // With `writes`, the backup was of single objects of an API. Without another cause, a missing permission has hidden them.
  const lacksPermission = scope?.writes !== undefined && gaps === undefined;
  const fix = lacksPermission
    ? 'Check that this user may list these objects'
    : `Fix the reason that "cluster-backup show ${id}" gives,`;
  throw coreErrors.notRestorable({
    message: `The safety backup is incomplete, so nothing was changed. ${missing}`,
    next: advise`${fix} and restore again, or restore without a safety backup.${SKIP_FLAG}`,
  });
}

/** Suggests restoring without a safety backup, for users who can't wait. */
function safetyBackupError(cause: unknown): ClusterBackupError {
  return rewordError(cause, ({ message, ...info }) => ({
    message: `The safety backup failed, so nothing was changed. ${message}`,
    next: advise`${adviceOf(info)} Or restore without a safety backup.${SKIP_FLAG} You then cannot get back what the cluster contains now.`,
  }));
}

/**
 * Backs up the cluster's current state. If no mode is given and the cluster refuses the default one, that mode's
 * `safetyFallback` is used: a degraded cluster may refuse a backup, and a restore is often its fix.
 */
export async function backUpWithFallback(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  // The default is a mode with a file, because the restore may delete a backup on the platform.
  const defaultMode = deps.definition.capabilities.modes.find(({ hosted }) => hosted !== true);
  const fallback = options.mode === undefined ? defaultMode?.safetyFallback : undefined;
  // Expired keys must not block a restore. The plan has warned about them.
  const { encryption: configured } = deps;
  const encryption =
    configured.kind === 'openpgp' ? { ...configured, evenExpired: true } : configured;
  const progress: Progress = (update) => {
    // With a percentage, the phase is a line of the platform's own log.
    const hasFigure = update.unit === 'bytes' || update.unit === 'percent';
    const phase = hasFigure ? 'Making a safety backup' : `Safety backup: ${update.phase}`;
    context.progress({ ...update, phase });
  };
  const backUpInMode = (mode: string | undefined) =>
    backUpLocked(
      { ...deps, encryption, repositories: deps.repositories?.forSafetyBackup() },
      { ...options, mode, origin: { kind: 'safety' } },
      { ...context, progress },
    );
  try {
    return await backUpInMode(options.mode ?? defaultMode?.id);
  } catch (error) {
    const info = toErrorInfo(error);
    if (info.category !== 'refused' || fallback === undefined) throw error;
    context.log.warn(`${info.message} The safety backup is made in mode "${fallback}" instead.`);
    return backUpInMode(fallback);
  }
}
