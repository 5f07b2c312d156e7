import * as vscode from 'vscode';
import type { Revert } from '../../core/operations/restore/revert';
import { isUndoPlan } from '../../core/model/plan';
import { commands } from '../../ids';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { runCommand } from '../commands/runCommand';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { notify } from '../ui/messages/notify';
import { restoreFrom, showRevertPlan } from './restoreFrom';
import { showRestorePlan } from './restorePlanPanel';
import { readSavedPlan, type SavedPlan } from './savedPlans';
import { showUndoPlan, undoOfRevert } from './undoChanges';

/** Shows a result as it was before a reload. A plan is made again, because the cluster may have changed. */
export async function reopenPlan(services: Services, entry: ClusterEntry, key = ''): Promise<void> {
  const saved = await readSavedPlan(services.context, key);
  if (saved === undefined) {
    const gone = `The restore page of ${entryTitle(entry)} could not be opened again after the reload.`;
    notify(services.ui.info, gone, ['Restore…', commands.restoreBackup, { entry }]);
    return;
  }
  const { outcome, way } = saved.shown;
  if (['done', 'failed', 'cancelled'].includes(outcome?.kind ?? ''))
    showResult(services, entry, saved, key);
  // The steps of a way out depend on what is left, which the cluster's problem row finds out.
  else if (way === undefined) await planAgain(services, entry, saved, key);
}

async function planAgain(
  services: Services,
  entry: ClusterEntry,
  { origin, shown }: SavedPlan,
  key: string,
): Promise<void> {
  const { plan, choices, reverts } = shown;
  if ('source' in origin) {
    const source = { ...origin.source, configured: await configuredDecryption(services, entry) };
    // The user accepts each risk again.
    const kept = { ...choices, accept: [] };
    await restoreFrom(services, entry, source, {
      dryRun: false,
      choices: kept,
      reverts,
      returnsWhenShown: true,
    });
  } else if (isUndoPlan(plan)) {
    const kept = { ...plan.requested, overwrite: [], accept: [] };
    await showUndoPlan(services, {
      entry,
      from: origin.from,
      to: origin.to,
      choices: kept,
      reverts,
      key,
    });
  }
}

function showResult(services: Services, entry: ClusterEntry, saved: SavedPlan, key: string): void {
  const { plan, outcome, backupName, baseName, server, dryRun, reverts, way } = saved.shown;
  const inBackground = (run: () => Promise<unknown>) =>
    void runCommand(services, commands.restoreBackup, run);
  const revert = (how: Revert) =>
    isUndoPlan(plan)
      ? how.by === 'undo' && showUndoPlan(services, { entry, ...undoOfRevert(how) })
      : showRevertPlan(services, entry, plan, how, {});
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
    planRevert: (how) => inBackground(async () => revert(how)),
    takeWayOut: (chosen) =>
      void vscode.commands.executeCommand(commands.resolveRestore, { entry, way: chosen }),
  });
  page.setOutcome(outcome);
}
