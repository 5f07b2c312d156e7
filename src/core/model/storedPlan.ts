import type { AnyPlan, PlannedChange } from './plan';

/** Returns a plan for storing. It lacks the objects that stay unchanged, the versions of conflicts, and the caches. */
export function withoutValues<Plan extends AnyPlan>(plan: Plan): Plan {
  const changes = plan.changes
    ?.filter(({ chosen, action }) => chosen && action !== 'leave')
    .map(withoutObjectValues);
  const reads = { caches: undefined, listings: undefined, cachedReads: undefined };
  return { ...plan, ...reads, countedRows: undefined, changes };
}

function withoutObjectValues(change: PlannedChange): PlannedChange {
  const copy = { ...change };
  if ('conflict' in copy) delete copy.conflict;
  if ('patched' in copy) delete copy.patched;
  return copy;
}
