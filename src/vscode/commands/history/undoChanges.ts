import * as vscode from 'vscode';
import { withEarlierSecrets } from '../../../runtime/earlierSecrets';
import { backupSourceOf } from '../../../runtime/clusterEntry';
import { newerFirst } from '../../../core/backups/backup';
import { selectExactly } from '../../../core/operations/undo/selection';
import type { UndoChoices } from '../../../core/operations/undo/undoPlan';
import type { DecryptionSecrets } from '../../../core/ports';
import { applicableEntries } from '../../../core/sheet';
import { undoableChanges } from '../../editors/comparisonTabs';
import type { BackupChanges } from '../../editors/comparisonTabs';
import { UndoPanel } from '../../panels/undoPanel';
import type { UndoRequest } from '../../panels/undoPanel';
import { configuredDecryption, withDecryption } from '../../secrets/decryption';
import type { Services } from '../../services';
import { isSafetyBackupEnabled } from '../../settings';
import { backupName, hasFile } from '../../tree/backupItem';
import { backupPicks, chooseCluster } from '../choose';
import { runOperation } from '../runOperation';
import { chooseBackupByTime } from './chooseTime';

/**
 * *Undo Changes…*: shows the plan for undoing what changed between two backups, or since one.
 *
 * @param argument a URI, if the command was run from the title bar of a comparison
 */
export async function undoChanges(
  services: Services,
  argument?: unknown,
): Promise<UndoPanel | undefined> {
  const shown = argument instanceof vscode.Uri ? undoableChanges(services) : undefined;
  const changes = shown ?? (await askForBackups(services));
  if (changes === undefined) return undefined;
  return showUndoPlan(services, { ...changes, paths: applicableEntries([changes.path]) });
}

async function askForBackups(services: Services): Promise<BackupChanges | undefined> {
  const entry = await chooseCluster(
    services,
    undefined,
    'Select a cluster to undo changes in',
    ({ definition }) => definition.capabilities.undo !== undefined,
  );
  if (entry === undefined) return undefined;
  const from = await chooseBackupByTime(services, entry, 'Undo Changes Since');
  if (from === undefined) return undefined;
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
  return picked && { entry, from: from.id, to: picked.backup?.id, choices: {} };
}

/** Returns undefined if a backup is encrypted and the user cancels. */
export async function showUndoPlan(
  services: Services,
  { entry, from, to, choices, paths = [], reverts }: UndoRequest,
  known?: DecryptionSecrets,
): Promise<UndoPanel | undefined> {
  const { store, secrets } = services;
  const nameOf = (id: string) => backupName(store.entryOfBackup(id).backup);
  const backupNames = to === undefined ? [nameOf(from)] : [nameOf(from), nameOf(to)];
  const cluster = await store.resolve(entry, secrets.storedOrPrompt);
  const configured = await configuredDecryption(services, entry);
  let decryption = known === undefined ? configured : withEarlierSecrets(configured, known);
  const subject = `the backups of ${entry.config.name}`;
  return withDecryption(services, subject, decryption, async (entered) => {
    decryption = withEarlierSecrets(entered, decryption);
    const side = (id: string) => ({ source: backupSourceOf(entry, id), decryption });
    const target = { cluster, from: side(from), to: to === undefined ? undefined : side(to) };
    const params = { ...target, safetyBackup: isSafetyBackupEnabled() };
    const title = `Plan the undo in ${entry.config.name}`;
    const planWith = (chosen: UndoChoices) =>
      runOperation(services, title, 'planUndo', { ...params, choices: chosen });
    let plan = await planWith(choices);
    // A key can have the path of a folder, which also chooses the keys below it.
    if (paths.some((path) => path.endsWith('/'))) {
      const all = plan.changes.map((change) => change.path);
      plan = await planWith(selectExactly(paths, all));
    }
    return new UndoPanel(services, {
      entry,
      target,
      plan,
      backupNames,
      reverts,
      planOther: (other) => showUndoPlan(services, other, decryption),
    });
  });
}
