// What the editor says after a restore, and about reverting it.
import type { AnyPlan, PlanLine } from '../core/plan';
import { countActions } from '../core/restoreChoices';
import { counted, truncatedListText } from '../text/figures';

/** Returns the one sentence about a finished restore. `isPartial`: chosen objects were left out. */
export function restoredMessage(plan: AnyPlan, backup: string, canRevert: boolean) {
  const { conflict, cannot } = countActions(plan.changes ?? []);
  const isPartial = conflict + cannot > 0;
  const rest = isPartial ? `, except for ${counted(conflict + cannot, 'object')}` : '';
  const final = canRevert ? '' : "; this can't be reverted";
  return { text: `Restored "${plan.cluster}" from ${backup}${rest}${final}.`, isPartial };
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

export const REVERT_RESTORE = 'Revert Restore…';
export const REVERT_UNDO = 'Revert Undo…';
