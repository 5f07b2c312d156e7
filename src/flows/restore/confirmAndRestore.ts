import { toErrorInfo, type ErrorInfo } from '../../core/errors';
import type { RestoreChoices } from '../../core/model/model';
import { isHostedPlan, type AnyRestorePlan } from '../../core/model/plan';
import { secondPlanChoices } from '../../core/model/restoreChoices';
import type { RestoreOptions, RestoreResult } from '../../core/operations/restore/preparedRestore';

/** How a restore asks the user: on a plan's page, or in a terminal. A question throws if the user cancels. */
export interface RestoreDialog {
  /** Lets the user read and edit the plan. Returns undefined if the user wants only the plan. */
  review(): Promise<Pick<RestoreOptions, 'plan' | 'payloads'> | undefined>;
  /** Asks for the token that will be valid after the restore. Without an answer, the check afterwards uses the current one. */
  askCheckSecret(asked: NonNullable<AnyRestorePlan['asksForSecret']>): Promise<string | undefined>;
  confirm(plan: AnyRestorePlan): Promise<void>;
  /** The cluster has changed since the plan. The next `review` must show a new plan with the same choices. */
  planAgain(reason: ErrorInfo): void;
  /** The restore has failed in a way that other choices avoid. The next `review` must show a plan with those. */
  offerSecondPlan(reason: ErrorInfo, choices: RestoreChoices): void;
}

/** What flags have answered in advance. */
interface Given {
  yes?: boolean | undefined;
  checkToken?: string | undefined;
}

/** A failed restore may have changed the cluster, so it has something to show too. */
export type RestoreEnd = { plan: AnyRestorePlan } & (
  { result: RestoreResult } | { error: unknown }
);

/** Returns what the next plan may reuse after the cluster has changed. That is nothing for a whole snapshot, which must be read again to be compared. */
export function withoutClusterReads(plan: AnyRestorePlan): AnyRestorePlan | undefined {
  if (isHostedPlan(plan) || plan.changes === undefined) return undefined;
  const { caches, countedRows: _rows, ...ofBackup } = plan;
  return { ...ofBackup, ...(caches && { caches: { ...caches, reads: undefined } }) };
}

/** Shows the plan, and restores when the user has confirmed it. Returns undefined if the user wanted only the plan. */
export async function confirmAndRestore(
  restore: (confirmed: RestoreOptions) => Promise<RestoreResult>,
  dialog: RestoreDialog,
  { yes = false, checkToken }: Given = {},
): Promise<RestoreEnd | undefined> {
  let wasOutdated = false;
  for (;;) {
    const reviewed = await dialog.review();
    if (reviewed === undefined) return undefined;
    const { plan } = reviewed;
    const checkSecrets = await askCheckSecrets(plan, dialog, checkToken);
    await dialog.confirm(plan);
    // Losses that the plan does not show stop a restore only once. Otherwise a busy cluster could never be restored.
    // With --yes they never do, because nobody reads a new plan. The result reports them in both cases.
    const keepsToPlan = !yes && !wasOutdated;
    try {
      return { plan, result: await restore({ ...reviewed, checkSecrets, keepsToPlan }) };
    } catch (error) {
      const reason = toErrorInfo(error);
      // A plan is also outdated if a chosen object is gone, or can't be restored any more. With --yes, there is only one new
      // plan then, because nobody is there to end a series of them.
      const mayPlanAgain = !yes || !wasOutdated;
      if (reason.isPlanOutdated && mayPlanAgain) {
        wasOutdated = true;
        dialog.planAgain(reason);
        continue;
      }
      // --yes has confirmed these choices, and no others.
      const otherChoices = yes ? undefined : secondPlanChoices(plan, reason.code);
      if (otherChoices === undefined) return { plan, error };
      dialog.offerSecondPlan(reason, otherChoices);
    }
  }
}

/** Returns the secret for the check after the restore, by the name of its field. */
async function askCheckSecrets(
  { asksForSecret }: AnyRestorePlan,
  dialog: RestoreDialog,
  checkToken: string | undefined,
): Promise<RestoreOptions['checkSecrets']> {
  let secret = checkToken;
  if (secret === undefined && asksForSecret) secret = await dialog.askCheckSecret(asksForSecret);
  if (!secret) return undefined;
  return { [asksForSecret?.field ?? 'token']: secret };
}
