import { defined } from '../defined';
import { coreErrors } from '../errors';
import type { Backup, HostedBackup, HostedRef } from '../model';
import type { PlanLine, RemovePlan } from '../plan';
import { warning } from '../planLines';
import { policyBackup } from '../policy/policyBackup';
import type { RunContext, VaultLock } from '../ports';
import { beforeDeletion } from '../retention/guards';
import type { ClusterParts, Side } from './context';
import { hostedOf } from './context';
import { refuseOther } from './planGuards';
import { lockedFor } from './resume';

/** Whether a backup is in a vault, and not on the platform. */
export function isStored(backup: Backup | HostedBackup): backup is Backup {
  return 'manifest' in backup;
}

/**
 * Plans the deletion of backups in a vault. Each is planned as if the others were already deleted.
 *
 * @param all all backups of their cluster
 */
export function planRemoval(
  going: readonly Backup[],
  all: readonly Backup[],
  now: Date,
): RemovePlan<Backup>[] {
  const ids = new Set(going.map(({ manifest }) => manifest.id));
  const left = all.filter(({ manifest }) => !ids.has(manifest.id)).map(policyBackup);
  return going.map((backup) => {
    const { id, cluster } = backup.manifest;
    if (left.length > 0) {
      return { backup, items: beforeDeletion(id, [...left, policyBackup(backup)], now) };
    }
    const title = `This is the last backup of cluster "${cluster}" in the vault`;
    const none = warning('vault.noneLeft', title);
    return { backup, items: [none] };
  });
}

/**
 * Deletes a backup under the cluster's lock. This also works if the vault's disk is full.
 *
 * @param discard disposes of a file, e.g. into the system's trash. Default: delete permanently
 * @throws `vault.locked`, `vault.notRemoved`, and the errors of `removeOnPlatform`
 */
export async function remove(
  side: Side,
  { backup, items }: RemovePlan,
  context: RunContext,
  discard?: (path: string) => Promise<void>,
): Promise<void> {
  if (!isStored(backup)) refuseBlockedRemoval({ backup, items });
  await lockedOn(side, 'delete', context, (c) => {
    if (isStored(backup)) return side.vault.remove(backup.manifest.id, discard);
    if (side.platform === undefined) throw new Error(`Whose platform keeps ${backup.name}?`);
    c.progress({ phase: 'Checking the plan' });
    return removeOnPlatform(side.platform, backup, c, items);
  });
}

/** Like `withClusterLock`. For backups in a vault, the cluster is not contacted. */
export function lockedOn<T>(
  { vault, cluster, platform }: Side,
  purpose: string,
  context: RunContext,
  run: (context: RunContext, lock: VaultLock) => Promise<T>,
): Promise<T> {
  return lockedFor({ vault, name: cluster, adapter: platform?.adapter }, purpose, context, run);
}

/**
 * Asks the platform whether a backup can be deleted now, and deletes it. The caller has the cluster's lock.
 *
 * @param confirmed the lines that the user has confirmed
 * @throws `core.planChanged` if there is a new warning; `core.notRemovable`; the platform's errors
 */
export async function removeOnPlatform(
  parts: ClusterParts,
  { id, group }: HostedRef,
  context: RunContext,
  confirmed?: readonly PlanLine[],
): Promise<void> {
  const now = await hostedOf(parts, 'planRemove').planRemove({ id, group }, context);
  if (confirmed !== undefined) refuseOther({ cluster: parts.name, items: confirmed }, now.items);
  refuseBlockedRemoval(now);
  await hostedOf(parts, 'remove').remove({ id, group }, context);
}

/** @throws `core.notRemovable` if the plan has blockers */
export function refuseBlockedRemoval({ backup, items }: RemovePlan<HostedBackup>): void {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return;
  throw coreErrors.notRemovable({
    message: `${backup.name} can't be deleted: ${blockers.map(({ title }) => title).join('; ')}.`,
    ...defined({ next: blockers[0]?.detail }),
  });
}
