import { coreErrors } from '../../core/errors';
import type { PlanLine } from '../../core/model/plan';
import { cancel, type Dialog } from '../dialog';

/**
 * Asks about what a rehearsal on a platform may do outside its environment. Only a person can agree to that.
 *
 * @param dialog one that can't ask after --yes
 * @throws `core.notRestorable` in a script, `core.cancelled`
 */
export async function confirmRehearsalRisks(
  dialog: Dialog,
  risks: readonly PlanLine[],
): Promise<void> {
  for (const { title, detail = '' } of risks) {
    if (!dialog.canAsk) {
      throw coreErrors.notRestorable({
        message: `${title}. Nothing was rehearsed.`,
        next: `${detail} To agree, rehearse in a terminal without --yes. A script can restore into a spare environment instead, with --answer target=NAME.`,
      });
    }
    const agrees = await dialog.confirm({
      id: 'rehearsalRisk',
      prompt: `${title}.`,
      inline: `${title}. Rehearse anyway?`,
      mustRead: [detail],
      accept: 'Rehearse Anyway',
      proposed: 'no',
    });
    if (!agrees) cancel();
  }
}
