import { truncatedListText } from '../../text/figures';
import type { Advice } from '../advice';
import { isLiveLoad } from '../model/changeGuards';
import { type AnyPlan, isUndoPlan, type PlanLine } from '../model/plan';
import { manualLine } from '../model/planLines';
import { isActiveChange } from '../model/restoreChoices';
import { defined } from '../util/defined';
import { coreErrors, rewordError } from '../errors';

/**
 * Refuses to continue if there is a warning or blocker that the user has not confirmed in the plan.
 *
 * @param now the current lines of the plan
 * @throws `core.planChanged`
 */
export function assertPlanUnchanged(
  plan: { cluster: string; items: readonly PlanLine[] },
  now: readonly PlanLine[],
): void {
  const unconfirmed = now.find(
    ({ severity, code, title }) =>
      severity !== 'info' &&
      !plan.items.some(
        (line) => line.severity === severity && line.code === code && line.title === title,
      ),
  );
  if (unconfirmed === undefined) return;
  throw coreErrors.planChanged({
    message: `Cluster "${plan.cluster}" has changed since the plan was made: ${unconfirmed.title}. Nothing was changed.`,
  });
}

/** @param paths of the objects that a restore would now treat differently than its plan shows */
export function outdatedPlanError({ cluster }: AnyPlan, paths: readonly string[]) {
  const message = `Cluster "${cluster}" has changed since the plan was made, which affects ${truncatedListText(paths)}. Nothing was changed.`;
  return rewordError(coreErrors.planChanged({ message }), () => ({ isPlanOutdated: true }));
}

/** @throws `core.planChanged` if the plan was made for another cluster */
export function assertSameCluster({ cluster }: AnyPlan, name: string): void {
  if (cluster === name) return;
  throw coreErrors.planChanged({
    message: `The plan is for cluster "${cluster}", not for "${name}".`,
  });
}

/** @throws `core.planChanged` if the connection now leads to another cluster */
export function assertSameClusterId(plan: AnyPlan, clusterId: string | undefined): void {
  if (clusterId === plan.clusterId) return;
  throw coreErrors.planChanged({
    message: `"${plan.cluster}" now connects to another cluster than when the plan was made. Nothing was changed.`,
  });
}

/** Whether nothing blocks a plan, and it has something to write. */
export function isPossible({ items, changes }: Pick<AnyPlan, 'items' | 'changes'>): boolean {
  const isBlocked = items.some(({ severity, manual }) => severity === 'blocker' || manual);
  return !isBlocked && (changes?.some(isActiveChange) ?? true);
}

/**
 * @param now the current lines of the plan
 * @throws `core.notRestorable`
 */
export function assertNotBlocked(plan: AnyPlan, now = plan.items): void {
  const blockers = now.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return;
  throw notPossibleError(
    plan,
    blockers.map(({ title }) => title).join('; '),
    blockers[0]?.advice ?? blockers[0]?.detail,
  );
}

/** @throws `core.notRestorable` if the plan has blockers, or nothing to write */
export function assertRestorable(plan: AnyPlan, now = plan.items): void {
  assertNotBlocked(plan, now);
  assertNotManual(plan);
  if (!plan.possible) throw notPossibleError(plan, 'none of the chosen objects needs a change');
}

/** @throws `core.notRestorable` if the plan only has steps for the user */
export function assertNotManual(plan: AnyPlan): void {
  const line = manualLine(plan.items);
  if (line === undefined) return;
  throw coreErrors.notRestorable({
    message: `Nothing was restored: ${line.title}.`,
    ...defined({ next: line.detail }),
  });
}

export function notPossibleError(plan: AnyPlan, reason: string, next?: string | Advice) {
  const refusal = isUndoPlan(plan)
    ? `The changes can't be undone in "${plan.cluster}"`
    : `Cluster "${plan.cluster}" can't be restored from ${plan.source}`;
  // An obstacle for a table says nothing about the cluster's backup.
  const isOfTables = plan.changes?.some(isLiveLoad);
  const outcome = isOfTables ? `Nothing was restored in "${plan.cluster}"` : refusal;
  return coreErrors.notRestorable({ message: `${outcome}: ${reason}.`, ...defined({ next }) });
}
