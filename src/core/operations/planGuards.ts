import { defined } from '../util/defined';
import { coreErrors } from '../errors';
import type { AnyPlan, PlanLine } from '../plan';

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

/** @throws `core.planChanged` if the plan was made for another cluster */
export function assertSameCluster({ cluster }: AnyPlan, name: string): void {
  if (cluster === name) return;
  throw coreErrors.planChanged({
    message: `The plan is for cluster "${cluster}", not for "${name}".`,
  });
}

/**
 * @param now the current lines of the plan
 * @throws `core.notRestorable` if the plan has blockers
 */
export function assertRestorable({ possible, items, cluster, source }: AnyPlan, now = items): void {
  const blockers = now.filter(({ severity }) => severity === 'blocker');
  if (possible && blockers.length === 0) return;
  throw coreErrors.notRestorable({
    message: `Cluster "${cluster}" can't be restored from ${source}: ${blockers.map((b) => b.title).join('; ')}.`,
    ...defined({ next: blockers[0]?.detail }),
  });
}
