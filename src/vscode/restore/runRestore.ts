import { ulid } from 'ulid';
import { type ClusterEntry, entryTitle } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import { type ErrorInfo, messageOf, toErrorInfo } from '../../core/errors';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
import type { RestoreOptions, RestoreResult } from '../../core/operations/restore/preparedRestore';
import type { Revert } from '../../core/operations/restore/revert';
import { type AnyRestorePlan, isHostedPlan } from '../../core/model/plan';
import type { AskKey, DecryptionSecrets } from '../../core/ports';
import { confirmAndRestore, type RestoreDialog } from '../../flows/restore/confirmAndRestore';
import { mayContinueAfter } from '../../flows/restore/endUnfinishedRestore';
import { commands } from '../../ids';
import { restoredMessage } from '../../sheets/restoreOutcome';
import { spanText } from '../../text/figures';
import { copyTargets } from '../store/copyLocations';
import { followRestore } from './followRestore';
import { errorOutcome, resultOutcome, type StartedRestore } from './restoreOutcomes';
import { offerProtection } from './offerProtection';
import { revealPlan } from './restorePlanPanel';
import type { Services } from '../services';
import { errorMessage } from '../ui/messages/errorMessage';
import { offerWaysOut } from '../ui/messages/unfinishedMessage';
import { runCommand, showCommandError } from '../commands/runCommand';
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
import { isResultUnknown } from '../../core/errorFixes';

/** A plan's page, and what it restores. */
export interface ShownRestore extends PlanPage<AnyRestorePlan> {
  target: { source: SourceRef; cluster: ResolvedCluster; decryption: DecryptionSecrets };
  /** Remembers the keys that the user has entered for the plan, so that the restore does not ask for them again. */
  askKey?: AskKey | undefined;
}

/**
 * Waits until the user starts and confirms the plan, and restores. If the page offers to plan again after a failure, it waits again.
 *
 * @returns true when the restore is over, and false if the page is closed before that
 */
export async function runRestore(services: Services, shown: ShownRestore): Promise<boolean> {
  const { entry, page } = shown;
  const dialog = pageDialog(services, shown);
  const restore = (confirmed: RestoreOptions) => restoreAndReport(services, shown, confirmed);
  for (;;) {
    const end = await repeatIfCancelled(page, () => confirmAndRestore(restore, dialog));
    if (end === undefined) return false;
    try {
      if ('result' in end) return true;
      const next = await reportFailure(services, shown, end.error);
      if (next === 'over') return true;
    } finally {
      // A failed restore may have changed the cluster too, so the views read it again in any case.
      if (isHostedPlan(end.plan)) void services.hosted.refresh(entry);
      services.missing.forget(entry);
      void services.store.refreshHealth(entry);
    }
  }
}

/** Answers the questions of `confirmAndRestore` with the plan's page and the editor's dialogs. */
function pageDialog(services: Services, { entry, page }: ShownRestore): RestoreDialog {
  const { ui } = services;
  const returnToPlan = (reason: ErrorInfo, text: string) => {
    page.setOutcome(undefined);
    revealPlan(page);
    void ui.warn(errorMessage(reason, text));
  };
  const { cluster } = page.shown.plan;
  return {
    review: () => page.waitForConfirmation(),
    askCheckSecret: ({ field, reason }) => {
      const title = `Restore ${entryTitle(entry)}`;
      const prompt = `${reason}. Enter a ${field} from the time of the backup to check the restore with. Leave it empty to keep using the current one.`;
      return ui.input({ title, prompt, password: true });
    },
    confirm: () => confirmPlan(services, page),
    planAgain: (reason) => {
      returnToPlan(
        reason,
        `"${cluster}" has changed meanwhile, so check the new plan and confirm again.`,
      );
      page.replan();
    },
    offerSecondPlan: (reason, choices) => {
      returnToPlan(
        reason,
        `"${cluster}" refused the backup and is unchanged, so check the second plan.`,
      );
      page.choose(choices);
    },
  };
}

/** Calls the operation `restore`, and starts what follows a success without waiting for it. */
async function restoreAndReport(
  services: Services,
  shown: ShownRestore,
  confirmed: RestoreOptions,
): Promise<RestoreResult> {
  const { entry, target, page, askKey } = shown;
  const { plan } = confirmed;
  // This is read now, because the restore ends that state.
  const isRecovery = entry.observed?.awaitsRestore === true;
  const params = {
    ...target,
    ...confirmed,
    // The operation runs in another process, and calls this at its end. If this window no longer answers, the operation copies
    // the safety backup itself.
    handOverCopying: () => Promise.resolve(),
  };
  const title = `Restore ${plan.cluster}`;
  const start = performance.now();
  const activityId = ulid();
  page.setRestore(activityId, { kind: 'running' });
  const running = runOperation(services, entry, title, 'restore', params, { askKey, activityId });
  const result = await services.policyStatus.whileRestoring(entry, running);
  const seconds = (performance.now() - start) / 1000;

  void reportResult(services, shown, result, spanText(seconds));
  if (result.safetyBackup !== undefined && !isHostedPlan(plan)) copySafetyBackup(services, entry);
  if (isRecovery) offerToFinishSetup(services, entry);
  return result;
}

