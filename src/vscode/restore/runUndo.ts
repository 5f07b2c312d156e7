import { toErrorInfo, type ErrorInfo } from '../../core/errors';
import {
  changeResultsOf,
  revertOfUndo,
  type UndoResult,
} from '../../core/operations/undo/undoResult';
import type { UndoChoices, UndoPlan } from '../../core/model/plan';
import { confirmAndUndo, type UndoDialog } from '../../flows/undo/confirmAndUndo';
import { planEdited } from '../../flows/undo/planEdited';
import { commands } from '../../ids';
import type { UndoTarget } from '../../runtime/calls/undoOperations';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { PlanOutcome } from '../../runtime/messages/planMessages';
import { undoneMessage } from '../../sheets/undo';
import type { Replan } from './planSession';
import { failureOutcome } from './restoreOutcomes';
import type { Services } from '../services';
import { showCommandError } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import {
  confirmPlan,
  copySafetyBackup,
  incompleteText,
  logFailure,
  notifyOutcome,
  type PlanPage,
  repeatIfCancelled,
} from './planRun';

interface ShownUndo extends PlanPage<UndoPlan> {
  target: UndoTarget;
  abort: AbortController;
}

export function undoReplanner(
  services: Services,
  entry: ClusterEntry,
  target: UndoTarget,
): Replan<UndoPlan> {
  const dialog = { note: (text: string) => void services.ui.warn(text) };
  return (edited, signal) => {
    const params = { ...target, safetyBackup: edited.safetyBackup };
    const plan = (choices: UndoChoices) =>
      services.machines.of(entry).call('planUndo', { ...params, choices }, { signal });
    return planEdited(plan, dialog, edited, signal);
  };
}

/** Waits for the user to start the plan of a page, and shows the result there. Returns true if all is undone. */
export async function runUndo(services: Services, shown: ShownUndo): Promise<boolean> {
  const { entry, target, page, abort } = shown;
  const operations = {
    undo(plan: UndoPlan) {
      const params = { ...target, plan, handOverCopying: () => Promise.resolve() };
      const title = `Undo changes in ${plan.cluster}`;
      return runOperation(services, entry, title, 'undo', params, { abort });
    },
    copySafetyBackup: () => copySafetyBackup(services, entry),
  };
  const dialog: UndoDialog = {
    review: async () => (await page.waitForConfirmation())?.plan,
    confirm: () => confirmPlan(services, page),
    showResult: (plan, result) => showResult(services, shown, plan, result),
  };
  const end = await repeatIfCancelled(page, () => confirmAndUndo(operations, dialog));
  if (end === undefined) return false;
  if ('error' in end) showFailure(services, shown, end.plan, toErrorInfo(end.error));
  services.missing.forget(entry);
  void services.store.refreshHealth(entry);
  return 'result' in end && end.result.error === undefined;
}

function showResult(services: Services, shown: ShownUndo, plan: UndoPlan, result: UndoResult) {
  const { error, safetyBackup, dataBackup } = result;
  // The safety backup of a way out has a mix of two states.
  const revert = shown.page.shown.way === undefined ? revertOfUndo(result) : undefined;
  const outcome: PlanOutcome = error ? failureOutcome(error) : { kind: 'done' };
  const changes = changeResultsOf(result);
  shown.page.setOutcome({ ...outcome, changes, safetyBackup, dataBackup, revert });
  if (error) logFailure(services, error, commands.undoChanges);
  const { level, text } = undoneMessage(plan, result, shown.entry);
  void notifyOutcome(services, shown, level, text, revert);
}

function showFailure(services: Services, shown: ShownUndo, plan: UndoPlan, error: ErrorInfo) {
  const { entry, page } = shown;
  if (error.category === 'cancelled') {
    page.setOutcome({ ...failureOutcome(error), next: afterCancelText(plan) });
    void notifyOutcome(services, shown, 'warn', incompleteText(plan, error, entry), undefined);
  } else {
    page.setOutcome(failureOutcome(error));
    void showCommandError(services, commands.undoChanges, error);
  }
}

export function afterCancelText({ safetyBackup }: UndoPlan): string {
  const previous = ' If so, the previous state is in the newest "Safety backup (before undo)".';
  return `Some changes may already be undone.${safetyBackup ? previous : ''} Plan again to see what is left.`;
}
