import { createHash } from 'node:crypto';
import { defined } from '../defined';
import { coreErrors, throwIfCancelled, reworded } from '../errors';
import type { HostedBackup } from '../model';
import type { HostedRestorePlan } from '../plan';
import type { HostedRestoreRequest, RunContext } from '../ports';
import { hostedMode } from './backup';
import type { ClusterParts } from './context';
import { hostedOf } from './context';
import { refuseBlocked, refuseOther } from './planGuards';

/** The platform's part of a restore plan, and how it makes the safety backup. */
export async function askPlatform(
  parts: ClusterParts,
  request: HostedRestoreRequest,
  context: RunContext,
) {
  const lines = await hostedOf(parts, 'planRestore').planRestore(request, context);
  const { backup, items, noSafetyBackup, safety } = lines;
  const { choices } = request;
  const fingerprint = fingerprintOf(parts.name, backup, choices);
  const found = {
    source: backup.name,
    backup,
    items,
    choices,
    ...defined({ noSafetyBackup }),
    fingerprint,
  };
  return { found, safety: { ...safety, mode: safety?.mode ?? hostedMode(parts) } };
}

/**
 * Asks the platform once more. It restores the backup itself, and is followed to its end.
 *
 * @throws `core.planChanged`; later what the platform says where it fails
 */
export async function readyOnPlatform(
  parts: ClusterParts,
  plan: HostedRestorePlan,
  context: RunContext,
) {
  const { backup, choices, safetyBackup } = plan;
  const request = { ref: { id: backup.id, group: backup.group }, choices, safetyBackup };
  const { found: now, safety } = await askPlatform(parts, request, context);
  refuseOther(plan, now.items);
  refuseBlocked(plan, now.items);
  if (now.fingerprint !== plan.fingerprint) {
    throw coreErrors.planChanged({
      message: `The backup ${backup.name} has changed since the plan was made. Nothing was changed in the cluster.`,
    });
  }
  if (safetyBackup && now.noSafetyBackup !== undefined) {
    throw coreErrors.planChanged({
      message: `The safety backup in the plan can't be made any more: ${now.noSafetyBackup} Nothing was changed.`,
    });
  }
  const hosted = hostedOf(parts, 'restore');
  const run = async (previous: string | undefined) => {
    if (previous !== undefined) throwIfCancelled(context.signal);
    try {
      return { checks: [], hosted: await hosted.restore(request, context) };
    } catch (error) {
      if (previous === undefined) throw error;
      throw reworded(error, ({ next }) => ({ next: `${next} ${previous}`.trim() }));
    }
  };
  return { safety, run };
}

/** The very backup and the very answers; how it stands may change meanwhile. */
function fingerprintOf(
  cluster: string,
  { id, group, created, bytes }: HostedBackup,
  { answers = {}, accept = [] }: HostedRestorePlan['choices'],
): string {
  const told = [cluster, id, group, created, bytes, Object.entries(answers).sort(), accept];
  return createHash('sha256').update(JSON.stringify(told)).digest('hex');
}
