import { existsSync } from 'node:fs';
import * as vscode from 'vscode';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { resolveConfigPath } from '../../core/config/parse';
import { rehearsalsOff } from '../../core/config/rehearsalsOff';
import { secretNeeds } from '../../core/config/secretNeeds';
import { applicableEntries } from '../../core/sheet';
import { commands } from '../../ids';
import type { ClusterAtLocation } from '../../runtime/newMachine/findClusters';
import { proposeCluster, withRecoveredCluster } from '../../runtime/newMachine/recoveredCluster';
import type { ProposedCluster } from '../../runtime/newMachine/recoveredCluster';
import { TURN_ON_REHEARSALS } from '../../sheets/policy';
import { furtherDownText, offText } from '../../sheets/recoveredCluster';
import { systemById } from '../../systems/registry';
import { counted } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { runCommand } from '../commands/runCommand';
import { changeConfigText, readConfigText } from '../configText';
import { askUntilItWorks, loadRemotes } from '../copies/addLocation';
import { LocationWizard } from '../copies/locationSteps';
import { turnOnRehearsals } from '../policy/turnOnRehearsals';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { notify } from '../ui/messages/notify';
import { withProgress } from '../ui/progress';
import { createOptionLoader, createProbe } from './addCluster';
import { currentEntry } from './chooseFolders';
import { ClusterWizard, SELECT_FILE, targetFiles } from './clusterWizard';
import { openAtLocation, RECOVER_TITLE as title } from './openAtLocation';
import type { TypedSecrets } from './openAtLocation';
import { fieldLines, offWords, recoveryDialog } from './recoveryDialog';

/** *Recover from a Location…*: finds the clusters at a location, adds one, and opens its restore plan. */
export async function recoverFromLocation(services: Services): Promise<void> {
  const { client, store, ui } = services;
  const listing = await askLocation(services);
  const found = listing && (await pickCluster(services, listing.clusters));
  const file = found && (await pickFile(services));
  if (!listing || !found || file === undefined) return;
  const opened = await openAtLocation(services, listing.at, found, file);
  if (opened === undefined) return;
  const proposed = proposeCluster(listing.at, found, opened.content);
  const isTest = await askIsTest(services);
  if (isTest === undefined) return;
  const connection = await askConnection(services, proposed, file);
  const folder = connection && (await askBackupFolder(services, proposed, isTest));
  if (connection === undefined || folder === undefined) return;
  const { encryption } = opened;
  const answers = { file, connection: connection.fields, encryption, isTest, ...folder };
  const addTo = (text: string) =>
    withRecoveredCluster(text, proposed, answers, store.folders.backupFolder);
  const { config } = addTo(await readConfigText(file));
  const storedConnection = connection.fields === proposed.connection ? connection.fields : {};
  if (!(await ui.confirm(recoveryDialog(proposed, config, storedConnection)))) return;
  const ids = found.backups.map(({ id }) => id);
  const { publicKey } = proposed;
  await client.call('prepareRecoveredCluster', {
    config,
    ids,
    renames: found.renames,
    publicKey,
    isTest,
  });
  // The secrets come first, because the cluster is checked as soon as the file changes.
  const secrets = { ...connection.secrets, ...opened.secrets };
  for (const need of secretNeeds(config, proposed.system)) {
    const value = secrets[need.field];
    if (value !== undefined && 'secret' in need.reference)
      await services.secrets.store(need, value);
  }
  await changeConfigText(file, (text) => addTo(text).text);
  await store.reload();
  const entry = store.entries.find((one) => one.config.name === found.name);
  if (entry === undefined) return;
  await services.reveal(entry);
  await showPlan(services, entry, proposed.found);
  offerSettingsThatAreOff(services, currentEntry(services, entry));
}

/** Resolves when the restore is over, or its page is closed. The user picks the backup only if none is the obvious one. */
async function showPlan(
  services: Services,
  added: ClusterEntry,
  { restorable }: ClusterAtLocation,
) {
  await withProgress(`Listing the backups of ${added.config.name}`, () =>
    services.store.refreshCopies(added),
  );
  // The file's watcher may have replaced the entry.
  const entry = currentEntry(services, added);
  const backup = entry.backups.find(({ id }) => id === restorable);
  await vscode.commands.executeCommand(commands.restoreBackup, { entry, backup });
}

function offerSettingsThatAreOff(services: Services, entry: ClusterEntry): void {
  const { name, off = [] } = entry.config;
  if (off.length === 0) return;
  const text = `Some settings of ${name} are off since the recovery: ${offWords(off)}.`;
  const buttons = applicableEntries([
    rehearsalsOff(entry.config) && TURN_ON_REHEARSALS,
    'Open Configuration',
  ]);
  void services.ui.warn({ text, next: offText(off) }, ...buttons).then((answer) =>
    runCommand(services, commands.recoverFromLocation, async () => {
      if (answer === TURN_ON_REHEARSALS)
        await turnOnRehearsals(services, currentEntry(services, entry));
      else if (answer !== undefined)
        await vscode.commands.executeCommand(commands.openConfig, { entry });
    }),
  );
}

