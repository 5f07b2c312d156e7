import type { Advice } from '../../core/advice';
import { coreErrors } from '../../core/errors';
import type { ChangeAction } from '../../core/model/changeTypes';
import { type AnyPlan, isUndoPlan } from '../../core/model/plan';
import { chosenWith } from '../../core/model/restoreChoices';
import { restoreConfirmation } from '../../sheets/restore';
import { counted, truncatedListText } from '../../text/figures';
import type { Cli } from '../cli';
import { invokedServer } from '../terminal/programCall';
import { confirmByTyping } from '../terminal/prompt';

/** Asks the last question before a restore or an undo, unless `yes` is set. */
export async function confirmPlan(
  cli: Cli,
  plan: AnyPlan,
  yes: boolean | undefined,
): Promise<void> {
  const { question, losses } = restoreConfirmation(plan, { server: invokedServer() });
  const prompt = ['', ...losses, question, "Type the cluster's name to confirm: "].join('\n');
  await confirmByTyping(cli, yes, prompt, plan.cluster);
}

/**
 * A run that leaves out chosen objects fails, so its dry run fails too.
 *
 * @throws `core.notRestorable` if a chosen change has one of these actions
 */
export function assertNoneChosen(
  plan: AnyPlan,
  actions: ChangeAction[],
  next: string | Advice,
): void {
  const ids = chosenWith(plan, ...actions).map(({ id }) => id);
  if (ids.length === 0) return;
  const refusal = isUndoPlan(plan)
    ? `${counted(ids.length, 'chosen change')} can't be undone in "${plan.cluster}"`
    : `${counted(ids.length, 'chosen object')} can't be restored to "${plan.cluster}" from ${plan.source}`;
  throw coreErrors.notRestorable({ message: `${refusal}: ${truncatedListText(ids, 5)}.`, next });
}
