import { defined } from '../../util/defined';
import { runBothOrCancel } from '../../util/concurrent';
import type { RestorePlan } from '../../model/plan';
import type { RunContext } from '../../ports';
import { isActiveChange } from '../../model/restoreChoices';
import { assertRestorable, assertSameClusterId, outdatedPlanError } from '../planGuards';
import { dataLines } from '../replace/dataLines';
import { askRestoredDatabases, type ProgramWatch } from './askDatabases';
import { readsForRestore } from './proofs';
import { openHead, type StoredSource } from '../storedSource';
import {
  countReplacedRows,
  unplannedLosses,
  withNewDatabases,
  withoutFalseConflicts,
  countedTablesOf,
} from './plannedDatabases';
import { checkUnplanned } from './unplannedChanges';
import type { PreparedRestore, RestoreOptions } from './preparedRestore';
import type { VerifiedStream } from './verifiedSource';
import { ItemisedRun, type ItemisedDependencies } from './itemisedRun';

/**
 * Plans a restore of single objects again, and compares that with the confirmed plan.
 *
 * @param openVerified opens the backup's bytes for writing
 * @throws `core.planChanged`; `run` throws `core.restoreIncomplete` with the result of each change
 */
export async function prepareItemisedRestore(
  source: StoredSource,
  deps: ItemisedDependencies,
  { plan, payloads = {}, keepsToPlan }: RestoreOptions<RestorePlan>,
  context: RunContext,
  openVerified: () => Promise<VerifiedStream>,
): Promise<PreparedRestore> {
  const { adapter } = deps;
  const { content, choices = {}, listings, changes = [] } = plan;
  const data = content.incremental && (await source.openData?.(deps));
  const request = { content, data, choices, payloads, listings };
  const open = () => openHead(source, deps, context);
  const reusable = readsForRestore(plan, context);

  // 1. Count the rows that would be lost, and verify the data that will be written.
  const active = { ...request, changes: changes.filter(isActiveChange) };
  const countRows = async (inner: RunContext) => {
    const counted = await countReplacedRows(deps, active, reusable.countedRows, inner);
    const unplanned = keepsToPlan ? unplannedLosses(plan, counted) : [];
    if (unplanned.length > 0) throw outdatedPlanError(plan, unplanned);
    return counted;
  };
  const verifyData = async (inner: RunContext) =>
    adapter.verifyData?.({ ...request, open, changes }, inner);
  const [countedRows] = await runBothOrCancel(context, countRows, verifyData);

  // 2. Plan again. This comes second, because the cluster can change while the first step takes minutes.
  const newPlan = await adapter.planChanges(
    {
      ...request,
      ...(plan.safetyBackup && { safetyBackup: { encryption: deps.encryption } }),
      open,
      cachedReads: reusable.cachedReads,
    },
    context,
  );

  // 3. Refuse what the user has not confirmed.
  assertSameClusterId(plan, newPlan.clusterId);
  // For the comparison, the new changes get the same corrections as those of the confirmed plan. A database that was equal
  // to its backup then still counts as equal.
  const withDatabases = withNewDatabases(newPlan.changes, countedRows);
  const newChanges = withoutFalseConflicts(withDatabases, content, plan.countedRows);
  // If the plan has only created things, it has no safety backup. An object that has appeared since must not be replaced then.
  const isStrict = plan.needsNoSafetyBackup ? true : keepsToPlan;
  const unplannedChanges = checkUnplanned(plan, newChanges, isStrict);
  const lines = [...newPlan.items, ...(await dataLines(deps, newPlan, request))];
  assertRestorable(plan, lines);

  const followers = await adapter.findFollowers?.();
  const restored = { ...active, allChanges: newPlan.changes, followers };
  const askDatabases = (watch?: ProgramWatch) =>
    askRestoredDatabases(deps, restored, countedRows?.tables ?? {}, context, watch);
  const checked = { plan, newPlan, request, lines, unplannedChanges };
  const run = new ItemisedRun(source, deps, { ...checked, openVerified, askDatabases }, context);
  return {
    safety: {
      scope: newPlan.safety,
      ...newPlan.safetyName,
      ...defined({ on: newPlan.safetyOn, countedTables: countedTablesOf(countedRows) }),
    },
    run: (makeSafetyBackup) => run.run(makeSafetyBackup),
  };
}
