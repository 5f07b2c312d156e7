import { defined } from '../../util/defined';
import { rewordError, toErrorInfo } from '../../errors';
import type { HostedRef } from '../../model/model';
import { isHostedPlan } from '../../model/plan';
import {
  type ClusterDependencies,
  isItemised,
  restoresFromBackupFolder,
  type RunContext,
} from '../../ports';
import { prepareHostedRestore } from './hostedRestore';
import {
  type MakeSafetyBackup,
  type PreparedRestore,
  type RestoreOptions,
  type RestoreResult,
  type SafetyBackup,
} from './preparedRestore';
import { prepareItemisedRestore } from './itemisedRestore';
import { assertRestorable, assertSameCluster } from '../planGuards';
import { notRestorableFromBackupFolderError } from './systemPlan';
import { withClusterLock } from '../interruptedRuns';
import type { StoredSource } from '../storedSource';
import { withRestoringAdapter } from './restoringAdapter';
import { withSafetyEncryption } from './safetyEncryption';
import { makeSafetyBackupOrFail } from './safetyBackup';
import { assertSourceUnchanged, openPlainStream, openVerifiedStream } from './verifiedSource';
import { type CompareOption, prepareWholeRestore } from './wholeRestore';

/**
 * Carries out a confirmed plan under the cluster's lock: plans again, makes the safety backup, and restores.
 *
 * @throws `core.planChanged` if the backup or the cluster has changed; `core.notRestorable` if the plan has blockers;
 *   `core.checkAfterRestore` if the cluster differs from the backup afterwards
 */
export async function restore(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  options: RestoreOptions & CompareOption,
  context: RunContext,
): Promise<RestoreResult> {
  const { plan } = options;
  assertSameCluster(plan, deps.name);
  assertRestorable(plan);
  return withClusterLock(deps, 'restore', context, async (locked) => {
    locked.progress({ phase: 'Checking the plan' });
    const plannedDeps = await dependenciesAsPlanned(source, deps, plan, locked);
    const prepared = await prepareRestore(source, plannedDeps, options, locked);
    return runPrepared(prepared, plannedDeps, plan, locked);
  });
}

/** Selects the same encryption for the safety backup, and the same adapter, as the plan has. */
async function dependenciesAsPlanned(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  plan: RestoreOptions['plan'],
  context: RunContext,
): Promise<ClusterDependencies> {
  if (!('open' in source)) return deps;
  const safetyDeps = plan.safetyBackup ? await withSafetyEncryption(deps, source) : deps;
  if (isHostedPlan(plan)) return safetyDeps;
  return withRestoringAdapter(safetyDeps, source, plan, context);
}

/** Plans again, in the way that this restore has: on the platform, object by object, or as a whole. */
async function prepareRestore(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  options: RestoreOptions & CompareOption,
  context: RunContext,
): Promise<PreparedRestore> {
  const { plan } = options;
  if (isHostedPlan(plan)) return prepareHostedRestore(deps, plan, context);
  const { adapter } = deps;
  if (!('open' in source) || !restoresFromBackupFolder(adapter))
    throw notRestorableFromBackupFolderError(deps);
  const wasFileWritten = (await source.version?.()) !== plan.sourceVersion;
  if (wasFileWritten) await assertSourceUnchanged(source, deps, plan, context);
  return isItemised(adapter, plan.choices)
    ? prepareItemisedRestore(source, { ...deps, adapter }, { ...options, plan }, context, () =>
        adapter.comparesContent === true
          ? openPlainStream(source, deps, context)
          : openVerifiedStream(source, deps, plan, context),
      )
    : prepareWholeRestore(source, { ...deps, adapter }, { ...options, plan }, context);
}

/** Runs the restore, which decides when its safety backup is made. The result, or the error, names that backup. */
async function runPrepared(
  prepared: PreparedRestore,
  deps: ClusterDependencies,
  plan: RestoreOptions['plan'],
  context: RunContext,
): Promise<RestoreResult> {
  let safety: SafetyBackup | undefined;
  const makeSafetyBackup: MakeSafetyBackup = async (standstill) => {
    const earlier = safety;
    safety = await makeSafetyBackupOrFail(deps, { ...prepared.safety, standstill }, context);
    // A restore of several databases saves before each one. The newest safety backup has the earlier databases too.
    if (earlier !== undefined) await deleteOrWarn(deps, earlier.id, context);
    return safety;
  };
  try {
    const result = await prepared.run(plan.safetyBackup ? makeSafetyBackup : undefined);
    return { ...result, ...defined({ safetyBackup: safety?.id }) };
  } catch (error) {
    if (safety === undefined) throw error;
    const safetyBackup = safety.id;
    throw rewordError(error, () => ({ safetyBackup }));
  }
}

async function deleteOrWarn(
  { backupFolder }: ClusterDependencies,
  id: string,
  { log }: RunContext,
): Promise<void> {
  await backupFolder.remove(id).catch((error: unknown) => log.warn(toErrorInfo(error).message));
}
