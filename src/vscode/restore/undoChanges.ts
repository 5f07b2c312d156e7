import * as vscode from 'vscode';
import { withEarlierSecrets } from '../../runtime/secrets/earlierSecrets';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import { newerFirst } from '../../core/backups/backup';
import type { Revert } from '../../core/operations/restore/revert';
import { choicesByPath, selectExactly } from '../../core/operations/undo/selection';
import type { UndoChoices, UndoPlan } from '../../core/model/plan';
import type { DecryptionSecrets } from '../../core/ports';
import { applicableEntries } from '../../core/model/sheet';
import { commands } from '../../ids';
import type { UndoTarget } from '../../runtime/calls/undoOperations';
import type { ShownPlan } from '../../runtime/messages/planMessages';
import { staysLine } from '../../sheets/restoreOutcome';
import { hasNothingToDo } from '../../sheets/unfinished';
import { type BackupChanges, undoableChanges } from '../documents/comparisonTabs';
import type { PlanSession } from './planSession';
import { closeUnusedPlan, showRestorePlan } from './restorePlanPanel';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { isSafetyBackupEnabled } from '../settings';
import { listedSourceName } from './sourceName';
import { backupName, hasFile } from '../tree/backupItem';
import { backupPicks, chooseCluster } from '../commands/choose';
import { compareBackupObjectWithLive } from '../documents/compareObject';
import { openPlanObject } from './planObjects';
import { runUndo, undoReplanner } from './runUndo';
import { filterOf } from '../commands/filters';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import type { ClusterEntry } from '../store/clusterStore';
import { runCommand } from '../commands/runCommand';
import { runOperation } from '../commands/runOperation';
import { chooseBackupByTime } from './chooseTime';

const canUndo = filterOf<ClusterEntry>(PALETTE_CAPABILITIES.undo, {
  text: 'To revert changes in your clusters, restore a backup.',
  next: { button: 'Restore…', command: commands.restoreBackup },
});

interface UndoRequest extends Omit<BackupChanges, 'path'>, Pick<ShownPlan, 'reverts' | 'way'> {
  /** Set if exactly these objects are meant, and none below them. */
  paths?: readonly string[];
  /** The page to use, after a reload. */
  key?: string;
  /** Called when the undo is over, or its page is closed before that. */
  onEnd?: (isComplete: boolean) => void;
}

type UndoRevert = Extract<Revert, { by: 'undo' }>;

/** Returns the undo that reverts another one. */
export function undoOfRevert({ safetyBackup, to, paths, except }: UndoRevert) {
  return { from: safetyBackup, to, choices: { only: paths, except } };
}

/** Returns the undo of exactly the objects that a restore has written. */
export function undoOfRestore({ safetyBackup, paths, stays }: UndoRevert) {
  const choices = { only: paths, isExact: true };
  return { from: safetyBackup, to: undefined, choices, reverts: { stays: staysLine(stays) } };
}

/** Goes back from an unfinished restore. Returns true if all is undone, or there was nothing to undo. */
export function undoAsWayBack(
  services: Services,
  entry: ClusterEntry,
  revert: UndoRevert,
  known: DecryptionSecrets,
): Promise<boolean> {
  return new Promise((onEnd, reject) => {
    const request = { entry, ...undoOfRestore(revert), way: 'back' as const, onEnd };
    showUndoPlan(services, request, known).then((page) => {
      if (!hasNothingToDo(page.shown.plan)) return;
      onEnd(true);
      closeUnusedPlan(page);
    }, reject);
  });
}

/**
 * *Undo Changes…*: shows the plan for undoing what changed between two backups, or since one.
 *
 * @param argument a URI, if the command was run from the title bar of a comparison
 */
export async function undoChanges(
  services: Services,
  argument?: unknown,
): Promise<PlanSession<UndoPlan>> {
  const shown = argument instanceof vscode.Uri ? undoableChanges(services) : undefined;
  const changes = shown ?? (await askForBackups(services));
  return showUndoPlan(services, { ...changes, paths: applicableEntries([changes.path]) });
}

