import * as vscode from 'vscode';
import { lostFilesOf } from '../../core/backups/lostBackups';
import type { ClusterEntry } from '../store/clusterStore';
import { counted, truncatedListText } from '../../text/figures';
import { backupsInFolder } from '../../runtime/cluster/clusterEntry';
import { editConfig } from '../../core/config/edit';
import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import { commands } from '../../ids';
import { timeText } from '../../text/localTime';
import {
  changeConfigText,
  readConfigText,
  type ConfigFile,
  configFileOf,
  configUri,
} from '../configText';
import type { Services } from '../services';
import type { ProblemNode } from '../tree/nodes';
import { chooseCluster, chooseMachine, type ClusterArgument } from '../commands/choose';
import { OPEN_CONFIG, filterOf } from '../commands/filters';
import { runCommand } from '../commands/runCommand';
import { notify } from '../ui/messages/notify';

/** Opens the configuration file of the selected cluster or problem, or one that the user picks. */
export async function openConfig(
  services: Services,
  argument?: ClusterArgument | ProblemNode,
): Promise<void> {
  if (argument !== undefined && 'problem' in argument)
    return showConfigFile(argument.problem, argument.problem.line);
  if (argument?.entry !== undefined) return showConfigFile(configFileOf(argument.entry));
  const machine = await chooseMachine(services, argument, 'Select a machine');
  const files = await machine.configFiles();
  const items = files.map((file) => ({ label: file, file, server: machine.server }));
  const picked = await services.ui.pick(items, {
    placeHolder: 'Select a configuration file to open',
  });
  if ((await readConfigText(services, picked)) === '')
    await changeConfigText(services, picked, (text) => text || editConfig('', ['clusters'], {}));
  await showConfigFile(picked);
}

/** *Remove Cluster from List (Keep Backups)…*: removes the entry from the configuration. Backups, settings and secrets are kept. */
export async function removeCluster(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to remove');
  const { name, file, backupFolder } = entry.config;
  const { length } = backupsInFolder(entry);
  const mirror = services.store.mirrorOf(entry);
  // Its machine has lost the entry.
  const isMissing = mirror?.missing.some(({ key }) => key === entry.key) === true;
  const backups = length === 0 ? '' : `${counted(length, 'backup')} and its `;
  await services.ui.confirm({
    message: `Remove cluster "${name}" from ${entry.server ?? 'the configuration'}?`,
    detail: `Its ${backups}${isMissing ? 'secrets' : 'settings'} are kept.\nTo use them, add it again. The cluster is not changed.`,
    more: `Configuration: ${file}\nBackup folder: ${backupFolder}\nNo new backups are made. Copies and stored secrets are kept too.`,
    accept: 'Remove from List',
  });
  if (isMissing) {
    mirror.removeMissing(entry);
    return;
  }
  const { removeCluster: remove } = await import('../../flows/setup/removeCluster');
  const undo = await remove(
    {
      machine: services.machines.of(entry),
      changeConfig: (_file, change) => changeConfigText(services, configFileOf(entry), change),
    },
    entry.config,
  );
  void services.ui.info(`Removed ${name} from the configuration.`, 'Undo').then(async (answer) => {
    if (answer !== undefined) await runCommand(services, commands.removeCluster, undo);
  });
}

/** *Acknowledge Vanished Backups…*: accepts their loss, so that the verdict no longer reports it. */
export async function acknowledgeLoss(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const hasLoss = (one: ClusterEntry) => lostFilesOf(one).length > 0;
  const entry = await chooseCluster(services, argument, 'Select a cluster', hasLoss);
  const { name, backupFolder } = entry.config;
  const lost = lostFilesOf(entry);
  if (lost.length === 0) {
    void services.ui.info(`No backup of ${name} has vanished.`);
    return;
  }
  const times = lost.map(({ created }) => timeText(created));
  await services.ui.confirm({
    message: `Accept the loss of ${counted(lost.length, 'backup')} of cluster "${name}"?`,
    detail: `Vanished: ${truncatedListText(times, 2)}.\nThe loss is no longer reported, and nothing is deleted.`,
    more: `If you can put the files back, select Cancel.\nBackup folder: ${backupFolder}\nBackups: ${truncatedListText(times, 30)}`,
    accept: 'Acknowledge',
  });
  const ids = lost.map(({ id }) => id);
  await services.store.refreshAfter(
    entry,
    services.machines.of(entry).call('acknowledgeVanished', { backupFolder, cluster: name, ids }),
  );
}

/** Reloads the configuration, the backup folders and the health of each cluster. Also retries after an error. */
export async function refreshClusters(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  if (argument?.entry !== undefined) {
    await services.store.refreshBackups(argument.entry);
    await services.store.refreshHealth(argument.entry);
  } else {
    for (const server of services.machines.servers) void services.store.reload(server);
    await services.store.reload();
  }
  const entries = argument?.entry === undefined ? services.store.entries : [argument.entry];
  for (const entry of entries) {
    services.missing.forget(entry);
    if (entry.dependsOnPlatform) void services.hosted.refresh(entry);
  }
}

/** Asks for every stored secret of a cluster, including those that are already set, so that they can be changed. */
export async function enterSecrets(services: Services, argument?: ClusterArgument): Promise<void> {
  const needsOf = ({ config, definition }: ClusterEntry) =>
    [...secretNeeds(config, definition), ...webhookNeeds(config)].filter(
      (n) => 'secret' in n.reference,
    );
  const hasSecrets = filterOf((one: ClusterEntry) => needsOf(one).length > 0, {
    text: 'No cluster uses stored secrets.',
    next: OPEN_CONFIG,
  });
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to enter its secrets',
    hasSecrets,
  );
  const needs = needsOf(entry);
  if (needs.length === 0) {
    notify(
      services.ui.info,
      {
        text: `Cluster "${entry.config.name}" does not use stored secrets.`,
        next: `To use one, write {"secret": "name"} in the cluster's configuration.`,
      },
      ['Open Configuration', commands.openConfig, { entry }],
    );
    return;
  }
  for (const need of needs) await services.machines.of(entry).secrets.ask(need);
  await (await import('../encryption/previousPassphrases')).askPreviousPassphrases(services, entry);
  await services.store.refreshHealth(entry);
}

async function showConfigFile(file: ConfigFile, line?: number): Promise<void> {
  const options =
    line === undefined ? {} : { selection: new vscode.Range(line - 1, 0, line - 1, 0) };
  await vscode.window.showTextDocument(configUri(file), options);
}
