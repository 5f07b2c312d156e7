import { isUndoPlan, type UndoPlan } from '../../core/model/plan';
import { commands } from '../../ids';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { runCommand } from '../commands/runCommand';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { notify } from '../ui/messages/notify';
import { restoreFrom } from './restoreFrom';
import { showRestorePlan } from './restorePlanPanel';
import { afterCancelText } from './runUndo';
import { readSavedPlan, type SavedPlan } from './savedPlans';
import { showRecordedRestore } from './showRecordedRestore';
import { showUndoPlan, undoOfRevert } from './undoChanges';

/** Fills a plan's page after a reload. A plan that has not started is made again, because the cluster may have changed. */
export async function reopenPlan(services: Services, entry: ClusterEntry, key = ''): Promise<void> {
  const saved = await readSavedPlan(services.context, key);
  const gone = `The restore page of ${entryTitle(entry)} could not be opened again after the reload.`;
  if (saved === undefined) {
    notify(services.ui.info, gone, ['Restore…', commands.restoreBackup, { entry }]);
    return;
  }
  if ('restoreId' in saved) {
    if (await showRecordedRestore(services, entry, saved, key)) return;
    const activity = services.store.activitiesOf(entry).find(({ id }) => id === saved.restoreId);
    const text = `The restore of ${entryTitle(entry)} has no recorded result, so see its log.`;
    notify(services.ui.warn, text, ['Show Log', commands.showActivityLog, { activity }]);
    return;
  }
  const { plan, outcome, way } = saved.shown;
  if (outcome === undefined || outcome.kind === 'asked') {
    // The steps of a way out depend on what is left, which the cluster's problem row finds out.
    if (way === undefined) await planAgain(services, entry, saved, key);
  } else if (isUndoPlan(plan)) showUndoResult(services, entry, plan, saved, key);
  else notify(services.ui.info, gone);
}

async function planAgain(
  services: Services,
  entry: ClusterEntry,
  { origin, shown }: SavedPlan,
  key: string,
): Promise<void> {
  const { plan, choices, reverts, way } = shown;
  if ('source' in origin) {
    const source = { ...origin.source, configured: await configuredDecryption(services, entry) };
    // The user accepts each risk again.
    const kept = { ...choices, accept: [] };
    await restoreFrom(services, entry, source, {
      dryRun: false,
      choices: kept,
      reverts,
      returnsWhenShown: true,
      key,
    });
  } else if (isUndoPlan(plan)) {
    const kept = { ...plan.requested, overwrite: [], accept: [] };
    await showUndoPlan(services, {
      entry,
      from: origin.from,
      to: origin.to,
      choices: kept,
      reverts,
      way,
      key,
    });
  }
}

/** An undo has no record in the backup folder, so its page has saved its outcome. */
function showUndoResult(
  services: Services,
  entry: ClusterEntry,
  plan: UndoPlan,
  saved: SavedPlan,
  key: string,
): void {
  const { outcome, backupName, baseName, server, dryRun, reverts, way } = saved.shown;
  const inBackground = (run: () => Promise<unknown>) =>
    void runCommand(services, commands.undoChanges, run);
  const page = showRestorePlan(services, plan, {
    backupName,
    baseName,
    server,
    dryRun,
    reverts,
    way,
    cluster: entry.key,
    origin: saved.origin,
    key,
    // A result has no choices to change.
    replan: () => Promise.resolve(plan),
    planAgain: () => inBackground(() => planAgain(services, entry, saved, key)),
    planRevert: (revert) => {
      if (revert.by === 'undo')
        inBackground(() => showUndoPlan(services, { entry, ...undoOfRevert(revert) }));
    },
  });
  const message = 'The window was reloaded while it ran. The Activity view shows if it has ended.';
  page.setOutcome(
    outcome?.kind === 'running'
      ? { kind: 'failed', isInterrupted: true, message, next: afterCancelText(plan) }
      : outcome,
  );
}
