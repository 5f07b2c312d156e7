import type { RestoreChoices } from '../../core/model/model';
import type { UndoChoices, UndoPlan } from '../../core/model/plan';
import { withConflictPolicy } from '../../core/model/restoreChoices';
import { choicesByPath, unseenOverwrites } from '../../core/operations/undo/selection';
import { truncatedListText } from '../../text/figures';
import type { Dialog } from '../dialog';

/** Plans the edited choices of a plan. A conflict is overwritten only in the version that this plan has shown. */
export async function planEdited(
  plan: (choices: UndoChoices) => Promise<UndoPlan>,
  dialog: Pick<Dialog, 'note'>,
  { known, choices }: { known: UndoPlan; choices: RestoreChoices },
  signal: AbortSignal,
): Promise<UndoPlan> {
  let wanted = choices;
  let listed = known;
  for (;;) {
    listed = await plan(choicesByPath(listed, wanted));
    const unseen = unseenOverwrites(known, listed);
    if (unseen.length === 0 || signal.aborted) return listed;
    dialog.note(
      `${truncatedListText(unseen, 3)} ${unseen.length === 1 ? 'was' : 'were'} changed again just now, so select the checkbox again to overwrite.`,
      'warning',
    );
    wanted = unseen.reduce((rest, id) => withConflictPolicy(rest, id, undefined), listed.choices);
  }
}
