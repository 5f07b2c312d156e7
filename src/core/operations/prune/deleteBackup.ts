import { defined } from '../../util/defined';
import { coreErrors } from '../../errors';
import type { BackupFile, HostedBackup, HostedRef } from '../../model';
import type { PlanLine, RemovePlan } from '../../plan';
import { warning } from '../../planLines';
import { toPolicyBackup } from '../../policy/policyBackup';
import type { RunContext, BackupFolderLock } from '../../ports';
import { deletionWarnings } from '../../retention/guards';
import type { ClusterDependencies, BackupStorage } from '../clusterDependencies';
import { hostedAction } from '../clusterDependencies';
import { assertPlanUnchanged } from '../planGuards';
import { withClusterLock } from '../interruptedRuns';

/** Whether a backup is in a backup folder, and not on the platform. */
export function isInBackupFolder(backup: BackupFile | HostedBackup): backup is BackupFile {
  return 'manifest' in backup;
}

/**
 * Plans the deletion of backups in a backup folder. Each is planned as if the others were already deleted.
 *
 * @param all all backups of their cluster
 */
export function planRemoval(
  toDelete: readonly BackupFile[],
  all: readonly BackupFile[],
  now: Date,
): RemovePlan<BackupFile>[] {
  const ids = new Set(toDelete.map(({ manifest }) => manifest.id));
  const remaining = all.filter(({ manifest }) => !ids.has(manifest.id)).map(toPolicyBackup);
  return toDelete.map((backup) => {
    const { id, cluster } = backup.manifest;
    if (remaining.length > 0) {
      return { backup, items: deletionWarnings(id, [...remaining, toPolicyBackup(backup)], now) };
    }
    const title = `This is the last backup of cluster "${cluster}" in the backup folder`;
    const none = warning('vault.noneLeft', title);
    return { backup, items: [none] };
  });
}

/**
 * Deletes a backup under the cluster's lock. This also works if the backup folder's disk is full.
 *
 * @param discard disposes of a file, e.g. into the system's trash. Default: delete permanently
 * @throws `vault.locked`, `vault.notRemoved`, and the errors of `removeOnPlatform`
 */
export async function deleteBackup(
  storage: BackupStorage,
  { backup, items }: RemovePlan,
  context: RunContext,
  discard?: (path: string) => Promise<void>,
): Promise<void> {
  if (!isInBackupFolder(backup)) assertRemovable({ backup, items });
  await withStorageLock(storage, 'delete', context, (c) => {
    if (isInBackupFolder(backup)) return storage.backupFolder.remove(backup.manifest.id, discard);
    if (storage.platform === undefined) throw new Error(`Whose platform keeps ${backup.name}?`);
    c.progress({ phase: 'Checking the plan' });
    return removeOnPlatform(storage.platform, backup, c, items);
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
