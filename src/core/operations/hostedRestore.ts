import { createHash } from 'node:crypto';
import { defined } from '../defined';
import { coreErrors, throwIfCancelled, reworded } from '../errors';
import type { HostedBackup, HostedRef, RestoreChoices } from '../model';
import type { HostedRestorePlan } from '../plan';
import type { HostedRestoreLines, RunContext } from '../ports';
import { hostedMode } from './backup';
import type { ClusterParts } from './context';
import { hostedOf } from './context';
import type { RestoreResult } from './itemisedRestore';
import { refuseBlocked, refuseForeign, refuseOther } from './planGuards';
import { forSafetyBackup } from './restore';
import { lockedFor } from './resume';

export interface HostedRestoreOptions {
  ref: HostedRef;
  choices?: Pick<RestoreChoices, 'accept' | 'answers'> | undefined;
  /** A backup of the present state is wanted first. */
  safetyBackup: boolean;
}

/** Works out what a restore of a backup on the platform would do, and changes nothing. */
export async function planHostedRestore(
  parts: ClusterParts,
  options: HostedRestoreOptions,
  context: RunContext,
): Promise<HostedRestorePlan> {
  return (await planned(parts, options, context)).plan;
}

/**
 * Carries out a confirmed plan: a backup of the present state where one is wanted, then the restore, followed to its
 * end. Just before, the platform is asked once more.
 *
 * @throws `core.planChanged` when backup or platform are not what was planned; `core.notRestorable` when the plan has
 *   blockers; what the platform says where it fails
 */
export async function restoreHosted(
  parts: ClusterParts,
  { plan }: { plan: HostedRestorePlan },
  context: RunContext,
): Promise<RestoreResult> {
  refuseForeign(plan, parts.name);
  refuseBlocked(plan);
  return lockedFor(parts, 'restore', context, async (c) => {
    c.progress({ phase: 'Checking the plan' });
    const { choices, safetyBackup } = plan;
    const { id, group } = plan.backup;
    const options = { ref: { id, group }, choices, safetyBackup };
    const { plan: now, lines } = await planned(parts, options, c);
    refuseOther(plan, now.items);
    refuseBlocked(now);
    if (now.fingerprint !== plan.fingerprint) {
      throw coreErrors.planChanged({
        message: `The backup ${plan.backup.name} has changed since the plan was made. Nothing was changed in the cluster.`,
      });
    }
    if (plan.safetyBackup && !now.safetyBackup) {
      throw coreErrors.planChanged({
        message: `The safety backup in the plan can't be made any more: ${now.noSafetyBackup ?? 'the platform gives no reason.'} Nothing was changed.`,
      });
    }
    const hosted = hostedOf(parts, 'restore');
    const restore = async () => ({ checks: [], hosted: await hosted.restore(options, c) });
    if (!safetyBackup) return restore();
    const mode = lines.safety?.mode ?? hostedMode(parts) ?? '';
    const before = await hosted.create({ ...lines.safety, mode }, forSafetyBackup(c));
    const previous = `The previous state is in safety backup ${before.id} on the platform.`;
    c.log.info(previous);
    throwIfCancelled(c.signal);
    try {
      return { ...(await restore()), safetyBackup: before.id };
    } catch (error) {
      throw reworded(error, ({ next }) => ({ next: `${next} ${previous}`.trim() }));
    }
  });
}

async function planned(
  parts: ClusterParts,
  { ref, choices = {}, safetyBackup }: HostedRestoreOptions,
  context: RunContext,
): Promise<{ plan: HostedRestorePlan; lines: HostedRestoreLines }> {
  const hosted = hostedOf(parts, 'planRestore');
  const lines = await hosted.planRestore({ ref, choices, safetyBackup }, context);
  const { backup, items, noSafetyBackup } = lines;
  const plan: HostedRestorePlan = {
    cluster: parts.name,
    system: parts.definition.id,
    source: backup.name,
    backup,
    items,
    choices,
    possible: !items.some(({ severity }) => severity === 'blocker'),
    safetyBackup: safetyBackup && noSafetyBackup === undefined,
    ...defined({ noSafetyBackup }),
    fingerprint: fingerprintOf(parts.name, backup, choices),
  };
  return { plan, lines };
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
