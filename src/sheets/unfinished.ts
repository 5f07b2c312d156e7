import type { AnyPlan } from '../core/plan';
import { countActions } from '../core/restoreChoices';
import type { UnfinishedRestore, WayOut } from '../core/restoreRecord';

export type Direction = 'finish' | 'back';

/** The restores of one way out, in the order in which they are run. Going back begins with the newest. */
export function stepsOf(all: readonly UnfinishedRestore[], direction: Direction): WayOut[] {
  return (direction === 'back' ? all.toReversed() : all).flatMap((one) => one[direction]);
}

export function isHalfRestored(all: readonly UnfinishedRestore[]): boolean {
  return all.some(({ halfRestored }) => halfRestored.length > 0);
}

/** Whether a step can be left out, for example because an earlier attempt has completed it. */
export function hasNothingToDo({ possible, items, changes = [] }: AnyPlan): boolean {
  const isBlocked = items.some(({ severity }) => severity === 'blocker');
  return !possible && !isBlocked && countActions(changes).cannot === 0;
}

export const KEEP_RISK =
  'The files may be a mix of two states. A program that starts on them can fail or damage its data.';
