import assert from 'node:assert/strict';
import type { ChangeResult } from '../../src/core/model/model';
import type { ItemisedAdapter, ItemisedRequest, RunContext } from '../../src/core/ports';

/** Plans with the adapter alone, so that a test can act between the plan and its writes. */
export async function itemisedPlan(
  adapter: ItemisedAdapter,
  request: ItemisedRequest,
  context: RunContext,
) {
  const plan = await (await adapter.openRestore(request, context)).plan(context);
  const apply = (): Promise<ChangeResult[]> => {
    assert.ok(plan.apply);
    return plan.apply({}, context);
  };
  return { ...plan, apply };
}
