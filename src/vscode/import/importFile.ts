import { basename } from 'node:path';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { isBackupWithGenericEnding } from '../../runtime/storage/recognizeBackup';
import { commands } from '../../ids';
import {
  detectOtherFile,
  detectOtherSnapshot,
  formatOfFile,
  possibleFormats,
} from '../../systems/formats';
import { bytesText } from '../../text/figures';
import { filterOf } from '../commands/filters';
import { editorErrors } from '../editorErrors';
import { assertSameMachine } from '../machines/machines';
import { findBackupByPath } from '../store/findByPath';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { chooseCluster } from '../commands/choose';
import { restoreFile } from '../restore/restoreFile';
import { notify } from '../ui/messages/notify';
import { configuredDecryption } from '../secrets/decryption';

/** Handles a file that was dropped on a cluster: restores from it, or imports it into the cluster's backup folder. */
export async function handleDroppedFile(
  services: Services,
  entry: ClusterEntry,
  path: string,
): Promise<void> {
  assertSameMachine(THIS_MACHINE, entry, 'The file and the cluster');
  await assertMatchesCluster(path, entry);
  const { config, definition } = entry;
  const isInBackupFolder = findBackupByPath(services.store, entry, path)?.entry.key === entry.key;
  const items = [
    ...(restoresFromBackupFolder(definition)
      ? [
          {
            id: 'restore',
            icon: 'history',
            label: 'Restore from This File…',
            detail: 'Shows a plan before anything is changed',
          },
        ]
      : []),
    ...(isInBackupFolder
      ? []
      : [
          {
            id: 'take',
            icon: 'archive',
            label: 'Import into Backup Folder',
            detail: `Copies the file to ${config.backupFolder} and verifies it`,
          },
        ]),
  ];
  const picked = await services.ui.pick(items, {
    placeHolder: `What do you want to do with ${basename(path)}?`,
  });
  if (picked.id === 'restore') await restoreFile(services, entry, path, undefined, { into: entry });
  else if (picked.id === 'take') await importIntoBackupFolder(services, entry, path);
}

/** Imports a backup file into the backup folder of a cluster that the user picks. */
export async function importFile(services: Services, path: string): Promise<void> {
  const formats = await requireFormats(path);
  const matches = ({ definition }: ClusterEntry) =>
    formats.length === 0
      ? definition.capabilities.looseEndings !== undefined
      : formats.some((id) => id === definition.format?.id);
  const entry = await chooseCluster(
    services,
    undefined,
    'Select a cluster to import the backup into its backup folder',
    filterOf((one: ClusterEntry) => one.server === undefined && matches(one), {
      text: 'No cluster of this machine can use this file.',
    }),
  );
  await assertMatchesCluster(path, entry);
  await importIntoBackupFolder(services, entry, path);
}

/** As `possibleFormats`. @throws `snapshot.otherProduct`, which says what the file is, as a verification does */
async function requireFormats(path: string): Promise<string[]> {
  const formats = await possibleFormats(path);
  const other = formats.length === 0 ? await detectOtherFile(path) : undefined;
  if (other !== undefined) throw other;
  return formats;
}

/** @throws `editor.notItsBackup` */
async function assertMatchesCluster(
  path: string,
  { config, definition }: ClusterEntry,
): Promise<void> {
  const other = await detectOtherSnapshot(path, definition.format?.id).catch(() => undefined);
  const formats = await requireFormats(path);
  const matches =
    formats.length === 0
      ? await isBackupWithGenericEnding(path, definition)
      : formats.some((id) => id === definition.format?.id);
  // Whoever restores by hand goes by the ending.
  const named = formatOfFile(path, definition.format?.id);
  const isMisnamed = matches && named !== undefined && named !== definition.format?.id;
  if (matches && !isMisnamed && other === undefined) return;
  throw editorErrors.notItsBackup({
    message: `${basename(path)} is not a backup that "${config.name}" (${definition.title}) can use.${other ? ` ${other.message}` : ''}`,
    ...(isMisnamed && { next: 'Its ending is that of another cluster type. Rename the file.' }),
  });
}

/** Copies the file into the backup folder and verifies it. Cancelling leaves nothing behind. */
async function importIntoBackupFolder(
  services: Services,
  entry: ClusterEntry,
  path: string,
): Promise<void> {
  const { name, system, backupFolder } = entry.config;
  const file = basename(path);
  const cluster = { name, system };
  const title = `Import ${file} into the backup folder of ${name}`;
  const mayBeIncremental = entry.definition.capabilities.incremental === true;
  const secrets = mayBeIncremental && { decryption: await configuredDecryption(services, entry) };
  const params = { backupFolder, cluster, path, ...secrets };
  const backup = await runOperation(services, entry, title, 'importFile', params);
  const { verification, bytes } = backup.manifest;
  const imported = `Imported ${file} into ${name}`;
  const open = ['Open', commands.openBackup, { entry, backup: backup.manifest }] as const;
  const { info, warn } = services.ui;
  if (verification === undefined) {
    notify(info, `${imported}, but it is encrypted and not verified until you open it.`, open);
  } else if (verification.result === 'damaged') {
    const { message: more, code } = verification;
    notify(warn, { text: `${imported}, but it is damaged.`, more, code }, open);
  } else notify(info, `${imported} (${bytesText(bytes)}, verified).`, open);
}
