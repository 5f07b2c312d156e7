import { entryTitle } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { SourceRef } from '../../runtime/cluster/createClusterDependencies';
import { type ErrorInfo, messageOf, toErrorInfo } from '../../core/errors';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
import type { RestoreOptions, RestoreResult } from '../../core/operations/restore/itemisedRestore';
import { type Revert, revertOf } from '../../core/operations/restore/revert';
import { type AnyRestorePlan, isHostedPlan } from '../../core/model/plan';
import type { AskKey, DecryptionSecrets } from '../../core/ports';
import { confirmAndRestore, type RestoreDialog } from '../../flows/restore/confirmAndRestore';
import { mayContinueAfter } from '../../flows/restore/endUnfinishedRestore';
import { commands } from '../../ids';
import { noticeText } from '../../core/model/sheet';
import { restoreChecksText } from '../../sheets/restore';
import { withPlannedActions } from '../../sheets/restoreChanges';
import { restoredMessage, seenLines, unknownNotices } from '../../sheets/restoreOutcome';
import { waysAdvice } from '../../sheets/unfinished';
import { spanText } from '../../text/figures';
import { copyTargets } from '../store/copyLocations';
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
  failureOutcome,
  incompleteText,
  logFailure,
  notify,
  type PlanPage,
  untilAnswered,
} from './planRun';
import { fixForError, isResultUnknown } from '../../core/errorFixes';

/** A plan's page, and what it restores. */
export interface ShownRestore extends PlanPage<AnyRestorePlan> {
  target: { source: SourceRef; cluster: ResolvedCluster; decryption: DecryptionSecrets };
  /** Has the keys that the plan was made with. */
  askKey?: AskKey | undefined;
}

/** Restores when the user starts and confirms the plan. Returns false if the page is closed before it is over. */
export async function runRestore(services: Services, shown: ShownRestore): Promise<boolean> {
  const { entry, page } = shown;
  const dialog = pageDialog(services, shown);
  for (;;) {
    const end = await untilAnswered(page, () =>
      confirmAndRestore((confirmed) => restoreAndReport(services, shown, confirmed), dialog),
    );
    if (end === undefined) return false;
    try {
      if ('result' in end) return true;
      if ((await reportFailure(services, shown, end.error)) === 'over') return true;
    } finally {
      if (isHostedPlan(end.plan)) void services.hosted.refresh(entry);
      services.missing.forget(entry);
      void services.store.refreshHealth(entry);
    }
  }
}

function pageDialog(services: Services, { entry, page }: ShownRestore): RestoreDialog {
  const { ui } = services;
  const reopen = (reason: ErrorInfo, text: string) => {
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
      reopen(
        reason,
        `"${cluster}" has changed meanwhile, so check the new plan and confirm again.`,
      );
      page.replan();
    },
    offerSecondPlan: (reason, choices) => {
      reopen(reason, `"${cluster}" refused the backup and is unchanged, so check the second plan.`);
      page.choose(choices, 0);
    },
  };
}

async function restoreAndReport(
  services: Services,
  shown: ShownRestore,
  confirmed: RestoreOptions,
): Promise<RestoreResult> {
  const { entry, target } = shown;
  const { plan } = confirmed;
  const isRecovery = entry.observed?.awaitsRestore === true;
  const start = performance.now();
  const params = { ...target, ...confirmed, handOverCopying: () => Promise.resolve() };
  const running = runOperation(
    services,
    entry,
    `Restore ${plan.cluster}`,
    'restore',
    params,
    undefined,
    undefined,
    shown.askKey,
  );
  const result = await services.policyStatus.whileRestoring(entry, running);
  void reportResult(services, shown, result, spanText((performance.now() - start) / 1000));
  if (result.safetyBackup !== undefined && !isHostedPlan(plan)) copySafetyBackup(services, entry);
  if (isRecovery && !copyTargets(entry).some(({ readOnly }) => readOnly)) {
    void runCommand(services, commands.restoreBackup, async () => {
      await services.store.refreshBackups(entry);
      await offerProtection(services, entry);
    });
  }
  return result;
}

