import * as vscode from 'vscode';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { resolveConfigPath } from '../../core/config/parse';
import type { ClusterConfig } from '../../core/config/parse';
import { settingName } from '../../core/config/offSettings';
import { secretNeeds } from '../../core/config/secretNeeds';
import { commands } from '../../ids';
import type { ClusterAtLocation } from '../../runtime/newMachine/findClusters';
import { proposeCluster, withRecoveredCluster } from '../../runtime/newMachine/recoveredCluster';
import type { ProposedCluster } from '../../runtime/newMachine/recoveredCluster';
import {
  offLines,
  offText,
  remarkOf,
  rivalsWarning,
  settingLines,
  sizeText,
} from '../../sheets/recoveredCluster';
import { systemById } from '../../systems/registry';
import { counted, truncatedListText } from '../../text/figures';
import { timeText } from '../../text/localTime';
import type { ClusterArgument } from '../commands/choose';
import { runCommand, withCurrentEntry } from '../commands/runCommand';
import { changeConfigText, readConfigText } from '../configText';
import { askUntilItWorks, loadRemotes } from '../copies/addLocation';
import { LocationWizard } from '../copies/locationSteps';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { createOptionLoader, createProbe } from './addCluster';
import { ClusterWizard, targetFiles } from './clusterWizard';
import { openAtLocation, RECOVER_TITLE as title } from './openAtLocation';
import type { TypedSecrets } from './openAtLocation';

const RESTORE = 'Restore…';
const MAX_LISTED_BACKUPS = 10;

/** *Recover from a Location…*: finds the clusters at a location, shows what is stored about one, and adds it. */
export async function recoverFromLocation(services: Services): Promise<void> {
  const { client, store, ui } = services;
  const listing = await askLocation(services);
  const found = listing && (await pickCluster(services, listing.clusters));
  const file = found && (await pickFile(services));
  if (!listing || !found || file === undefined) return;
  const opened = await openAtLocation(services, listing.at, found, file);
  if (opened === undefined) return;
  const proposed = proposeCluster(listing.at, found, opened.content);
  const connection = await askConnection(services, proposed, file);
  const folder = connection && (await askBackupFolder(services, proposed));
  if (connection === undefined || folder === undefined) return;
  const { encryption } = opened;
  const answers = { file, connection: connection.fields, encryption, ...folder };
  const addTo = (text: string) =>
    withRecoveredCluster(text, proposed, answers, store.folders.backupFolder);
  const { config } = addTo(await readConfigText(file));
  if (!(await confirm(services, { ...proposed, connection: connection.fields }, config))) return;
  const ids = found.backups.map(({ id }) => id);
  const { publicKey } = proposed;
  await client.call('prepareRecoveredCluster', { config, ids, renames: found.renames, publicKey });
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
  const text = `Added ${found.name}: you can restore it now.`;
  void ui
    .info({ text, next: offText(proposed.off) }, RESTORE, 'Open Configuration')
    .then((answer) =>
      answer === undefined
        ? undefined
        : runCommand(services, commands.recoverFromLocation, async () => {
            // The locations may not be listed yet, and the file's watcher has replaced the entry.
            const current = () => withCurrentEntry(services, { entry }) as ClusterArgument;
            if (answer === RESTORE) await store.refreshCopies(current().entry);
            const command = answer === RESTORE ? commands.restoreBackup : commands.openConfig;
            await vscode.commands.executeCommand(command, current());
          }),
    );
  if (entry !== undefined) await services.reveal(entry);
}

function askLocation(services: Services) {
  const { client, store, ui } = services;
  const inputs = { title, problemOf: () => undefined, loadRemotes: () => loadRemotes(services) };
  return askUntilItWorks(services, new LocationWizard(ui, inputs), async (address, options) => {
    const at = isRemote(address) ? address : resolveConfigPath(store.folders.configFile, address);
    return { at, clusters: await client.call('findClustersAt', { at }, options) };
  });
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
  const items = targetFiles(store.configFiles()).map((one) => ({ ...one, detail: one.file }));
  const placeHolder = 'Select the configuration file to add it to';
  return (items.length === 1 ? items[0] : await ui.pick(items, { title, placeHolder }))?.file;
}

async function askConnection(
  services: Services,
  { found: { name }, system, stored, connection }: ProposedCluster,
  file: string,
): Promise<{ fields: Record<string, unknown>; secrets: TypedSecrets } | undefined> {
  if (stored !== undefined) {
    const detail = settingLines(connection).join(', ') || 'The default of this machine';
    const items = [
      { icon: 'edit', label: 'Enter the New Address…', isSame: false },
      { icon: 'history', label: 'Connect as Before', detail, isSame: true },
    ];
    const picked = await services.ui.pick(items, { title, placeHolder: `Select where ${name} is` });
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

/** Asks only if the lost machine had a folder of its own choice. */
async function askBackupFolder({ ui }: Services, { at, found, previousFolder }: ProposedCluster) {
  if (!found.isBackupFolder && previousFolder === undefined) return { backupFolder: undefined };
  const answer = await ui.input({
    title,
    prompt: 'Enter the folder for new backups, or nothing for the default.',
    value: found.isBackupFolder ? at : '',
    placeHolder: previousFolder === undefined ? '' : `It was ${previousFolder}`,
  });
  return answer === undefined ? undefined : { backupFolder: answer.trim() || undefined };
}

/** All that is used has to be read before the user can continue. */
function confirm({ ui }: Services, proposed: ProposedCluster, config: ClusterConfig) {
  const { at, found, stored, settings, connection, ownLocation, off } = proposed;
  const backups = found.backups.slice(0, MAX_LISTED_BACKUPS).map((one) => {
    const facts = [timeText(one.created), sizeText(one), remarkOf(one, found.restorable)];
    return facts.filter(Boolean).join(', ');
  });
  const offNames = truncatedListText([...new Set(off.map(settingName))]);
  return ui.confirm({
    ...fitDialog(
      `Add cluster "${found.name}" with these settings?`,
      [
        rivalsWarning(found.rivals),
        config.encryption === 'none' && 'Its backups are not encrypted.',
        stored === undefined && 'No stored configuration could be read.',
        ...settingLines({ ...connection, ...settings, ...ownLocation }),
        off.length > 0 && `Off until you turn them on: ${offNames}`,
      ],
      [
        off.length > 0 && offLines(off).join('\n'),
        stored !== undefined && `The configuration is from ${timeText(stored.written)}.`,
        `Backup folder: ${config.backupFolder}`,
        [`${counted(found.backups.length, 'backup')} at ${locationText(at)}:`, ...backups].join(
          '\n',
        ),
        !!config.policy?.schedules?.length && 'The schedules wait until the cluster is restored.',
      ],
    ),
    accept: 'Add Cluster',
  });
}
