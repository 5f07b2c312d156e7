// What the editor asks and reports about a restore or an undo. The details are on the plan's page.
import { isWritten } from '../core/operations/undo/undoPlan';
import type { UndoPlan } from '../core/operations/undo/undoPlan';
import { isHostedPlan } from '../core/plan';
import type { AnyPlan, PlanLine } from '../core/plan';
import { countActions, destructiveChanges, destructiveLines } from '../core/restoreChoices';
import { applicableEntries } from '../core/sheet';
import { counted, truncatedListText } from '../text/figures';
import { withLocalTimes } from '../text/localTime';
import { restoreEffectParts, restoreQuestion, safetyBackupText } from './restore';
import { undoEffectText } from './undo';

const MAX_NAMES = 2;
const MAX_LINES = 4;
const LINE_LENGTH = 80;

export function restoreDialog(plan: AnyPlan, backup: string) {
  const overwritten = destructiveChanges(plan.changes ?? []).map(({ id }) => id);
  const message = restoreQuestion(isHostedPlan(plan) ? { ...plan, source: backup } : plan);
  const counts = restoreEffectParts(plan).join(', ');
  const effect = isHostedPlan(plan) ? '' : `From ${backup}${counts && `: ${counts}`}.`;
  const loss = lossText(plan.items, overwritten, 'Existing data');
  return { ...dialog(message, effect, loss, plan), accept: `Restore ${plan.cluster}` };
}

export function undoDialog(plan: UndoPlan) {
  const overwritten = plan.changes.filter((one) => one.conflict && isWritten(one));
  const paths = overwritten.map(({ path }) => path);
  const message = `Undo the changes in cluster "${plan.cluster}"?`;
  const loss = lossText(plan.items, paths, 'A later change');
  return {
    ...dialog(message, undoEffectText(plan), loss, plan),
    accept: `Undo in ${plan.cluster}`,
  };
}

function lossText(items: readonly PlanLine[], paths: string[], subject: string): string {
  return applicableEntries([
    ...destructiveLines(items).map(({ title }) => `${withLocalTimes(title)}.`),
    paths.length > 0 && `${subject} is lost from ${truncatedListText(paths, MAX_NAMES)}.`,
  ]).join(' ');
}

/** Fits the texts into four lines. What is lost has priority over the effect; `more` has what did not fit. */
function dialog(message: string, effect: string, loss: string, plan: AnyPlan | UndoPlan) {
  const { length } = plan.items.filter((line) => line.severity === 'warning' && !line.destructive);
  const warnings = length === 0 ? '' : ` The plan has ${counted(length, 'warning')}.`;
  const safety = safetyBackupText(plan) + warnings;
  const linesOf = (text: string) => Math.ceil(text.length / LINE_LENGTH);
  const room = Math.max(1, MAX_LINES - linesOf(message) - linesOf(safety));
  const isCut = linesOf(loss) > room;
  const hasEffect = linesOf(loss) + linesOf(effect) <= room;
  const lines = [
    hasEffect && effect,
    isCut ? `${loss.slice(0, room * LINE_LENGTH - 1)}…` : loss,
    safety,
  ];
  const rest = [!hasEffect && effect, isCut && loss].filter(Boolean).join('\n');
  return { message, detail: lines.filter(Boolean).join('\n'), more: rest || undefined };
}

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