/** Returns whether the page offers to plan again. */
async function reportFailure(
  services: Services,
  shown: ShownRestore,
  error: unknown,
): Promise<'over' | 'again'> {
  const { entry, page } = shown;
  const { plan, way } = page.shown;
  const info = await withUnfinished(services, shown, toErrorInfo(error));
  const { message, code, changes, safetyBackup, unfinished } = info;
  const outcome = { ...failureOutcome(info), changes, safetyBackup };
  if (unfinished !== undefined) {
    page.setOutcome({ ...outcome, next: waysAdvice(unfinished), unfinished });
    if (way !== undefined && mayContinueAfter(info)) throw error;
    logFailure(services, info);
    offerWaysOut(services.ui, entry, unfinished, { more: message, code });
    return 'again';
  }
  const revert = revertFor(shown, info);
  page.setOutcome({ ...outcome, revert });
  // The page does not offer to repeat a restore of a whole cluster.
  const isWhole = !isHostedPlan(plan) && plan.changes === undefined;
  // A cluster that is sealed or has no leader accepts no other restore, so the notification offers to recover it.
  if (isWhole && fixForError(info) === 'recover') throw error;
  if (isResultUnknown(info)) {
    void showCommandError(services, commands.restoreBackup, info);
    return 'over';
  }
  if (typeof revert === 'object') void reportIncomplete(services, shown, info, revert);
  else if (isWhole) throw error;
  else if (outcome.kind === 'failed') void showCommandError(services, commands.restoreBackup, info);
  else if (isHostedPlan(plan)) void services.ui.warn(incompleteText(plan, info, entry));
  return isWhole ? 'over' : 'again';
}

/** A process that was killed, as after a slow cancel, has neither cleaned up nor reported what it left. */
async function withUnfinished(
  { machines, log }: Services,
  { entry, target: { cluster }, page }: ShownRestore,
  error: ErrorInfo,
): Promise<ErrorInfo> {
  const mayBeKilled = error.code === 'core.cancelled' || error.code === 'core.unexpected';
  if (!mayBeKilled || error.unfinished || page.shown.plan.changes === undefined) return error;
  const orNothing = (cause: unknown) => {
    log.warn(`The restore could not be cleaned up: ${messageOf(cause)}`);
    return [];
  };
  await machines.of(entry).call('resume', { cluster, isLocalOnly: true }).catch(orNothing);
  const unfinished = await machines.of(entry).call('unfinished', { cluster }).catch(orNothing);
  if (unfinished.length === 0) return error;
  return { ...error, message: `${error.message} ${unfinishedText(unfinished)}`, unfinished };
}

/** The safety backup of a way out has half-restored files, so it is not offered. */
function revertFor({ page, entry }: ShownRestore, result: RestoreResult | ErrorInfo) {
  const { plan, way } = page.shown;
  return way === undefined ? revertOf(plan, result, entry.definition.capabilities) : undefined;
}

async function reportResult(
  services: Services,
  shown: ShownRestore,
  result: RestoreResult,
  duration: string,
): Promise<void> {
  const { plan, backupName, choices } = shown.page.shown;
  const { changes, safetyBackup, replaced, reported, databases } = result;
  const revert = revertFor(shown, result);
  const checked = { ...result, ...(changes && { changes: withPlannedActions(plan, changes) }) };
  const message = [
    restoreChecksText(plan, checked, shown.entry.definition.countTitles),
    ...seenLines(result),
    ...unknownNotices(result).map(noticeText),
  ].join('\n');
  shown.page.setOutcome({
    kind: 'done',
    message,
    duration,
    changes,
    safetyBackup,
    revert,
    replaced,
    reported,
    databases,
  });
  const { text, isPartial } = restoredMessage(
    plan,
    backupName,
    typeof revert !== 'string',
    changes,
    choices.only,
    shown.entry,
  );
  await notify(services, shown, isPartial ? 'warn' : 'info', text, revert);
}

async function reportIncomplete(
  services: Services,
  shown: ShownRestore,
  error: ErrorInfo,
  revert: Revert,
): Promise<void> {
  logFailure(services, error);
  const level = error.category === 'cancelled' ? 'warn' : 'error';
  await notify(
    services,
    shown,
    level,
    incompleteText(shown.page.shown.plan, error, shown.entry),
    revert,
  );
}