async function askForBackups(services: Services): Promise<BackupChanges> {
  const entry = await chooseCluster(
    services,
    undefined,
    'Select a cluster to undo changes in',
    canUndo,
  );
  const from = await chooseBackupByTime(services, entry, 'Undo Changes Since');
  const now = {
    icon: 'pulse',
    label: `${entry.config.name} now`,
    detail: 'The cluster as it is now: all changes since the backup',
    backup: undefined,
  };
  const later = backupPicks(entry, (backup) => hasFile(backup) && newerFirst(backup, from) < 0);
  const picked = await services.ui.pick([now, ...later], {
    placeHolder: 'Select a state from after the changes',
    matchOnDescription: true,
  });
  return { entry, from: from.id, to: picked.backup?.id, choices: {} };
}

export async function showUndoPlan(
  services: Services,
  request: UndoRequest,
  known?: DecryptionSecrets,
): Promise<PlanSession<UndoPlan>> {
  const { store } = services;
  const { entry, from, to, choices, paths = [] } = request;
  const cluster = await store.resolve(entry, 'storedOrPrompt');
  const configured = await configuredDecryption(services, entry);
  let decryption = known === undefined ? configured : withEarlierSecrets(configured, known);
  const subject = `the backups of ${entry.config.name}`;
  return withDecryption(services, entry, subject, decryption, async (entered) => {
    decryption = withEarlierSecrets(entered, decryption);
    const side = (id: string) => ({ source: backupSourceOf(entry, id), decryption });
    const target = { cluster, from: side(from), to: to === undefined ? undefined : side(to) };
    const params = { ...target, safetyBackup: isSafetyBackupEnabled() };
    const title = `Plan the undo in ${entry.config.name}`;
    const planWith = (chosen: UndoChoices) =>
      runOperation(services, entry, title, 'planUndo', { ...params, choices: chosen });
    let plan = await planWith(choices);
    // A key can have the path of a folder, which also chooses the keys below it.
    if (paths.some((path) => path.endsWith('/'))) {
      const all = plan.changes.map((change) => change.path);
      plan = await planWith(selectExactly(paths, all));
    }
    return openUndoPage(services, request, target, plan);
  });
}

function openUndoPage(
  services: Services,
  { entry, from, to, reverts, way, key: pageKey, onEnd }: UndoRequest,
  target: UndoTarget,
  plan: UndoPlan,
): PlanSession<UndoPlan> {
  const { store } = services;
  const { decryption = {} } = target.from;
  const { backup } = store.entryOfBackup(entry, plan.from.backupId ?? from);
  const base =
    to === undefined ? undefined : store.entryOfBackup(entry, plan.to.backupId ?? to).backup;
  const sides = {
    entry,
    source: backupSourceOf(entry, backup.id),
    file: backup.files[0].path,
    name: backupName(backup),
    decryption,
  };
  const inBackground = (run: () => Promise<unknown>) =>
    void runCommand(services, commands.undoChanges, run);
  const planOther = (other: Omit<UndoRequest, 'entry'>) => {
    // The configuration may have changed while the page was open.
    const current = store.entries.find(({ key }) => key === entry.key) ?? entry;
    return showUndoPlan(services, { ...other, entry: current }, decryption);
  };
  const planRevert = (revert: Revert) => {
    if (revert.by === 'undo') inBackground(() => planOther(undoOfRevert(revert)));
  };
  const planAgain = async () => {
    // The conflicts may have other values by now, so the user decides about them again.
    const choices = choicesByPath(page.shown.plan, { ...page.shown.choices, conflicts: {} });
    await planOther({ from, to, choices, reverts, way });
    closeUnusedPlan(page);
  };
  const abort = new AbortController();
  const page: PlanSession<UndoPlan> = showRestorePlan(services, plan, {
    server: entry.server,
    cluster: entry.key,
    origin: { from, to, isEncrypted: backup.files[0].manifest.encryption.kind !== 'none' },
    key: pageKey,
    dryRun: false,
    reverts,
    way,
    backupName: reverts ? listedSourceName(backup) : sides.name,
    baseName: base && backupName(base),
    safetyBackup: isSafetyBackupEnabled(),
    replan: undoReplanner(services, entry, target),
    planAgain: () => inBackground(planAgain),
    planRevert,
    cancel: () => abort.abort(),
    openObject: (view, path) => inBackground(() => openPlanObject(services, sides, view, path)),
    compareBase: (path) => {
      if (base === undefined) return;
      inBackground(() =>
        compareBackupObjectWithLive(services, { entry, backup: base }, decryption, path),
      );
    },
  });
  inBackground(async () => {
    const isComplete = await runUndo(services, { entry, target, page, planRevert, abort });
    onEnd?.(isComplete);
  });
  return page;
}
