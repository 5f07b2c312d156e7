import type { AnyPlan, PlannedChange } from './plan';

/** Returns a plan for storing. It lacks the objects that stay unchanged, the versions of conflicts, and the caches. */
export function withoutValues<Plan extends AnyPlan>(plan: Plan): Plan {
  const changes = plan.changes
    ?.filter(({ chosen, action }) => chosen && action !== 'leave')
    .map(withoutObjectValues);
  const caches = { listings: undefined, cachedReads: undefined, countedRows: undefined };
  return { ...plan, ...caches, changes };
}

function withoutObjectValues(change: PlannedChange): PlannedChange {
  const copy = { ...change };
  if ('conflict' in copy) delete copy.conflict;
  if ('patched' in copy) delete copy.patched;
  return copy;
}