async function askLocation(services: Services) {
  const { client, store, ui } = services;
  const inputs = { title, problemOf: () => undefined, loadRemotes: () => loadRemotes(services) };
  let found = await askUntilItWorks(
    services,
    new LocationWizard(ui, inputs),
    async (address, options) => {
      const at = isRemote(address) ? address : resolveConfigPath(store.folders.configFile, address);
      const below = await client.call('findClustersAt', { at }, options);
      if (below.at !== at) void ui.info(furtherDownText(below.at));
      return below;
    },
  );
  while (found?.clusters.length === 0) {
    const items = found.furtherDown.map((at) => ({ label: at }));
    const at = (await ui.pick(items, { title, placeHolder: 'Select a location with backups' }))
      ?.label;
    if (at === undefined) return undefined;
    found = await withProgress(`Listing ${locationText(at)}`, ({ signal }) =>
      client.call('findClustersAt', { at }, { signal }),
    );
  }
  return found;
}

async function pickCluster({ store, ui }: Services, clusters: readonly ClusterAtLocation[]) {
  const isTaken = (name: string) => store.entries.some(({ config }) => config.name === name);
  const items = clusters.map((found) => {
    const { name, system, backups } = found;
    const newest = timeText(backups[0]?.created ?? 0);
    return {
      icon: systemById(system)?.icon ?? 'question',
      label: name,
      description: isTaken(name) ? 'already configured' : (systemById(system)?.title ?? system),
      detail: `${counted(backups.length, 'backup')}, newest: ${newest}`,
      found,
    };
  });
  const picked = await ui.pick(items, { title, placeHolder: 'Select a cluster to add' });
  if (picked === undefined || !isTaken(picked.label)) return picked?.found;
  const entry = store.entries.find(({ config }) => config.name === picked.label);
  notify(ui.info, `${picked.label} is already configured, and is kept as it is.`, [
    'Add Location…',
    commands.addLocation,
    { entry },
  ]);
  return undefined;
}

async function pickFile({ store, ui }: Services): Promise<string | undefined> {
  const items = targetFiles(store.configFiles());
  return (await ui.pick(items, { title, placeHolder: SELECT_FILE }))?.file;
}

async function askIsTest({ ui }: Services): Promise<boolean | undefined> {
  const items = [
    {
      icon: 'server',
      label: 'Replace the Lost Machine',
      detail: 'New backups are copied to the location.',
      isTest: false,
    },
    {
      icon: 'beaker',
      label: 'Only Test the Recovery',
      detail: 'Nothing is written to the location. Restore into a spare cluster.',
      isTest: true,
    },
  ];
  return (await ui.pick(items, { title, placeHolder: 'Select a purpose' }))?.isTest;
}

async function askConnection(
  services: Services,
  { found: { name }, system, stored, connection }: ProposedCluster,
  file: string,
): Promise<{ fields: Record<string, unknown>; secrets: TypedSecrets } | undefined> {
  if (stored !== undefined) {
    const detail = fieldLines(connection).join(' · ') || 'The default of this machine';
    const items = [
      { icon: 'edit', label: 'Enter the New Address…', isSame: false },
      { icon: 'history', label: 'Connect as Before', detail, isSame: true },
    ];
    if (isOnThisMachine(connection)) items.reverse();
    const picked = await services.ui.pick(items, {
      title,
      placeHolder: `Select where to restore ${name}`,
    });
    if (picked === undefined) return undefined;
    if (picked.isSame) return { fields: connection, secrets: {} };
  }
  const inputs = {
    files: [],
    takenNames: [],
    discovered: [],
    loadOptions: createOptionLoader(services),
    probe: createProbe(services),
  };
  const known = { system, name, file, answers: { encryption: 'none' }, secrets: [] };
  const cluster = await new ClusterWizard(services.ui, inputs, known).ask();
  if (cluster === undefined) return undefined;
  const { system: _, encryption: __, ...fields } = cluster.entry;
  const secrets = Object.fromEntries(cluster.secrets.map(({ field, value }) => [field, value]));
  return { fields, secrets };
}

/** Whether a connection is this machine's default, or a socket that exists here too. */
function isOnThisMachine({ host, ...others }: ProposedCluster['connection']): boolean {
  if (Object.keys(others).length > 0) return false;
  if (typeof host !== 'string') return true;
  return host.startsWith('unix://') && existsSync(host.slice('unix://'.length));
}

/** Asks only if the lost machine had a folder of its own choice. */
async function askBackupFolder(
  { ui }: Services,
  { at, found, previousFolder }: ProposedCluster,
  isTest: boolean,
) {
  if (!found.isBackupFolder && previousFolder === undefined) return { backupFolder: undefined };
  const answer = await ui.input({
    title,
    prompt: 'Enter the folder for new backups, or nothing for the default.',
    value: found.isBackupFolder && !isTest ? at : '',
    placeHolder: previousFolder === undefined ? '' : `It was ${previousFolder}`,
  });
  return answer === undefined ? undefined : { backupFolder: answer.trim() || undefined };
}