/** A cluster that was recovered from a location has no backup on its new machine yet. */
function offerToFinishSetup(services: Services, entry: ClusterEntry): void {
  // A read-only location marks a test of a recovery, whose cluster is not meant to get backups or schedules.
  if (copyTargets(entry).some(({ readOnly }) => readOnly)) return;
  void runCommand(services, commands.restoreBackup, async () => {
    await services.store.refreshBackups(entry);
    await offerProtection(services, entry);
  });
}

/**
 * Shows a failed or cancelled restore on its page, and in a notification.
 *
 * @returns `mayPlanAgain` if the page offers a new plan, for which `runRestore` then waits
 * @throws `error`, if the caller has to go on from it: `runCommand` shows it with its buttons, and `endUnfinishedRestore` continues with its next step
 */
async function reportFailure(
  services: Services,
  shown: ShownRestore,
  error: unknown,
): Promise<'over' | 'mayPlanAgain'> {
  const { entry, page } = shown;
  const { plan } = page.shown;
  // The restore is a step of finishing an unfinished restore, or of going back from it.
  const isWayOut = page.shown.way !== undefined;
  const info = await cleanUpAfterKill(services, shown, toErrorInfo(error));
  const { message, code, unfinished } = info;
  const outcome = errorOutcome(startedRestore(shown), info);
  page.setOutcome(outcome);
  const { restoreId: id } = page.shown;
  const { cluster, decryption } = shown.target;
  if (id !== undefined)
    followRestore(services, page, { entry, address: { cluster, id, decryption }, seenError: info });
  if (unfinished !== undefined) {
    // `endUnfinishedRestore` catches this, and shows the plan of the next step.
    if (isWayOut && mayContinueAfter(info)) throw error;
    logFailure(services, info);
    offerWaysOut(services.ui, entry, unfinished, { more: message, code });
    return 'mayPlanAgain';
  }
  const { revert } = outcome;
  const replacesWholeCluster = !isHostedPlan(plan) && plan.changes === undefined;
  // A cluster that is sealed or has no leader accepts no other restore, so the notification offers to recover it.
  if (replacesWholeCluster && info.fix === 'recover') throw error;
  if (isResultUnknown(info)) {
    void showCommandError(services, commands.restoreBackup, info);
    return 'over';
  }
  const canRevert = typeof revert === 'object';
  // Without a revert to offer, `runCommand` reports the error, with Try Again if that is safe.
  if (replacesWholeCluster && !canRevert) throw error;

  if (canRevert) void reportIncomplete(services, shown, info, revert);
  else if (outcome.kind === 'failed') void showCommandError(services, commands.restoreBackup, info);
  // What is left is a cancellation. It needs a notification only because a platform may continue the restore.
  else if (isHostedPlan(plan)) void services.ui.warn(incompleteText(plan, info, entry));
  // The page does not offer to repeat the restore of a whole cluster.
  return replacesWholeCluster ? 'over' : 'mayPlanAgain';
}

/**
 * A process that was killed, as after a slow cancel, has neither cleaned up nor reported what it left. So this cleans up for
 * it, and adds the restores that are still `unfinished` to `error`.
 */
async function cleanUpAfterKill(
  { machines, log }: Services,
  { entry, target: { cluster }, page }: ShownRestore,
  error: ErrorInfo,
): Promise<ErrorInfo> {
  const mayBeKilled = error.code === 'core.cancelled' || error.code === 'core.unexpected';
  const writesSingleObjects = page.shown.plan.changes !== undefined;
  if (!mayBeKilled || !writesSingleObjects || error.unfinished !== undefined) return error;
  const logAndGoOn = (cause: unknown) => {
    log.warn(`The restore could not be cleaned up: ${messageOf(cause)}`);
    return [];
  };
  // `resume` starts the programs that the killed process had stopped, unless their data is half restored.
  await machines.of(entry).call('resume', { cluster, isLocalOnly: true }).catch(logAndGoOn);
  const unfinished = await machines.of(entry).call('unfinished', { cluster }).catch(logAndGoOn);
  if (unfinished.length === 0) return error;
  return { ...error, message: `${error.message} ${unfinishedText(unfinished)}`, unfinished };
}

function startedRestore({ page, entry }: ShownRestore): StartedRestore {
  return { plan: page.shown.plan, way: page.shown.way, definition: entry.definition };
}

/** Shows a finished restore on its page, and in a notification. */
async function reportResult(
  services: Services,
  shown: ShownRestore,
  result: RestoreResult,
  duration: string,
): Promise<void> {
  const { plan, backupName, choices } = shown.page.shown;
  const outcome = resultOutcome(startedRestore(shown), result);
  shown.page.setOutcome({ ...outcome, duration });
  const { revert } = outcome;
  const isIrreversible = typeof revert === 'string';
  const { text, isPartial } = restoredMessage(
    plan,
    backupName,
    !isIrreversible,
    result,
    choices.only,
    shown.entry,
  );
  await notifyOutcome(services, shown, isPartial ? 'warn' : 'info', text, revert);
}

/** Says that the restore may have changed the cluster, with a button that reverts it. */
async function reportIncomplete(
  services: Services,
  shown: ShownRestore,
  error: ErrorInfo,
  revert: Revert,
): Promise<void> {
  logFailure(services, error);
  const level = error.category === 'cancelled' ? 'warn' : 'error';
  const text = incompleteText(shown.page.shown.plan, error, shown.entry);
  await notifyOutcome(services, shown, level, text, revert);
}
