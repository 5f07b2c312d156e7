import { isCancellation, type ErrorInfo } from '../../core/errors';
import type { Revert } from '../../core/operations/restore/revert';
import { type AnyPlan, isHostedPlan, isUndoPlan } from '../../core/model/plan';
import { commands } from '../../ids';
import { withServer, type OnMachine } from '../../runtime/cluster/clusterEntry';
import type { PlanOutcome } from '../../runtime/messages/planMessages';
import { wordsOf } from '../../sheets/planWords';
import type { AnySession, PlanSession } from './planSession';
import { revealPlan } from './restorePlanPanel';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { runCommand } from '../commands/runCommand';
import { restoreDialog } from './planDialog';

const SHOW_RESULT = 'Show Result';

/** The page of a restore or an undo. */
export interface PlanPage<Plan extends AnyPlan> {
  entry: ClusterEntry;
  page: PlanSession<Plan>;
  planRevert: (revert: Revert) => void;
}

/** If the user dismisses a question of `journey`, the plan can be edited again, and `journey` starts over. */
export async function repeatIfCancelled<T>(
  page: AnySession,
  journey: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await journey();
    } catch (error) {
      if (!isCancellation(error)) throw error;
      page.setOutcome(undefined);
    }
  }
}

/** Asks the last question, and shows the plan as running. @throws `core.cancelled` */
export async function confirmPlan({ ui }: Services, page: AnySession): Promise<void> {
  const { plan, backupName, choices, server } = page.shown;
  await ui.confirm(restoreDialog(plan, backupName, choices.only, { server }));
  page.setOutcome({ kind: 'running' });
}

export function copySafetyBackup(services: Services, entry: ClusterEntry): void {
  void runCommand(services, commands.copyBackups, async () =>
    (await import('../copies/copyBackups')).copyNewBackup(services, entry),
  );
}

export function logFailure(
  { log }: Services,
  { code, message, next, detail }: ErrorInfo,
  command: string = commands.restoreBackup,
): void {
  log.error(`${command}: ${code}: ${message} ${next}`);
  if (detail !== undefined) log.debug(detail);
}

export function incompleteText(plan: AnyPlan, { category }: ErrorInfo, on: OnMachine): string {
  const start = `The ${isUndoPlan(plan) ? 'undo in' : 'restore of'} ${withServer(`"${plan.cluster}"`, on)}`;
  if (category !== 'cancelled') return `${start} failed, and may have changed the cluster.`;
  return isHostedPlan(plan)
    ? `${start} was cancelled, but the platform may continue it.`
    : `${start} was cancelled, and may have changed the cluster.`;
}

/** Reports the result in a notification too, because the page may be hidden or closed by then. */
export async function notifyOutcome<Plan extends AnyPlan>(
  services: Services,
  { entry, page, planRevert }: PlanPage<Plan>,
  level: 'info' | 'warn' | 'error',
  text: string,
  revert: PlanOutcome['revert'],
): Promise<void> {
  const { ui, log } = services;
  const { restoreId, way } = page.shown;
  const canRevert = typeof revert === 'object';
  const revertTitle = wordsOf(page.shown.plan).revert;
  // The first button is highlighted, and would look like the next step.
  const buttons = canRevert ? [SHOW_RESULT, revertTitle] : [SHOW_RESULT];
  const answer = await ui[level](text, ...buttons);
  if (answer === revertTitle && canRevert) planRevert(revert);
  if (answer !== SHOW_RESULT || revealPlan(page)) return;
  await runCommand(services, commands.restoreBackup, async () => {
    const { showRecordedRestore } = await import('./showRecordedRestore');
    if (
      restoreId === undefined ||
      !(await showRecordedRestore(services, entry, { restoreId, way }))
    )
      log.show(true);
  });
}
