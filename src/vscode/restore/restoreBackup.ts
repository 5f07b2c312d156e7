import { isStored } from '../../core/backups/backup';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import type { ContentsItem, RestoreChoices } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { dismiss } from '../ui/dismissal';
import { askFilePath } from '../ui/machineUi';
import { type PlanOptions, restoreFrom } from './restoreFrom';
import type { ChosenSource } from './chosenSource';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { downloadedBackup } from '../backup/downloadBackup';
import { backupOfRow, pickBackup } from '../commands/chooseAnyBackup';
import { chooseCluster, chooseItem, type ClusterArgument, type KindsOf } from '../commands/choose';
import { selectorOf } from '../backup/createBackup';

interface RestoreArgument extends ClusterArgument {
  /** Secrets that the user has already entered, so that they are not asked for again. */
  decryption?: DecryptionSecrets;
  /** The initial choices of the plan, if the button of a problem has started the restore. */
  choices?: RestoreChoices;
}

const CHOOSE_FILE = {
  icon: 'folder-opened',
  label: 'Choose File…',
  detail: 'Any snapshot file, including one outside the backup folder',
};

/** *Restore…*: asks for the cluster and the backup, unless `argument` names them. `restoreFrom` then plans and restores. */
export async function restoreBackup(
  services: Services,
  argument: RestoreArgument | undefined,
  options: PlanOptions,
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to restore', canRestore);
  const source = await chooseSource(services, entry, argument);
  const choices = options.choices ?? argument?.choices;
  await restoreFrom(services, entry, source, { ...options, ...defined({ choices }) });
}

/** *Restore This Object…*: a restore whose plan has only one object of the cluster, such as a project. */
export async function restoreSingleObject(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const objectKinds: KindsOf = ({ contents }) => contents?.scopes ?? [];
  const { entry, item } = await chooseItem(
    services,
    argument,
    objectKinds,
    'Select an object to restore',
  );
  const choices = { only: [selectorOf(item)] };
  await restoreBackup(services, { entry }, { dryRun: false, choices });
}

function canRestore({ definition }: ClusterEntry): boolean {
  return (
    restoresFromBackupFolder(definition) || definition.capabilities.hosted?.restore !== undefined
  );
}

/** Returns what to restore from: a backup in the backup folder, a backup on the platform, or any file. */
async function chooseSource(
  services: Services,
  entry: ClusterEntry,
  argument: RestoreArgument | undefined,
): Promise<ChosenSource> {
  const question = {
    placeHolder: 'Select a backup to restore',
    action: 'restorable',
    whenNone: 'No backup can be restored now.',
    other: restoresFromBackupFolder(entry.definition) ? CHOOSE_FILE : undefined,
  } as const;
  const picked =
    backupOfRow(services, argument) ??
    (await pickBackup(services, entry, argument?.group, question));
  const knownSecrets = async () => argument?.decryption ?? configuredDecryption(services, entry);
  if (picked === CHOOSE_FILE) {
    const path = await askFilePath(services.ui, entry, 'Restore from file');
    return { ref: { kind: 'file', path }, name: path, configured: await knownSecrets() };
  }

  // An item without a backup is only a note in the list, so selecting it closes the list as Escape does.
  const backup = picked.backup ?? dismiss();
  const canPlatformRestore = entry.definition.capabilities.hosted?.restore !== undefined;
  if (!isStored(backup) && canPlatformRestore) {
    const { id, group, name } = backup.onPlatform;
    return { ref: { kind: 'hosted', id, group }, name, configured: {} };
  }

  // A backup that its platform can't restore is downloaded, and then restored like any other in the backup folder.
  const file = isStored(backup)
    ? backup.files[0]
    : await downloadedBackup(services, entry, backup.onPlatform);
  const ref = backupSourceOf(entry, file.manifest.id);
  return { ref, name: file.path, configured: await knownSecrets() };
}
