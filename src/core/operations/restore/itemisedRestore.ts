import { defined } from '../../util/defined';
import { runBothOrCancel } from '../../util/concurrent';
import type { PlannedChange, RestorePlan } from '../../model/plan';
import type { ItemisedRequest, RunContext } from '../../ports';
import { isActiveChange } from '../../model/restoreChoices';
import { assertRestorable, assertSameClusterId, outdatedPlanError } from '../planGuards';
import { dataLines } from '../replace/dataLines';
import { askRestoredDatabases, type ProgramWatch } from './askDatabases';
import { readsForRestore } from './proofs';
import { finishChoices } from '../replace/finishChoices';
import { writesPlaces } from './revert';
import { sourceAddress, type StoredSource } from '../storedSource';
import {
  countReplacedRows,
  unplannedLosses,
  withNewDatabases,
  withoutFalseConflicts,
  countedTablesOf,
} from './plannedDatabases';
import { checkUnplanned } from './unplannedChanges';
import type { PreparedRestore, RestoreOptions } from './preparedRestore';
import { ItemisedRun, type ItemisedDependencies } from './itemisedRun';

/**
 * Plans a restore of single objects again, and compares that with the confirmed plan.
 *
 * @throws `core.planChanged`; `run` throws `core.restoreIncomplete` with the result of each change
 */
export async function prepareItemisedRestore(
  source: StoredSource,
  deps: ItemisedDependencies,
  { plan, payloads = {}, keepsToPlan }: RestoreOptions<RestorePlan>,
  context: RunContext,
  open: ItemisedRequest['open'],
): Promise<PreparedRestore> {
  const { adapter } = deps;
  const { content, choices = {}, listings, changes = [] } = plan;
  const data = content.incremental && (await source.openData?.(deps));
  const { cachedReads, countedRows: earlierRows } = readsForRestore(plan, context);
  const saving = plan.safetyBackup && { safetyBackup: { encryption: deps.encryption } };
  const request = { content, choices, payloads, listings, data, open, cachedReads, ...saving };
  const opened = await adapter.openRestore(request, context);

  // 1. Count the rows that would be lost, and verify the data that will be written.
  const active = {
    ...request,
    content: opened.content ?? content,
    changes: changes.filter(isActiveChange),
  };
  const countRows = async (inner: RunContext) => {
    const counted = await countReplacedRows(deps, active, earlierRows, inner);
    const unplanned = keepsToPlan ? unplannedLosses(plan, counted) : [];
    if (unplanned.length > 0) throw outdatedPlanError(plan, unplanned);
    return counted;
  };
  const verifyData = async (inner: RunContext) => opened.verifyData?.(changes, inner);
  const [countedRows] = await runBothOrCancel(context, countRows, verifyData);

  // 2. Plan again. This comes second, because the cluster can change while the first step takes minutes.
  const newPlan = await opened.plan(context);

  // 3. Refuse what the user has not confirmed.
  assertSameClusterId(plan, newPlan.clusterId);
  // For the comparison, the new changes get the same corrections as those of the confirmed plan. A database that was equal
  // to its backup then still counts as equal.
  const withDatabases = withNewDatabases(newPlan.changes, countedRows);
  const newChanges = withoutFalseConflicts(withDatabases, active.content, plan.countedRows);
  // If the plan has only created things, it has no safety backup. An object that has appeared since must not be replaced then.
  const isStrict = plan.needsNoSafetyBackup ? true : keepsToPlan;
  const unplannedChanges = checkUnplanned(plan, newChanges, isStrict);
  const lines = [...newPlan.items, ...(await dataLines(deps, newPlan, request))];
  assertRestorable(plan, lines);

  const followers = await newPlan.findFollowers?.();
  const restored = { ...active, allChanges: newPlan.changes, followers };
  const askDatabases = (watch?: ProgramWatch) =>
    askRestoredDatabases(deps, restored, countedRows?.tables ?? {}, context, watch);
  const { places = [], hasSecretChoices = false } = newPlan.data ?? {};
  const finish = hasSecretChoices ? null : finishChoices(choices, newPlan.changes, places);
  const checked = { plan, newPlan, finish, lines, unplannedChanges, askDatabases };
  const run = new ItemisedRun(source, deps, checked, context);
  return {
    plan: {
      ...plan,
      changes: withUnplannedChanges(changes, unplannedChanges),
      ...(newPlan.safety?.objects && { safetyScope: newPlan.safety }),
    },
    source: sourceAddress(source),
    finish,
    savesWhileWriting: newPlan.holdsWriters === true || newPlan.needsNoSafetyBackup === true,
    dataChanges: newPlan.changes
      .filter(isActiveChange)
      .filter(writesPlaces(places))
      .map(({ id }) => id),
    safety: {
      scope: newPlan.safety,
      ...newPlan.safetyName,
      ...defined({ on: newPlan.safetyOn, countedTables: countedTablesOf(countedRows) }),
    },
    run: (steps) => run.run(steps),
  };
}

function withUnplannedChanges(
  planned: readonly PlannedChange[],
  unplanned: readonly PlannedChange[],
): PlannedChange[] {
  return [...new Map([...planned, ...unplanned].map((change) => [change.id, change])).values()];
}
