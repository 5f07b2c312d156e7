import type { Way } from '../runtime/messages/planMessages';
import { distinct } from '../core/util/distinct';
import { needsWayOut } from '../core/model/needsWayOut';
import type { AnyPlan } from '../core/model/plan';
import type { UnfinishedRestore, WayOut } from '../core/model/restoreRecord';
import { applicableEntries } from '../core/model/sheet';

/** The code of the cluster's problem, and of the verdict's reason. */
export const RESTORE_UNFINISHED = 'unfinishedRestore';

/** The restores of one way out, in the order in which they are run. Going back begins with the newest. */
export function stepsOf(all: readonly UnfinishedRestore[], direction: 'finish' | 'back'): WayOut[] {
  const ordered = direction === 'back' ? all.toReversed() : all;
  // A crash can leave two records of one restore.
  return distinct(ordered.flatMap((one) => one[direction]));
}

/** Whether a step can be left out, for example because an earlier attempt has completed it. */
export function hasNothingToDo({ possible, items, changes = [] }: AnyPlan): boolean {
  const isBlocked = items.some(({ severity }) => severity === 'blocker');
  const hasBlockedChange = changes.some(({ chosen, action }) => chosen && action === 'cannot');
  return !possible && !isBlocked && !hasBlockedChange;
}

const isOfFiles = (all: readonly UnfinishedRestore[]) => all.some(({ record }) => !record);

/** What the user accepts by keeping the state as it is. */
export function keepRisk(all: readonly UnfinishedRestore[]): string {
  return isOfFiles(all)
    ? 'The files may be a mix of two states. A program can fail or damage them, and a database can start empty. Later backups count as good.'
    : 'The cluster may have a mix of two states. It is no longer reported as unfinished.';
}

/** What is kept, for a sentence. */
export function keptThings(all: readonly UnfinishedRestore[]): string {
  return isOfFiles(all) ? 'the files and start the programs' : 'the present state';
}

/** The editor's buttons for the ways out that exist, the usual one first. */
export function wayButtons(all: readonly UnfinishedRestore[]): { way: Way; title: string }[] {
  if (all.length === 0) return [];
  if (!needsWayOut(all)) return [{ way: 'keep', title: 'Start Programs' }];
  return applicableEntries<{ way: Way; title: string }>([
    stepsOf(all, 'finish').length > 0 && { way: 'finish', title: 'Finish Restore…' },
    stepsOf(all, 'back').length > 0 && { way: 'back', title: 'Go Back…' },
    { way: 'keep', title: isOfFiles(all) ? 'Keep Files…' : 'Keep State…' },
  ]);
}

/** Explains these buttons. */
export function waysAdvice(all: readonly UnfinishedRestore[]): string {
  if (!needsWayOut(all)) return 'No data is half restored, so the programs can be started.';
  const finish =
    stepsOf(all, 'finish').length > 0 ? 'Finish the restore' : 'Restore this data again';
  return stepsOf(all, 'back').length > 0
    ? `${finish}, or go back to the state before it. Both show a plan first.`
    : `${finish}, or keep ${isOfFiles(all) ? 'the files as they are' : 'the present state'}. No safety backup has an earlier state.`;
}
