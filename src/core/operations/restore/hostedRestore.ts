import { createHash } from 'node:crypto';
import { withRecord } from '../../backups/platformBackups';
import { defined } from '../../util/defined';
import { coreErrors, throwIfCancelled, rewordError, unlessCancelled } from '../../errors';
import type { HostedBackup } from '../../model/model';
import type { HostedRestorePlan } from '../../model/plan';
import type { HostedRestoreRequest, RunContext, ClusterDependencies } from '../../ports';
import { hostedMode } from '../backup/backupRequest';
import { hostedAction, readRecord } from '../backupStorage';
import { assertRestorable, assertPlanUnchanged } from '../planGuards';
import { recordRestore } from '../platformRecord';
import { endRecords } from '../replace/resumeRestores';
import type { PreparedRestore } from './preparedRestore';

/** Returns the platform's part of a restore plan, and the choices for the safety backup. */
export async function planOnPlatform(
  deps: ClusterDependencies,
  request: HostedRestoreRequest,
  context: RunContext,
) {
  const lines = await hostedAction(deps, 'restore').plan(
    deps.adapter.connections,
    request,
    context,
  );
  const { items, noSafetyBackup, needsNoSafetyBackup, safety, endsRecords = [] } = lines;
  const backup = withRecord(lines.backup, await readRecord(deps, context));
  const { choices } = request;
  const fingerprint = fingerprintOf(deps.name, backup, choices);
  const found = {
    source: backup.name,
    backup,
    items,
    choices,
    ...defined({ noSafetyBackup, needsNoSafetyBackup, safetyGroup: safety?.on }),
    fingerprint,
  };
  return { found, endsRecords, safety: { ...safety, mode: safety?.mode ?? hostedMode(deps) } };
}

/**
 * Plans again on the platform, and returns a restore that the platform carries out while we wait.
 *
 * @throws `core.planChanged`; `run` throws the platform's errors
 */
export async function prepareHostedRestore(
  deps: ClusterDependencies,
  plan: HostedRestorePlan,
  context: RunContext,
): Promise<PreparedRestore> {
  const { backup, choices, safetyBackup } = plan;
  const request = { ref: { id: backup.id, group: backup.group }, choices, safetyBackup };
  const { found: now, safety, endsRecords } = await planOnPlatform(deps, request, context);
  assertPlanUnchanged(plan, now.items);
  assertRestorable(plan, now.items);
  if (now.fingerprint !== plan.fingerprint) {
    throw coreErrors.planChanged({
      message: `The backup has changed since the plan was made. Nothing was changed in the cluster.`,
    });
  }
  if (safetyBackup && now.noSafetyBackup !== undefined) {
    throw coreErrors.planChanged({
      message: `The safety backup in the plan can't be made any more: ${now.noSafetyBackup} Nothing was changed.`,
    });
  }
  const restore = hostedAction(deps, 'restore');
  const run: PreparedRestore['run'] = async ({ makeSafetyBackup }) => {
    const safetyHint = (await makeSafetyBackup?.())?.hint;
    if (safetyHint !== undefined) throwIfCancelled(context.signal);
    try {
      const hosted = await restore.run(deps.adapter.connections, request, context);
      if (plan.rehearsedIn === undefined) await recordRestore(deps, backup.id, context);
      await endRecords(deps, endsRecords, context);
      return { checks: [], hosted };
    } catch (error) {
      if (safetyHint === undefined) throw error;
      throw rewordError(error, ({ next }) => ({ next: `${next} ${safetyHint}`.trim() }));
    }
  };
  const earlierRestores = await restore.list(deps.adapter.connections, request.ref, context).then(
    (restores) => restores.map(({ id }) => id),
    unlessCancelled(() => undefined),
  );
  const platform = { group: backup.group, target: plan.safetyGroup, earlierRestores };
  return { plan, source: { backup: backup.id, platform }, safety, run };
}

/** Covers the backup's identity and the answers, but not its state, which may change. */
function fingerprintOf(
  cluster: string,
  { id, group, created, bytes }: HostedBackup,
  { answers = {}, accept = [] }: HostedRestorePlan['choices'],
): string {
  const identity = [cluster, id, group, created, bytes, Object.entries(answers).sort(), accept];
  return createHash('sha256').update(JSON.stringify(identity)).digest('hex');
}
