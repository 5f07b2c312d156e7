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
import { RecordedRun } from './recordedRun';
import { resultOfLateCancel, shortfallsOf } from './shortfalls';
import { assertSourceUnchanged, SourceStreams } from './verifiedSource';
import { type CompareOption, prepareWholeRestore } from './wholeRestore';

/**
 * Carries out a confirmed plan under the cluster's lock:
 *
 *     plan again → record → safety backup → write → compare → end the record
 *
 * @throws `core.planChanged` if the backup or the cluster has changed; `core.notRestorable` if the plan has blockers;
 *   `core.checkAfterRestore` if the cluster differs from a whole snapshot afterwards
 */
export async function restore(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  options: RestoreOptions & CompareOption,
  context: RunContext,
): Promise<RestoreResult> {
  const { plan, recordId } = options;
  assertSameCluster(plan, deps.name);
  assertRestorable(plan);
  return withClusterLock(deps, 'restore', context, async (locked) => {
    locked.progress({ phase: 'Checking the plan' });
    const plannedDeps = await dependenciesAsPlanned(source, deps, plan, locked);
    return withPreparedRestore(source, plannedDeps, options, locked, async (prepared) => {
      if (recordId === undefined) return runPrepared(prepared, plannedDeps, undefined, locked);
      // The record is encrypted like a safety backup, also if there is none.
      const recording =
        'open' in source && !plan.safetyBackup
          ? await withSafetyEncryption(deps, source)
          : { ...plannedDeps, adapter: deps.adapter };
      const record = new RecordedRun(recordId, prepared, recording, locked);
      await record.begin();
      const result = await runPrepared(prepared, plannedDeps, record, locked).catch(
        async (error: unknown) => {
          throw await record.endWithError(error);
        },
      );
      return record.endWithResult(result);
    });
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
async function withPreparedRestore(
  source: StoredSource | HostedRef,
  deps: ClusterDependencies,
  options: RestoreOptions & CompareOption,
  context: RunContext,
  run: (prepared: PreparedRestore) => Promise<RestoreResult>,
): Promise<RestoreResult> {
  const { plan } = options;
  if (isHostedPlan(plan)) return run(await prepareHostedRestore(deps, plan, context));
  const { adapter } = deps;
  if (!('open' in source) || !restoresFromBackupFolder(adapter))
    throw notRestorableFromBackupFolderError(deps);
  const wasFileWritten = (await source.version?.()) !== plan.sourceVersion;
  if (wasFileWritten) await assertSourceUnchanged(source, deps, plan, context);
  const planned = { ...options, plan };
  if (!isItemised(adapter, plan.choices))
    return run(await prepareWholeRestore(source, { ...deps, adapter }, planned, context));
  const streams = new SourceStreams(source, deps, plan, context);
  try {
    return await run(
      await prepareItemisedRestore(source, { ...deps, adapter }, planned, context, streams.open),
    );
  } finally {
    streams.close();
  }
}

/** Runs the restore, which decides when its safety backup is made. The result, or the error, names that backup. */
async function runPrepared(
  prepared: PreparedRestore,
  deps: ClusterDependencies,
  record: RecordedRun | undefined,
  context: RunContext,
): Promise<RestoreResult> {
  const { plan } = prepared;
  let safety: SafetyBackup | undefined;
  const makeSafetyBackup: MakeSafetyBackup = async (standstill) => {
    const earlier = safety;
    safety = await makeSafetyBackupOrFail(deps, { ...prepared.safety, standstill }, context);
    await record?.noteSafetyBackup(safety.id);
    // A restore of several databases saves before each one. The newest safety backup has the earlier databases too.
    if (earlier !== undefined) await deleteOrWarn(deps, earlier.id, context);
    return safety;
  };
  let result: RestoreResult;
  try {
    result = await prepared.run({
      makeSafetyBackup: plan.safetyBackup ? makeSafetyBackup : undefined,
      noteMarkedData: async () => record?.noteMarkedData(),
    });
  } catch (error) {
    const failure = toErrorInfo(error);
    // Nothing was changed, and the next try makes its own safety backup.
    if (failure.isPlanOutdated && plan.changes === undefined && safety !== undefined) {
      await deleteOrWarn(deps, safety.id, context);
      throw error;
    }
    const late = resultOfLateCancel(plan, failure);
    if (late === undefined) {
      const safetyBackup = safety?.id;
      throw safetyBackup === undefined ? error : rewordError(error, () => ({ safetyBackup }));
    }
    result = late;
  }
  const shortfalls = shortfallsOf(plan, result, deps.definition.countTitles);
  return {
    ...result,
    ...defined({ safetyBackup: safety?.id }),
    ...(shortfalls.length > 0 && { shortfalls }),
  };
}

async function deleteOrWarn(
  { backupFolder }: ClusterDependencies,
  id: string,
  { log }: RunContext,
): Promise<void> {
  await backupFolder.remove(id).catch((error: unknown) => log.warn(toErrorInfo(error).message));
}
