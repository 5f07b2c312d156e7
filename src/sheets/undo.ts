import { acceptedAgain } from '../core/operations/replace/finishChoices';
import type { ChangeResult } from '../core/model/model';
import { changeResultsOf, type UndoResult } from '../core/operations/undo/undoResult';
import type { ChangeAction } from '../core/model/changeTypes';
import type { UndoPlan, UndoSide } from '../core/model/plan';
import { chosenWith, countActions } from '../core/model/restoreChoices';
import { applicableEntries, type Fact, type Notice, type Section } from '../core/model/sheet';
import { THIS_MACHINE, withServer } from '../runtime/cluster/clusterEntry';
import { shellWord } from '../text/escape';
import { counted, countText } from '../text/figures';
import { changeNotice } from './restoreChanges';

/** Names every chosen object. Problems come last, because a terminal shows the end of a long output. */
export function undoSections(plan: UndoPlan): Section[] {
  const section = (title: string, ...actions: ChangeAction[]): Section => {
    const notices = chosenWith(plan, ...actions).map((one) => changeNotice(one, plan.choices));
    return { id: title, title: `${title} (${countText(notices.length)})`, notices };
  };
  return [
    section('Nothing to do', 'leave'),
    section('Changes to undo', 'update', 'create', 'delete'),
    section("Changes that can't be undone", 'cannot'),
    section('Conflicts', 'conflict'),
  ];
}

export function undoFacts(plan: UndoPlan): Fact[] {
  const side = (title: string, { name, time }: UndoSide): Fact =>
    time === undefined ? [title, name] : [title, time, { as: 'time', detail: name }];
  const notChosen = plan.changes.filter(({ chosen }) => !chosen).length;
  return [
    side('Before the change', plan.from),
    plan.to.live
      ? ['After the change', 'The cluster as it is now']
      : side('After the change', plan.to),
    ['Not chosen', notChosen > 0 && counted(notChosen, 'object')],
  ];
}

/** Says what an undo does not write, or has not written. */
export function remainderTexts(plan: UndoPlan, results: readonly ChangeResult[] = []): string[] {
  const { conflict, cannot } = countActions(plan.changes);
  const kept = conflict + countResults(results, 'conflict');
  const unknown = results.filter(({ isUnknown }) => isUnknown).length;
  return applicableEntries([
    unknown > 0 && `${counted(unknown, 'more change')} may have been undone.`,
    kept > 0 &&
      `${counted(kept, 'object was', 'objects were')} changed again, and ${kept === 1 ? 'is' : 'are'} kept.`,
    cannot > 0 && `${counted(cannot, 'change')} can't be undone.`,
  ]);
}

function countResults(results: readonly ChangeResult[], wanted: ChangeResult['result']): number {
  return results.filter(({ result }) => result === wanted).length;
}

export function undoneNotice(plan: UndoPlan, results: readonly ChangeResult[] = []): Notice {
  const rest = remainderTexts(plan, results);
  return {
    tone: rest.length > 0 ? 'warning' : 'good',
    title: `Undid ${counted(countResults(results, 'done'), 'change')} in "${plan.cluster}".`,
    text: rest.join(' ') || undefined,
  };
}

/** Says how far an undo got. */
export function stoppedUndoText(
  plan: UndoPlan,
  results: readonly ChangeResult[],
  isCancelled: boolean,
): string {
  const least = results.some(({ isUnknown }) => isUnknown) ? 'at least ' : '';
  const done = least + countText(countResults(results, 'done'));
  return `The undo in "${plan.cluster}" ${isCancelled ? 'was cancelled' : 'failed'} after ${done} of ${counted(results.length, 'change')}.`;
}

/** Returns the editor's notification about a finished undo. */
export function undoneMessage(plan: UndoPlan, result: UndoResult, on = THIS_MACHINE) {
  const { error, revert } = result;
  const results = changeResultsOf(result);
  const done = countResults(results, 'done');
  if (error) {
    const isCancelled = error.category === 'cancelled';
    const text = stoppedUndoText(plan, results, isCancelled);
    return { level: isCancelled ? 'warn' : 'error', text } as const;
  }
  const kept = chosenWith(plan, 'conflict', 'cannot').length + countResults(results, 'conflict');
  const rest = kept > 0 ? `, and kept ${countText(kept)}` : '';
  const final = done > 0 && revert === undefined ? "; this can't be reverted in one step" : '';
  const text = `Undid ${counted(done, 'change')} in ${withServer(`"${plan.cluster}"`, on)}${rest}${final}.`;
  return { level: kept > 0 ? 'warn' : 'info', text } as const;
}

/**
 * Returns the command that undoes an undo.
 *
 * @param options further words that the command needs, such as `--config` and its file
 */
export function revertCommand(
  { cluster, requested }: UndoPlan,
  { from, to, only, except }: NonNullable<UndoResult['revert']>,
  options: readonly string[] = [],
): string {
  const choices = [
    ...only.flatMap((path) => ['--only', path]),
    ...except.flatMap((path) => ['--except', path]),
    ...acceptedAgain({ accept: requested.accept ?? [] }).flatMap((code) => ['--accept', code]),
  ];
  const words = ['cluster-backup', 'undo', from, to, '--to', cluster, ...options, ...choices];
  return words.map(shellWord).join(' ');
}

/**
 * Returns the verdict on a finished undo.
 *
 * @param options as in `revertCommand`
 */
export function undoResultNotice(
  plan: UndoPlan,
  result: UndoResult,
  options?: readonly string[],
): Notice {
  const { revert, safetyBackup, dataBackup, error } = result;
  const results = changeResultsOf(result);
  const { tone, title, text } = undoneNotice(plan, results);
  const sentences = applicableEntries([
    text,
    countResults(results, 'conflict') > 0 && 'To see the new conflicts, plan the undo again.',
    safetyBackup && `The previous state is in safety backup ${safetyBackup}.`,
    dataBackup &&
      `The deleted data is in safety backup ${dataBackup}. To get it back, restore that backup.`,
  ]);
  return {
    tone: error ? 'bad' : tone,
    title,
    text: sentences.join(' ') || undefined,
    actions: [
      revert && {
        id: 'revert',
        title: 'Undo This Undo…',
        command: revertCommand(plan, revert, options),
      },
    ],
  };
}
