import { type AnyPlan, isUndoPlan } from '../core/model/plan';
import { chosenWith } from '../core/model/restoreChoices';
import type { ShownPlan } from '../runtime/messages/planMessages';
import { listText } from '../text/figures';

const RESTORE_WORDS = {
  name: 'restore',
  title: 'Restore',
  done: 'restored',
  icon: 'history',
  revert: 'Revert Restore…',
  /** In the order in which a summary names them. */
  verbs: [
    ['create', 'create'],
    ['update', 'change'],
    ['delete', 'delete'],
  ],
  overwritten: 'Existing data',
} as const;

const UNDO_WORDS = {
  name: 'undo',
  title: 'Undo',
  done: 'undone',
  icon: 'discard',
  revert: 'Revert Undo…',
  verbs: [
    ['update', 'revert'],
    ['create', 'restore'],
    ['delete', 'delete'],
  ],
  overwritten: 'A later change',
} as const;

/** The words in which the texts of a restore and of an undo differ. */
export function wordsOf(plan: AnyPlan) {
  return isUndoPlan(plan) ? UNDO_WORDS : RESTORE_WORDS;
}

/** Says how the objects that a restore deletes come back, if they do. */
export function bringBackText(plan: AnyPlan): string | undefined {
  if (isUndoPlan(plan) || !plan.safetyBackup || chosenWith(plan, 'delete').length === 0)
    return undefined;
  return `"${RESTORE_WORDS.revert}" brings back what is deleted.`;
}

/** What the button of a plan does: "Uninstall and Restore". */
export function planActionTitle(plan: AnyPlan): string {
  const verbs = plan.items.flatMap(({ step }) => step?.verb ?? []);
  return listText([...verbs, wordsOf(plan).title]);
}

/** The title of a plan's page and of its tab. */
export function planPageTitle({
  plan,
  outcome,
  server,
}: Pick<ShownPlan, 'server' | 'plan' | 'outcome'>): string {
  const isOver = ['done', 'failed', 'cancelled'].includes(outcome?.kind ?? '');
  return `${wordsOf(plan).title} ${isOver ? 'result' : 'plan'}: ${plan.cluster}${server === undefined ? '' : ` on ${server}`}`;
}
