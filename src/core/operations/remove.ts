import { defined } from '../defined';
import { coreErrors } from '../errors';
import type { Backup, HostedBackup, HostedRef } from '../model';
import type { RemovePlan } from '../plan';
import { warning } from '../planLines';
import { policyBackup } from '../policy/policyBackup';
import type { Log, RunContext, Vault } from '../ports';
import { beforeDeletion } from '../retention/guards';
import type { ClusterParts } from './context';
import { hostedOf } from './context';
import { refuseOther } from './planGuards';
import { lockedFor } from './resume';
import { lockWhereWritable } from './whereWritable';

/** Whether a backup lies in a vault; the platform keeps it otherwise. */
export function isStored(backup: Backup | HostedBackup): backup is Backup {
  return 'manifest' in backup;
}

/**
 * What has to be known before backups of a vault are deleted: of each as if the others were gone already.
 *
 * @param all of their cluster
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
 * Deletes a backup of a vault while nobody else works on its cluster; also from a disk that is full.
 *
 * @param discard how to put a file away, e.g. into the system's trash; default: for good
 * @throws `vault.locked`, `vault.notRemoved`
 */
export async function removeStored(
  { manifest: { id, cluster } }: Backup,
  vault: Vault,
  log: Log,
  discard?: (path: string) => Promise<void>,
): Promise<void> {
  const lock = await lockWhereWritable(vault, cluster, 'delete', log);
  await vault.remove(id, discard).finally(() => lock.release());
}

/** What has to be known before a backup on the platform is deleted. */
export async function planHostedRemove(
  parts: ClusterParts,
  ref: HostedRef,
  context: RunContext,
): Promise<RemovePlan<HostedBackup>> {
  return hostedOf(parts, 'planRemove').planRemove(ref, context);
}

/**
 * Deletes a backup on the platform, for good.
 *
 * @throws `core.planChanged` where something is to be known that was not in the plan; `core.notRemovable`; what the
 *   platform says
 */
export async function removeHosted(
  parts: ClusterParts,
  { plan }: { plan: RemovePlan<HostedBackup> },
  context: RunContext,
): Promise<void> {
  refuseBlockedRemoval(plan);
  await lockedFor(parts, 'delete', context, async (c) => {
    const { id, group } = plan.backup;
    c.progress({ phase: 'Checking the plan' });
    const now = await planHostedRemove(parts, { id, group }, c);
    refuseOther({ cluster: parts.name, items: plan.items }, now.items);
    refuseBlockedRemoval(now);
    await hostedOf(parts, 'remove').remove({ id, group }, c);
  });
}

/** @throws `core.notRemovable` where a line of the plan blocks */
export function refuseBlockedRemoval({ backup, items }: RemovePlan<HostedBackup>): void {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return;
  throw coreErrors.notRemovable({
    message: `${backup.name} can't be deleted: ${blockers.map(({ title }) => title).join('; ')}.`,
    ...defined({ next: blockers[0]?.detail }),
  });
}
