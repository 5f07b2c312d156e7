import { defined } from '../../util/defined';
import { withoutKept } from '../../contents/omittedObjects';
import { coreErrors } from '../../errors';
import type { RestorePlan } from '../../model/plan';
import type {
  ClusterDependencies,
  RestoreCheck,
  RunContext,
  WholeAdapter,
  WholeRestoreRequest,
} from '../../ports';
import { liveEntryDifferences } from './entryDifferences';
import type { PreparedRestore, RestoreOptions, SafetyBackup } from './preparedRestore';
import { assertRestorable, assertPlanUnchanged, outdatedPlanError } from '../planGuards';
import { manifestOf, sourceAddress, type StoredSource } from '../storedSource';
import { type CompareWithSource, summarize, unplannedLosses } from './replaced';
import { assertSafetyAsPlanned } from './unloadableSafety';
import { assertSourceUnchanged, openVerifiedStream } from './verifiedSource';

type WholeDependencies = ClusterDependencies & { adapter: WholeAdapter };

export interface CompareOption {
  /** Compares the cluster, or a backup of it, with the source. Without it, only the live objects are compared. */
  compare?: CompareWithSource;
}

/**
 * Plans the restore of a whole snapshot again, and compares that with the confirmed plan.
 *
 * @throws `core.planChanged`; `run` throws `core.checkAfterRestore` if the cluster differs from the snapshot afterwards
 */
export async function prepareWholeRestore(
  source: StoredSource,
  deps: WholeDependencies,
  options: RestoreOptions<RestorePlan> & CompareOption,
  context: RunContext,
): Promise<PreparedRestore> {
  const { adapter } = deps;
  const { plan, payloads = {}, checkSecrets = {}, compare } = options;
  const request: WholeRestoreRequest = {
    content: plan.content,
    manifest: manifestOf(source),
    choices: plan.choices ?? {},
    payloads,
  };
  const { items, removesFirst } = await adapter.planRestore(request, context);
  assertRestorable(plan, items);
  assertPlanUnchanged(plan, items);
  // This can take long. It comes before the safety backup, because what is written after that backup is lost for good.
  const differences = await compareAgain(source, deps, options, context);

  const run: PreparedRestore['run'] = async ({ makeSafetyBackup }) => {
    const safety = await makeSafetyBackup?.();
    if (safety !== undefined) await assertSafetyAsPlanned(safety.id, plan, deps);
    if (removesFirst === true) await assertSourceUnchanged(source, deps, plan, context);
    await sendSnapshot(source, deps, plan, request, context);

    context.progress({ phase: 'Checking the cluster' });
    const checks = await adapter.checkRestored(request, checkSecrets, context);
    assertChecksPassed(deps.name, checks, safety);

    // The safety backup is newer than `differences`, so it shows more exactly what was replaced.
    const sinceSafetyBackup = safety && (await compare?.(safety.id));
    const replaced = withoutKept(sinceSafetyBackup, items) ?? differences;
    const reported = await adapter.describeRestored?.(context);
    return { checks, ...defined({ replaced: replaced && summarize(replaced), reported }) };
  };
  return { plan, source: sourceAddress(source), safety: { scope: plan.safetyScope }, run };
}

/**
 * Returns how the cluster differs from the backup now, if the check of the plan or the result needs that.
 *
 * @throws `core.planChanged` with `keepsToPlan`, if more would be lost than the plan shows
 */
async function compareAgain(
  source: StoredSource,
  deps: WholeDependencies,
  { plan, keepsToPlan, compare }: RestoreOptions<RestorePlan> & CompareOption,
  context: RunContext,
) {
  if (!keepsToPlan && plan.safetyBackup) return undefined;
  const differences =
    withoutKept(await compare?.(), plan.items) ??
    (await liveEntryDifferences(source, deps, context));
  if (keepsToPlan && differences && plan.differences) {
    const { volatileKinds } = deps.definition.capabilities;
    const unplanned = unplannedLosses(plan, differences, volatileKinds);
    if (unplanned.length > 0) throw outdatedPlanError(plan, unplanned);
  }
  return differences;
}

/** The last bytes are sent only after the checksum has matched, so the cluster never gets a complete but damaged snapshot. */
async function sendSnapshot(
  source: StoredSource,
  deps: WholeDependencies,
  plan: RestorePlan,
  request: WholeRestoreRequest,
  context: RunContext,
): Promise<void> {
  let stream = await openVerifiedStream(source, deps, plan, context);
  const reopen = async () => {
    stream.destroy();
    stream = await openVerifiedStream(source, deps, plan, context);
    return stream;
  };
  try {
    const size = plan.content.contentBytes;
    await deps.adapter.restore({ ...request, stream, size, reopen }, context);
  } finally {
    stream.destroy();
  }
}

/** A check without `found` could not be made, and does not count as failed. */
function assertChecksPassed(
  cluster: string,
  checks: readonly RestoreCheck[],
  safety: SafetyBackup | undefined,
): void {
  const failed = checks.filter(({ found, expected }) => found !== undefined && found !== expected);
  if (failed.length === 0) return;
  const list = failed.map(
    ({ name, expected, found }) => `${name}: ${expected} expected, ${found ?? '?'} found`,
  );
  throw coreErrors.checkAfterRestore({
    message: `Cluster "${cluster}" accepted the snapshot, but its contents differ from it (${list.join('; ')}).`,
    ...defined({ next: safety && `Check the differences. ${safety.hint}` }),
  });
}
