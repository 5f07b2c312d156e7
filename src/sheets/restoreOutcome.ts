// What the editor says after a restore, and about reverting it.
import type { ChangeResult } from '../core/model';
import type { AnyPlan, PlanLine } from '../core/plan';
import { countActions } from '../core/restoreChoices';
import { counted, truncatedListText } from '../text/figures';

/** `, but 2 objects need attention`, or nothing if the check afterwards found no problem. */
export function attentionText(results: readonly ChangeResult[] = []): string {
  const { length } = results.filter(({ warning }) => warning !== undefined);
  return length === 0 ? '' : `, but ${counted(length, 'object needs', 'objects need')} attention`;
}

/** Returns the one sentence about a finished restore. `isPartial`: chosen objects were left out, or need attention. */
export function restoredMessage(
  plan: AnyPlan,
  backup: string,
  canRevert: boolean,
  results?: readonly ChangeResult[],
) {
  const { conflict, cannot } = countActions(plan.changes ?? []);
  const skipped = conflict + cannot;
  const rest = skipped > 0 ? `, except for ${counted(skipped, 'object')}` : attentionText(results);
  const final = canRevert ? '' : "; this can't be reverted";
  return {
    text: `Restored "${plan.cluster}" from ${backup}${rest}${final}.`,
    isPartial: rest !== '',
  };
}

/** Names the objects that a restore created, in the plan that reverts it. */
export function staysLine(paths: readonly string[]): PlanLine | undefined {
  if (paths.length === 0) return undefined;
  return {
    severity: 'warning',
    code: 'core.revertKeeps',
    title: `${counted(paths.length, 'object')} that the restore created ${paths.length === 1 ? 'stays' : 'stay'}`,
    detail: `To remove ${truncatedListText(paths, 20)}, use the cluster's own tools.`,
  };
}
