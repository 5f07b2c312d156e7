import * as vscode from 'vscode';
import type { RestoreChoices } from '../../core/model/model';
import { isUnfinished } from '../../core/model/recordedRestore';
import type { OpenedRecord } from '../../core/operations/restore/recordDetails';
import { commands } from '../../ids';
import { type ClusterEntry, entryTitle } from '../../runtime/cluster/clusterEntry';
import { runCommand } from '../commands/runCommand';
import type { Services } from '../services';
import { notify } from '../ui/messages/notify';
import { followRestore } from './followRestore';
import { restoreFrom, showRevertPlan } from './restoreFrom';
import { recordedOutcome } from './restoreOutcomes';
import { revealRestore, showRestorePlan } from './restorePlanPanel';
import { recordedSource, unlockRecord } from './restoreRecords';
import type { SavedRestore } from './savedPlans';
import { sourceName } from './sourceName';

/**
 * Shows a restore from its record: as running, with its result, or as interrupted.
 *
 * @param key the page to use, after a reload
 * @returns false if it has no record to show, so that only its log says how it has ended
 */
export async function showRecordedRestore(
  services: Services,
  entry: ClusterEntry,
  { restoreId: id, way }: SavedRestore,
  key?: string,
): Promise<boolean> {
  if (key === undefined && revealRestore(id)) return true;
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  const { opened, decryption } = await unlockRecord(services, entry, { cluster, id });
  if (opened?.shown === undefined) return reportWithoutPlan(services, entry, id, opened);
  // A double click has got here twice.
  if (key === undefined && revealRestore(id)) return true;

  const { record } = opened;
  const { plan } = opened.shown;
  const inBackground = (run: () => Promise<unknown>) =>
    void runCommand(services, commands.restoreBackup, run);
  const planWith = (choices: RestoreChoices) =>
    inBackground(async () => {
      const source = await recordedSource(services, entry, record, decryption);
      await restoreFrom(services, entry, source, { dryRun: false, choices });
    });
  const outcome = recordedOutcome({ plan, way, definition: entry.definition }, opened, []);
  const page = showRestorePlan(services, plan, {
    server: entry.server,
    cluster: entry.key,
    key,
    dryRun: false,
    way,
    backupName: sourceName(services, entry, plan, record.backup, plan.source),
    // Until the cluster has answered, it is not known whether ways out take the place of a revert.
    restore: {
      restoreId: id,
      outcome: record.state === 'ended' ? outcome : { ...outcome, revert: undefined },
    },
    // A result has no choices to change.
    replan: () => Promise.resolve(plan),
    // The user accepts each risk again.
    planAgain: () => planWith({ ...plan.choices, accept: [] }),
    planOther: (only) => planWith({ only }),
    planRevert: (revert) =>
      inBackground(() => showRevertPlan(services, entry, plan, revert, decryption)),
    takeWayOut: (chosen) =>
      void vscode.commands.executeCommand(commands.resolveRestore, { entry, way: chosen }),
  });
  followRestore(services, page, { entry, address: { cluster, id, decryption } });
  return true;
}

/** Returns false if there is nothing to say that the log does not. */
function reportWithoutPlan(
  { store, ui }: Services,
  entry: ClusterEntry,
  id: string,
  opened: OpenedRecord | undefined,
): boolean {
  const record = opened?.record;
  if (record !== undefined && (isUnfinished(record) || record.state === 'inCluster')) {
    void vscode.commands.executeCommand(commands.resolveRestore, { entry });
    return true;
  }
  const activity = store.activitiesOf(entry).find((one) => one.id === id);
  const isUnchanged = record === undefined || record.state === 'saving';
  if (activity?.state !== 'interrupted' || !isUnchanged) return false;
  const message = {
    text: `The restore of ${entryTitle(entry)} was interrupted before it changed anything.`,
    more: 'A restore is recorded in the backup folder before its first change, and no change is recorded.',
    next: 'If its log says that it is not recorded, or if version 1.0 has run it, check the cluster.',
  };
  notify(ui.warn, message, ['Show Log', commands.showActivityLog, { kind: 'activity', activity }]);
  return true;
}
