import * as vscode from 'vscode';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { lostFilesOf } from '../../core/backups/lostBackups';
import type { ClusterEntry } from '../store/clusterStore';
import { counted, truncatedListText } from '../../text/figures';
import { backupsInFolder } from '../../app/clusterEntry';
import { editConfig } from '../../core/config/edit';
import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import { settings } from '../../ids';
import { timeText } from '../../text/localTime';
import { changeConfigText } from '../configText';
import type { Services } from '../services';
import { enableSchedules } from '../settings';
import type { ProblemNode } from '../tree/nodes';
import { chooseCluster } from './choose';
import type { ClusterArgument } from './choose';

/** Opens the configuration file of the selected cluster or problem, or one that the user picks. */
export async function openConfig(
  services: Services,
  argument?: ClusterArgument | ProblemNode,
): Promise<void> {
  if (argument !== undefined && 'problem' in argument) {
    const { file, line } = argument.problem;
    return showConfigFile(file, line);
  }
  if (argument?.entry !== undefined) return showConfigFile(argument.entry.config.file);
  const files = services.store.configFiles();
  const items = files.map((file) => ({ label: file, file }));
  const picked =
    items.length === 1
      ? items[0]
      : await services.ui.pick(items, { placeHolder: 'Select a configuration file to open' });
  if (picked === undefined) return;
  await stat(picked.file).catch(async () => {
    await mkdir(dirname(picked.file), { recursive: true });
    await writeFile(picked.file, editConfig('', ['clusters'], {}), { flag: 'wx' });
  });
  await showConfigFile(picked.file);
}

/** *Remove Cluster…*: removes the entry from the configuration. Backups and secrets are kept. */
export async function removeCluster(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to remove');
  if (entry === undefined) return;
  const { name, file, backupFolder } = entry.config;
  const { length } = backupsInFolder(entry);
  const keptNote =
    length === 0
      ? 'Its stored secrets are kept.'
      : `${length === 1 ? 'Its backup is kept' : `Its ${length} backups are kept`} in ${backupFolder}. Its stored secrets are kept too. Add the cluster again under this name to use them.`;
  const isConfirmed = await services.ui.confirm({
    message: `Remove cluster "${name}" from the configuration?`,
    detail: `Its entry in ${file} will be removed. ${keptNote} The cluster itself is not changed.`,
    accept: 'Remove Cluster',
  });
  if (!isConfirmed) return;
  let [before, after] = ['', ''];
  await changeConfigText(file, (text) => {
    [before, after] = [text, editConfig(text, ['clusters', name], undefined)];
    return after;
  });
  await services.store.reload();
  void services.ui.info(`Removed ${name} from the configuration.`, 'Undo').then(async (answer) => {
    if (answer === undefined) return;
    // Undo only if the file has not changed since, so that later edits are not lost.
    await changeConfigText(file, (text) => (text === after ? before : text));
    await services.store.reload();
  });
}

/** *Run Schedules in This Editor*: schedules run for as long as the editor is open. */
export async function startSchedules({ ui }: Services): Promise<void> {
  await enableSchedules();
  void ui
    .info(
      'Schedules run while this editor is open. To run them all the time, start an agent: cluster-backup agent',
      'Open Setting',
    )
    .then((answer) => {
      if (answer === undefined) return;
      void vscode.commands.executeCommand('workbench.action.openSettings', settings.runSchedules);
    });
}

/** *Acknowledge Vanished Backups…*: accepts their loss, so that the verdict no longer reports it. */
export async function acknowledgeLoss(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const hasLoss = (one: ClusterEntry) => lostFilesOf(one).length > 0;
  const entry = await chooseCluster(services, argument, 'Select a cluster', hasLoss);
  if (entry === undefined) return;
  const { name, backupFolder } = entry.config;
  const lost = lostFilesOf(entry);
  if (lost.length === 0) {
    void services.ui.info(`No backup of ${name} has vanished.`);
    return;
  }
  const times = lost.map(({ created }) => timeText(created));
  const isConfirmed = await services.ui.confirm({
    message: `Accept the loss of ${counted(lost.length, 'backup')} of cluster "${name}"?`,
    detail: `Vanished from ${backupFolder}: ${truncatedListText(times)}. If you can put the files back, select Cancel. Otherwise the loss is no longer reported. No backup file or copy is deleted.`,
    accept: 'Acknowledge',
  });
  if (!isConfirmed) return;
  const ids = lost.map(({ id }) => id);
  await services.store.refreshAfter(
    services.client.call('acknowledgeVanished', { backupFolder, cluster: name, ids }),
  );
}

/** Reloads the configuration, the backup folders and the health of each cluster. Also retries after an error. */
export async function refreshClusters(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  if (argument?.entry !== undefined) {
    await services.store.refreshBackups();
    await services.store.refreshHealth(argument.entry);
  } else {
    await services.store.reload();
  }
  const entries = argument?.entry === undefined ? services.store.entries : [argument.entry];
  for (const entry of entries) if (entry.dependsOnPlatform) void services.hosted.refresh(entry);
}

/** Asks for every stored secret of a cluster, including those that are already set, so that they can be changed. */
export async function enterSecrets(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to enter its secrets');
  if (entry === undefined) return;
  const needs = [
    ...secretNeeds(entry.config, entry.definition),
    ...webhookNeeds(entry.config),
  ].filter((n) => 'secret' in n.reference);
  if (needs.length === 0) {
    void services.ui.info(
      `Cluster "${entry.config.name}" does not use stored secrets. To use one, write {"secret": "name"} in the cluster's configuration.`,
    );
    return;
  }
  for (const need of needs) {
    if ((await services.secrets.ask(need)) === undefined) return;
  }
  await (await import('./encryption/previousPassphrases')).askPreviousPassphrases(services, entry);
  await services.store.refreshHealth(entry);
}

async function showConfigFile(file: string, line?: number): Promise<void> {
  const options =
    line === undefined ? {} : { selection: new vscode.Range(line - 1, 0, line - 1, 0) };
  await vscode.window.showTextDocument(vscode.Uri.file(file), options);
}
