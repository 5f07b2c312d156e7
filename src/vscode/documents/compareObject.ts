import * as vscode from 'vscode';
import type { BackupScope } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import { openReadOnlyText } from './definitionContent';
import type { Services } from '../services';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import type { ClusterEntry, ListedBackup } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';
import { readChange } from './objectDocuments';
import { type BrowsableContents, openLiveContents, openSource } from './openContents';

/** Compares an object in a backup with the object in the cluster. Either may be missing. */
export async function compareBackupObjectWithLive(
  services: Services,
  { entry, backup }: ListedBackup,
  decryption: DecryptionSecrets,
  path: string,
): Promise<void> {
  const source = backupSourceOf(entry, backup.id);
  const details = {
    server: entry.server,
    file: backup.files[0].path,
    name: backupName(backup),
    decryption,
  };
  const contents = await openSource(services, source, details);
  try {
    await compareObjectWithLive(services, entry, contents, path);
  } finally {
    contents.close();
  }
}

/** Opens the diff of one object between a backup or a file and the cluster. Either side may be missing. */
export async function compareObjectWithLive(
  services: Services,
  entry: ClusterEntry,
  contents: BrowsableContents,
  path: string,
  scope?: BackupScope,
): Promise<void> {
  const now = await openLiveContents(services, entry, scope);
  try {
    const [before, after] = await readChange(services, contents, now, path);
    const open = (object: typeof before, { name }: BrowsableContents) =>
      object === undefined
        ? openReadOnlyText(`${path} (not in ${name})`, { of: 'nothing' }, '')
        : openReadOnlyText(object.title, object.query, object.text);
    const left = await open(before, contents);
    const right = await open(after, now);
    const title = `${path}: ${contents.name} ↔ ${now.name}`;
    await vscode.commands.executeCommand('vscode.diff', left, right, title);
  } finally {
    now.close();
  }
}
