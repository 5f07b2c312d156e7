import * as vscode from 'vscode';
import { backupSourceOf } from '../../../app/clusterEntry';
import type { StoredBackup } from '../../../core/backups/backup';
import { selectExactly } from '../../../core/operations/undo/selection';
import type { UndoChoices } from '../../../core/operations/undo/undoPlan';
import type { DecryptionSecrets } from '../../../core/ports';
import { editorErrors } from '../../editorErrors';
import { undoableChanges } from '../../editors/comparisonTabs';
import type { BackupChanges } from '../../editors/comparisonTabs';
import { UndoPanel } from '../../panels/undoPanel';
import { configuredDecryption, withDecryption, withEarlierSecrets } from '../../secrets/decryption';
import type { Services } from '../../services';
import { isSafetyBackupEnabled } from '../../settings';
import { backupName, hasFile } from '../../tree/backupItem';
import { chooseBackup, chooseCluster } from '../choose';
import { runOperation } from '../runOperation';

/**
 * *Undo Changes…*: shows the plan for undoing what changed between two backups.
 *
 * @param argument a URI, if the command was run from the title bar of a comparison
 */
export async function undoChanges(
  services: Services,
  argument?: unknown,
): Promise<UndoPanel | undefined> {
  const shown = argument instanceof vscode.Uri ? undoableChanges(services) : undefined;
  const changes = shown ?? (await askForBackups(services));
  return changes && showPlan(services, changes);
}

async function askForBackups(services: Services): Promise<BackupChanges | undefined> {
  const entry = await chooseCluster(
    services,
    undefined,
    'Select a cluster to undo changes in',
    ({ definition }) => definition.capabilities.undo !== undefined,
  );
  if (entry === undefined) return undefined;
  // Newest first.
  const backups = entry.backups.filter(hasFile);
  if (backups.length < 2) {
    throw editorErrors.noItems({
      message: `An undo needs a backup from before the changes and one from after them, but "${entry.config.name}" has ${backups.length === 0 ? 'no backups' : 'only one backup'}.`,
      next: 'If the changes were made after the last backup, back up the cluster now. Then run this command again.',
    });
  }
  const pick = async (when: string, offered: StoredBackup[]) => {
    const among = { entry: { ...entry, backups: offered } };
    return (await chooseBackup(services, among, `Select a backup from ${when} the changes`))
      ?.backup;
  };
  const from = await pick('before', backups.slice(1));
  const to = from && (await pick('after', backups.slice(0, backups.indexOf(from))));
  return to && { entry, from: from.id, to: to.id, choices: {} };
}

/** Returns undefined if a backup is encrypted and the user cancels. */
async function showPlan(
  services: Services,
  { entry, from, to, choices, path }: BackupChanges,
  known?: DecryptionSecrets,
): Promise<UndoPanel | undefined> {
  const { store, secrets } = services;
  const [earlier, later] = [store.entryOfBackup(from).backup, store.entryOfBackup(to).backup];
  const cluster = await store.resolve(entry, secrets.storedOrPrompt);
  let decryption = known ?? (await configuredDecryption(services, entry));
  const subject = `the backups of ${entry.config.name}`;
  return withDecryption(services, subject, decryption, async (entered) => {
    decryption = withEarlierSecrets(entered, decryption);
    const side = (id: string) => ({ source: backupSourceOf(entry, id), decryption });
    const target = { cluster, from: side(from), to: side(to) };
    const params = { ...target, safetyBackup: isSafetyBackupEnabled() };
    const title = `Plan the undo in ${entry.config.name}`;
    const planWith = (chosen: UndoChoices) =>
      runOperation(services, title, 'planUndo', { ...params, choices: chosen });
    let plan = await planWith(choices);
    // A key can have the path of a folder, which also chooses the keys below it.
    if (path?.endsWith('/') === true) {
      const all = plan.changes.map((change) => change.path);
      plan = await planWith(selectExactly([path], all));
    }
    return new UndoPanel(services, {
      entry,
      target,
      plan,
      backupNames: [backupName(earlier), backupName(later)],
      planOther: (other) => showPlan(services, other, decryption),
    });
  });
}
