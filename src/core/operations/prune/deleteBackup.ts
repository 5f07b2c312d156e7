import { listText, truncatedListText } from '../../../text/figures';
import { filesInFolder, type StoredBackup } from '../../backups/backup';
import { lacksParts, newestRestorable, type Requirement } from '../../backups/restorable';
import { locationText } from '../../copies/copyAddress';
import { defined } from '../../util/defined';
import { coreErrors } from '../../errors';
import type { BackupFile, HostedBackup, HostedRef } from '../../model/model';
import type { PlanLine, RemovePlan } from '../../model/plan';
import { applicableLines, info, warning } from '../../model/planLines';
import type { PolicyBackup } from '../../backups/policyBackup';
import type { RunContext, BackupFolderLock, ClusterDependencies } from '../../ports';
import { lastRestored } from '../../retention/guards';
import { resumeAdvice } from '../../backups/halfRestored';
import { type BackupStorage, hostedAction } from '../backupStorage';
import { assertPlanUnchanged } from '../planGuards';
import { withClusterLock } from '../interruptedRuns';
import { TRASH_DAYS } from './neededData';
import { lastGoodOfPlaces } from '../../protection/lastGood';

/** Whether a backup is in a backup folder, and not on the platform. */
export function isInBackupFolder(backup: BackupFile | HostedBackup): backup is BackupFile {
  return 'manifest' in backup;
}

/**
 * Plans the deletion of all files that these backups have in the backup folder. Each backup is planned as if the others
 * were already deleted. Copies are kept.
 *
 * @param all all backups of their cluster
 */
export function planRemoval(
  toDelete: readonly StoredBackup[],
  all: readonly PolicyBackup[],
  requirement: Requirement,
  now: Date,
): RemovePlan<BackupFile>[] {
  const ids = new Set(toDelete.map(({ id }) => id));
  const remaining = all.filter(({ id, copyOnly }) => !ids.has(id) && copyOnly === undefined);
  const lastOfPlaces = [...lastGoodOfPlaces(all)];
  const apartFromSafety = remaining.some(({ safety }) => safety)
    ? ', apart from safety backups'
    : '';
  return toDelete.flatMap((stored) => {
    const [backup, ...twins] = filesInFolder(stored);
    if (backup === undefined) return [];
    const { cluster } = backup.manifest;
    const names = twins.map(({ manifest }) => manifest.file);
    const locations = locationsWithCopies(stored);
    const places = lastOfPlaces.find(([one]) => one.id === stored.id)?.[1];
    const items = applicableLines(
      ...(stored.neededBy ?? []).map((name) =>
        warning(
          'vault.neededByRestore',
          `An unfinished restore of "${name}" needs this backup to finish or to go back`,
          resumeAdvice(name),
        ),
      ),
      stored.pinned &&
        warning('vault.pinned', 'This backup is pinned, so no policy would delete it'),
      remaining.length === 0
        ? warning(
            'vault.noneLeft',
            `This is the last backup of cluster "${cluster}" in the backup folder`,
          )
        : isLastRestorable(stored, remaining, requirement, now) &&
            warning(
              'vault.lastWhole',
              `This is the last backup in the backup folder that can be restored${apartFromSafety}`,
            ),
      remaining.length > 0 &&
        lastRestored([...remaining, stored]) === stored &&
        warning(
          'vault.lastRestored',
          'This is the backup from which the cluster was last restored',
        ),
      places &&
        warning(
          'vault.lastOfPlace',
          `This is the last backup with the contents of ${truncatedListText(places, 3)}`,
        ),
      twins.length > 0 &&
        info(
          'vault.otherFiles',
          `Its other files in the backup folder are deleted too: ${listText(names)}`,
        ),
      stored.incremental !== undefined &&
        info(
          'vault.sharedData',
          `Data that no other backup needs is deleted too, after ${TRASH_DAYS} days if the file goes to the trash`,
        ),
      locations.length > 0 &&
        info('vault.copiesKept', `Its copies are kept at ${listText(locations.map(locationText))}`),
    );
    return { backup, ...(twins.length > 0 && { twins }), items };
  });
}

/** Returns the locations at which a copy was listed or recorded. */
export function locationsWithCopies({ files, copies = [] }: StoredBackup): string[] {
  return [...new Set([...copies, ...files.flatMap(({ location }) => location ?? [])])];
}

/** Whether no other backup can be restored, or only one that lacks data which this one has. */
function isLastRestorable(
  backup: PolicyBackup,
  remaining: readonly PolicyBackup[],
  requirement: Requirement,
  now: Date,
): boolean {
  if (newestRestorable([...remaining, backup], requirement, now) !== backup) return false;
  const next = newestRestorable(remaining, requirement, now);
  const hasAllData = (one: PolicyBackup) =>
    one.incomplete === undefined && !lacksParts(one, requirement);
  return next === undefined || (hasAllData(backup) && !hasAllData(next));
}

/**
 * Deletes a backup under the cluster's lock. This also works if the backup folder's disk is full.
 *
 * @param discard disposes of a file, e.g. into the system's trash. Default: delete permanently
 * @throws `vault.locked`, `vault.notRemoved`, and the errors of `removeOnPlatform`
 */
export async function deleteBackup(
  storage: BackupStorage,
  { backup, twins = [], items }: RemovePlan,
  context: RunContext,
  discard?: (path: string) => Promise<void>,
): Promise<void> {
  if (!isInBackupFolder(backup)) assertRemovable({ backup, items });
  await withStorageLock(storage, 'delete', context, async (c) => {
    if (isInBackupFolder(backup)) {
      // The best file comes last, so that an interruption leaves it.
      for (const { manifest } of [...twins, backup])
        await storage.backupFolder.remove(manifest.id, discard);
      return;
    }
    if (storage.platform === undefined) throw new Error(`Whose platform keeps ${backup.name}?`);
    c.progress({ phase: 'Checking the plan' });
    await removeOnPlatform(storage.platform, backup, c, items);
  });
}

/** Like `withClusterLock`. For backups in a backup folder, the cluster is not contacted. */
export function withStorageLock<T>(
  { backupFolder, cluster, platform }: BackupStorage,
  purpose: string,
  context: RunContext,
  run: (context: RunContext, lock: BackupFolderLock) => Promise<T>,
): Promise<T> {
  return withClusterLock(
    { backupFolder, name: cluster, adapter: platform?.adapter },
    purpose,
    context,
    run,
  );
}

/**
 * Asks the platform whether a backup can be deleted now, and deletes it. The caller has the cluster's lock.
 *
 * @param confirmed the lines that the user has confirmed
 * @throws `core.planChanged` if there is a new warning; `core.notRemovable`; the platform's errors
 */
export async function removeOnPlatform(
  deps: ClusterDependencies,
  { id, group }: HostedRef,
  context: RunContext,
  confirmed?: readonly PlanLine[],
): Promise<void> {
  const remove = hostedAction(deps, 'remove');
  const { connections } = deps.adapter;
  const now = await remove.plan(connections, { id, group }, context);
  if (confirmed !== undefined)
    assertPlanUnchanged({ cluster: deps.name, items: confirmed }, now.items);
  assertRemovable(now);
  await remove.run(connections, { id, group }, context);
}

/** @throws `core.notRemovable` if the plan has blockers */
export function assertRemovable({ backup, items }: RemovePlan<HostedBackup>): void {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return;
  throw coreErrors.notRemovable({
    message: `${backup.name} can't be deleted: ${blockers.map(({ title }) => title).join('; ')}.`,
    ...defined({ next: blockers[0]?.detail }),
  });
}
