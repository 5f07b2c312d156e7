// What the page and the notification say after an undo.
import type { UndoAction, UndoPlan, UndoResult } from '../../../core/operations/undo/undoPlan';
import { errorNotice } from '../../../core/sheet';
import type { Notice, Sheet } from '../../../core/sheet';
import { REVERT_UNDO } from '../../../sheets/restoreOutcome';
import { remainderTexts } from '../../../sheets/undo';
import { counted, countText } from '../../../text/figures';

export const PLAN_AGAIN = 'Plan again to see what is left.';

/** Returns how many changes were undone, and the sentences about the others. */
function summaryOf({ changes }: UndoPlan, { outcomes }: UndoResult) {
  const planned = (wanted: UndoAction) =>
    changes.filter(({ chosen, action }) => chosen && action === wanted).length;
  const having = (wanted: string) => outcomes.filter(({ result }) => result === wanted).length;
  const conflicts = planned('conflict') + having('conflict');
  const cannot = planned('cannot');
  return {
    done: having('done'),
    left: conflicts + cannot,
    rest: remainderTexts(conflicts, cannot),
  };
}

/** Returns the notification about a finished undo. */
export function undoneMessage(
  plan: UndoPlan,
  result: UndoResult,
): { level: 'info' | 'warn' | 'error'; text: string } {
  const { done, left } = summaryOf(plan, result);
  const { error, revert } = result;
  if (error) {
    const isCancelled = error.category === 'cancelled';
    const text = `The undo in "${plan.cluster}" ${isCancelled ? 'was cancelled' : 'failed'} after ${countText(done)} of ${counted(result.outcomes.length, 'change')}.`;
    return { level: isCancelled ? 'warn' : 'error', text };
  }
  const rest = left > 0 ? `, and kept ${countText(left)}` : '';
  const final = done > 0 && revert === undefined ? "; this can't be reverted in one step" : '';
  const text = `Undid ${counted(done, 'change')} in "${plan.cluster}"${rest}${final}.`;
  return { level: left > 0 ? 'warn' : 'info', text };
}

export function resultVerdict(plan: UndoPlan, result: UndoResult): Notice {
  const { done, rest } = summaryOf(plan, result);
  const { error, revert, safetyBackup } = result;
  const isWhole = error === undefined && rest.length === 0;
  const noRevert =
    safetyBackup === undefined
      ? "There is no safety backup, so this undo can't be reverted."
      : 'To revert this undo, restore the previous values from the safety backup.';
  return {
    tone: isWhole ? 'good' : error && error.category !== 'cancelled' ? 'bad' : 'warning',
    title: `Undid ${counted(done, 'change')} in "${plan.cluster}".`,
    text: rest.join(' '),
    next: done > 0 && revert === undefined ? noRevert : undefined,
    actions: [revert && { id: 'revert', title: REVERT_UNDO, icon: 'discard' }],
  };
}

export function resultNotices({ error }: UndoResult): Sheet['notices'] {
  return [
    error?.category === 'cancelled'
      ? { ...errorNotice(error), title: error.message, text: PLAN_AGAIN }
      : error && errorNotice(error),
  ];
}
