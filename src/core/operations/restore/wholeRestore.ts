import { defined } from '../../util/defined';
import type { Difference } from '../../contents/compare';
import { omittedLines, withoutKept } from '../../contents/omittedObjects';
import { coreErrors, throwIfCancelled } from '../../errors';
import type { PlanLine, RestorePlan } from '../../model/plan';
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
import { goingBackLines, isComparedLive, type SourceComparer } from './planWithDifferences';
import { summarize, unplannedLosses } from './replaced';
import { assertSafetyAsPlanned } from './unloadableSafety';
import { assertSourceUnchanged, openVerifiedStream } from './verifiedSource';

type WholeDependencies = ClusterDependencies & { adapter: WholeAdapter };

export interface CompareOption {
  /** Without it, only a format without a walker is compared, by its entries. */
  comparer?: SourceComparer;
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
  const { plan, payloads = {}, checkSecrets = {}, keepsToPlan, comparer } = options;
  const request: WholeRestoreRequest = {
    content: plan.content,
    manifest: manifestOf(source),
    choices: plan.choices ?? {},
    payloads,
  };
  const { items, removesFirst } = await adapter.planRestore(request, context);
  assertRestorable(plan, items);
  assertPlanUnchanged(plan, items);
  const compare = (safety?: SafetyBackup) =>
    compareBeforeWriting(source, deps, options, safety, context);
  const isNewComparison = isComparedLive(deps) && plan.differences === undefined;
  const comparesFirst = keepsToPlan === true || !plan.safetyBackup || isNewComparison;
  // What is written after the safety backup is lost for good, so slow reads come before it. Two listings compare quickly.
  const comparesSafetyFirst = comparesFirst && plan.safetyBackup && isComparedLive(deps);
  if (comparesSafetyFirst) await comparer?.listSource();
  let differences = comparesFirst && !comparesSafetyFirst ? await compare() : undefined;

  const warn = (lines: readonly PlanLine[]) => {
    for (const { title, detail = '' } of lines) context.log.warn(`${title}. ${detail}`);
  };
  const warnOfNewerValues = async (safety?: SafetyBackup) => {
    if (!isNewComparison || comparer === undefined) return;
    const paths = (differences ?? []).map(({ path }) => path);
    warn(await goingBackLines({ source, paths, stateId: safety?.id }, deps, comparer, context));
  };

  const run: PreparedRestore['run'] = async ({ makeSafetyBackup }) => {
    const safety = await makeSafetyBackup?.();
    if (safety === undefined) await warnOfNewerValues();
    else await assertSafetyAsPlanned(safety.id, plan, deps);
    if (comparesSafetyFirst) differences = await compare(safety);
    if (isNewComparison) warn(omittedLines(comparer?.gaps));
    if (removesFirst === true) await assertSourceUnchanged(source, deps, plan, context);
    await sendSnapshot(source, deps, plan, request, context);

    context.progress({ phase: 'Checking the cluster' });
    const checks = await adapter.checkRestored(request, checkSecrets, context);
    assertChecksPassed(deps.name, checks, safety);

    if (safety !== undefined) await warnOfNewerValues(safety);
    // The safety backup is newer than the plan, so it shows more exactly what was replaced.
    if (safety !== undefined && !comparesSafetyFirst)
      differences = withoutKept(await comparer?.differencesFrom(safety.id), items) ?? differences;
    const reported = await adapter.describeRestored?.(context);
    return { checks, ...defined({ replaced: differences && summarize(differences), reported }) };
  };
  return { plan, source: sourceAddress(source), safety: { scope: plan.safetyScope }, run };
}

/**
 * Returns how the cluster differs from the backup now. It asks for a snapshot only if there is no safety backup that
 * this machine can open.
 *
 * @throws `core.planChanged` with `keepsToPlan`, if more would be lost than the plan shows
 */
async function compareBeforeWriting(
  source: StoredSource,
  deps: WholeDependencies,
  { plan, keepsToPlan, comparer }: RestoreOptions<RestorePlan> & CompareOption,
  safety: SafetyBackup | undefined,
  context: RunContext,
): Promise<Difference[] | undefined> {
  const listed =
    (safety && (await comparer?.differencesFrom(safety.id))) ?? (await comparer?.differencesFrom());
  throwIfCancelled(context.signal);
  const differences =
    withoutKept(listed, plan.items) ?? (await liveEntryDifferences(source, deps, context));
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
