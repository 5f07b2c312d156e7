import { closeBrowser } from '../support/pages/browser';
import { PlanPage } from '../support/pages/planPage';
import { itemisedPlan, manyChanges } from '../support/pages/samplePlans';
import type { BenchRow } from './measure';

const ROWS = 2000;
/** Longer than this feels slow. */
const LIMIT_MS = 600;

/** Measures the browser's CPU time for a large plan, and for the same plan after one tick was removed. */
export async function bench(): Promise<BenchRow[]> {
  const page = await PlanPage.open();
  const first = await page.show({ plan: itemisedPlan(manyChanges(ROWS)) });
  await page.page.locator('table:not([aria-busy="true"])').waitFor();
  const again = await page.show({ plan: itemisedPlan(manyChanges(ROWS, { chosen: false })) });
  await closeBrowser();
  return Object.entries({ 'first drawing': first, 'after a choice': again }).map(
    ([step, ours]) => ({
      what: `The page of a plan with 2,000 objects, ${step}`,
      floor: 'the limit',
      floorValue: LIMIT_MS,
      ours,
      unit: 'ms',
      atMost: 1,
    }),
  );
}
