import { isCancellation, toErrorInfo } from '../../core/errors';
import { type FolderRow, folderRows } from '../../core/mountedFolders/folderRows';
import { mountedFoldersOf } from '../../core/operations/backup/surveyFolders';
import { decideFolders, type FolderCaller } from '../../flows/folders/decideFolders';
import { commands } from '../../ids';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { editorDialog } from '../ui/editorDialog';
import { notify } from '../ui/messages/notify';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { BACK_UP, filterOf } from '../commands/filters';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { unreachedNodesText } from '../../sheets/unreachedNodes';
import { pickFolders } from './pickFolders';

const hasFolders = filterOf<ClusterEntry>(PALETTE_CAPABILITIES.mounts, {
  text: 'None of your clusters mounts folders.',
});

/** *Choose Folders…*: shows the mounted folders, and stores which of them are backed up. */
export async function chooseFolders(services: Services, argument?: ClusterArgument): Promise<void> {
  const chosen = await chooseCluster(services, argument, 'Select a cluster', hasFolders);
  // A notification may be older than the configuration.
  const entry = currentEntry(services, chosen);
  const { name } = entry.config;
  const title = `Choose Folders of ${name}`;
  const rows = await measure(services, entry, title);
  const status = entry.health.state === 'known' ? entry.health.status : undefined;
  const unreached = unreachedNodesText('mounted folders', status);
  if (rows.length === 0) {
    const text = unreached ?? `${name} mounts no folders that can be backed up.`;
    notify(services.ui.info, text, [BACK_UP.button, BACK_UP.command, { entry }]);
    return;
  }
  if (unreached !== undefined) void services.ui.warn(unreached);
  const summary = await askAndStore(services, entry, title, rows);
  const changed = { entry: currentEntry(services, entry) };
  notify(services.ui.info, summary, [BACK_UP.button, commands.createBackup, changed]);
}

/**
 * Asks about the folders of a cluster if some are undecided. A cluster that can't list them is no failure, because its
 * next backup reports them.
 *
 * @returns the cluster with the choice
 */
export async function chooseUndecidedFolders(
  services: Services,
  entry: ClusterEntry,
  title: string,
): Promise<ClusterEntry> {
  if (!hasFolders(entry)) return entry;
  const rows = await measure(services, entry, title).catch((error: unknown) => {
    if (isCancellation(error)) throw error;
    services.log.warn(`Folders of ${entry.config.name}: ${toErrorInfo(error).message}`);
    return [];
  });
  if (!rows.some(({ state }) => state === 'undecided')) return entry;
  await askAndStore(services, entry, title, rows);
  return currentEntry(services, entry);
}

export function currentEntry({ store }: Services, entry: ClusterEntry): ClusterEntry {
  return store.entries.find(({ key }) => key === entry.key) ?? entry;
}

async function measure(
  { ui, store, machines }: Services,
  entry: ClusterEntry,
  title: string,
): Promise<FolderRow[]> {
  // Listing needs no passphrase.
  const config = { ...entry.config, encryption: 'none' as const };
  const cluster = await store.resolve({ ...entry, config }, 'storedOrPrompt');
  const abort = new AbortController();
  const survey = machines
    .of(entry)
    .call('surveyFolders', { cluster }, { signal: abort.signal, own: true });
  const step = { title, canGoBack: false };
  try {
    await ui.busyStep(step, 'Measuring the mounted folders…', survey);
  } catch (error) {
    abort.abort();
    throw error;
  }
  return folderRows(await survey);
}

/** @returns a sentence about the result */
async function askAndStore(
  services: Services,
  entry: ClusterEntry,
  title: string,
  rows: readonly FolderRow[],
): Promise<string> {
  const { config, definition } = entry;
  const dialog = editorDialog(services.ui, title);
  const caller: FolderCaller = {
    dialog,
    changeConfig: (_file, change) => changeConfigText(services, configFileOf(entry), change),
    askFolders: (question) => pickFolders(services.ui, title, question),
  };
  const folders = mountedFoldersOf(definition);
  const decided = await decideFolders(caller, config, folders, rows);
  return decided.summary;
}
