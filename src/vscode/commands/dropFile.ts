import { basename } from 'node:path';
import * as vscode from 'vscode';
import { isLoose } from '../../app/vaultOptions';
import { commands } from '../../ids';
import { formatOfFile } from '../../systems/formats';
import { bytesText } from '../../text/figures';
import { editorErrors } from '../editorErrors';
import { backupAt } from '../ownerOf';
import { runOperation } from '../runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { restoresFromVault } from '../../sheets/vault';
import { chooseCluster } from './choose';
import { restoreFile } from './restoreBackup';

const OPEN = 'Open';

/** Handles a file that was dropped on a cluster: restores from it, or imports it into the cluster's vault. */
export async function dropFile(
  services: Services,
  entry: ClusterEntry,
  path: string,
): Promise<void> {
  await mustFit(path, entry);
  const { config, definition } = entry;
  const isThere = backupAt(services.store, path)?.entry.key === entry.key;
  const items = [
    ...(restoresFromVault(definition)
      ? [
          {
            id: 'restore',
            icon: 'history',
            label: 'Restore from This File…',
            detail: 'Shows a plan before anything is changed',
          },
        ]
      : []),
    ...(isThere
      ? []
      : [
          {
            id: 'take',
            icon: 'archive',
            label: 'Import into Vault',
            detail: `Copies the file to ${config.vault} and verifies it`,
          },
        ]),
  ];
  const picked = await services.ui.pick(items, {
    placeHolder: `What do you want to do with ${basename(path)}?`,
  });
  if (picked?.id === 'restore') await restoreFile(services, path, undefined, entry);
  else if (picked?.id === 'take') await take(services, entry, path);
}

/** Imports a backup file into the vault of a cluster that the user picks. */
export async function takeFile(services: Services, path: string): Promise<void> {
  const format = formatOfFile(path);
  const fits = ({ definition }: ClusterEntry) =>
    format === undefined
      ? definition.capabilities.looseEndings !== undefined
      : format === definition.format?.id;
  const entry = await chooseCluster(
    services,
    undefined,
    'Select a cluster to import the backup into its vault',
    fits,
  );
  if (entry === undefined) return;
  await mustFit(path, entry);
  await take(services, entry, path);
}

/** @throws `editor.notItsBackup` */
async function mustFit(path: string, { config, definition }: ClusterEntry): Promise<void> {
  const format = formatOfFile(path);
  const fits =
    format === undefined ? await isLoose(path, definition) : format === definition.format?.id;
  if (fits) return;
  throw editorErrors.notItsBackup({
    message: `${basename(path)} is not a backup that "${config.name}" (${definition.title}) can use.`,
  });
}

/** Copies the file into the vault and verifies it. Cancelling leaves nothing behind. */
async function take(services: Services, entry: ClusterEntry, path: string): Promise<void> {
  const { name, system, vault } = entry.config;
  const file = basename(path);
  const cluster = { name, system };
  const title = `Import ${file} into the vault of ${name}`;
  const params = { vault, cluster, path };
  const backup = await runOperation(services, title, 'takeFile', params);
  const { verification, bytes } = backup.manifest;
  const lies = `${file} is now in the vault of ${name}`;
  const told =
    verification?.result === 'damaged'
      ? services.ui.warn(`${lies}, but it is damaged. ${verification.message ?? ''}`.trim(), OPEN)
      : verification === undefined
        ? services.ui.info(
            `${lies}. It is encrypted, so it is not verified yet. Open it to verify it.`,
            OPEN,
          )
        : services.ui.info(`${lies}: ${bytesText(bytes)}, verified.`, OPEN);
  void told.then(async (answer) => {
    if (answer === OPEN) {
      await vscode.commands.executeCommand(commands.openBackup, { entry, backup });
    }
  });
}
