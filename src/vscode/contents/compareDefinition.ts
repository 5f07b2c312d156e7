import * as vscode from 'vscode';
import type { ContentsItem } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import { timeText } from '../../text/localTime';
import { maskedTexts } from '../../core/contents/changeTexts';
import { openReadOnlyText, readBackupText } from '../documents/definitionContent';
import { backupObjectTitle, objectNameOf } from '../documents/definitionUris';
import { dismiss } from '../ui/dismissal';
import type { BackupDocument } from './backupDocument';
import { findClusterByPath } from '../store/findByPath';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import {
  chooseBackup,
  chooseCluster,
  chooseItem,
  type ClusterArgument,
  type KindsOf,
} from '../commands/choose';
import { openFileContents } from '../documents/openContents';
import { compareObjectWithLive } from '../documents/compareObject';
import { flashStatusMessage, withStatusBarProgress } from '../ui/progress';
import { notify } from '../ui/messages/notify';
import { commands } from '../../ids';
import { choosePath } from '../history/choosePath';
import { configuredDecryption } from '../secrets/decryption';

const comparedKinds: KindsOf = ({ contents }) => contents?.compare?.kinds ?? [];

/** A cluster type compares the definitions of some kinds, or else any object by its path. */
const canCompare = ({ definition: { capabilities } }: ClusterEntry) =>
  comparedKinds(capabilities).length > 0 || capabilities.inside?.live !== undefined;

/** *Compare with Live*: compares an object in a selected backup with its current state on the cluster. */
export async function compareDefinition(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster', canCompare);
  const item = await chooseObject(services, { ...argument, entry });
  if (item === undefined) return;
  const noun = backupNounOf(entry);
  const backup = await chooseBackup(
    services,
    { entry },
    `Select the ${noun} to compare ${item.name} with`,
  );
  const file = backup.backup.files[0].path;
  if (item.path === undefined) await openDiff(services, entry, item.id, file);
  else await compareByPath(services, entry, item.path, file);
}

/** Asks if there is no row. VS Code omits the row of a context menu while it redraws the rows above it. */
async function chooseObject(
  services: Services,
  argument: { entry: ClusterEntry; item?: ContentsItem },
): Promise<Pick<ContentsItem, 'id' | 'name' | 'path'> | undefined> {
  const { entry, item } = argument;
  if (item !== undefined || comparedKinds(entry.definition.capabilities).length > 0) {
    const placeHolder = 'Select an object to compare';
    const chosen = await chooseItem(services, argument, comparedKinds, placeHolder);
    return chooseComparable(services, entry, chosen.item);
  }
  const known = await configuredDecryption(services, entry);
  const chosen = await choosePath(services, entry, known, `Compare in ${entry.config.name}`);
  return { id: chosen.path, name: chosen.path, path: chosen.path };
}

/** Reads only the part of the cluster that contains the object. */
async function compareByPath(services: Services, entry: ClusterEntry, path: string, file: string) {
  const scope = entry.definition.capabilities.inside?.liveScope?.(path)?.scope;
  const contents = await openFileContents(services, entry, file);
  await compareObjectWithLive(services, entry, contents, path, scope).finally(() =>
    contents.close(),
  );
}

/** Compares an object of an open backup with the backup's cluster, or with a cluster that the user picks. */
export async function compareArchived(
  services: Services,
  { server, file: path, decryption }: Pick<BackupDocument, 'server' | 'file' | 'decryption'>,
  id: string,
): Promise<void> {
  const candidates = services.store
    .entriesOn({ server })
    .filter(({ definition }) => definition.capabilities.contents?.compare !== undefined);
  const owner = findClusterByPath({ entries: candidates }, { server }, path);
  const entry = owner ?? (await pickCluster(services, candidates));
  await openDiff(services, entry, id, path, decryption);
}

async function openDiff(
  services: Services,
  entry: ClusterEntry,
  id: string,
  path: string,
  decryption?: DecryptionSecrets,
): Promise<void> {
  const { name } = entry.config;
  const noun = backupNounOf(entry);
  const archived = await readBackupText(services, entry, { path, id, as: 'portable' }, decryption);
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  const live = await withStatusBarProgress(`Loading ${objectNameOf(id)} from ${name}`, () =>
    services.machines.of(entry).call('liveText', { cluster, id }),
  );
  const { text, created } = archived;
  const [shownSaved, shownLive] = maskedTexts(text ?? '', live ?? '');
  const left =
    text === undefined
      ? await openReadOnlyText(`${objectNameOf(id)} (not in the ${noun})`, { of: 'nothing' }, '')
      : await openReadOnlyText(
          backupObjectTitle(id, created, noun),
          { of: 'backup', server: entry.server, path, id, as: 'portable' },
          shownSaved,
        );
  const right =
    live === undefined
      ? await openReadOnlyText(`${objectNameOf(id)} (not on ${name} now)`, { of: 'nothing' }, '')
      : await openReadOnlyText(
          `${objectNameOf(id)} (${name} now)`,
          { of: 'live', cluster: entry.key, id },
          shownLive,
        );
  const when = created === undefined ? noun : `${noun} of ${timeText(created)}`;
  const title = [
    text === undefined ? `not in the ${when}` : when,
    live === undefined ? `not on ${name} now` : `${name} now`,
  ].join(' ↔ ');
  await vscode.commands.executeCommand('vscode.diff', left, right, `${objectNameOf(id)}: ${title}`);
  if (text !== undefined && text === live) {
    flashStatusMessage('check', `${objectNameOf(id)} matches the ${when}`, 6);
  }
}

/** Returns "backup", or the system's word for an export. */
function backupNounOf({ definition }: ClusterEntry): string {
  return definition.capabilities.exports?.title.toLowerCase() ?? 'backup';
}

/** Returns the object to compare: the object itself, or one of its children, such as a service of a stack. */
async function chooseComparable(
  { ui }: Services,
  { definition }: ClusterEntry,
  item: ContentsItem,
): Promise<ContentsItem | undefined> {
  const kinds = comparedKinds(definition.capabilities);
  if (item.path !== undefined || kinds.includes(item.kind)) return item;
  const inside = (item.children ?? []).filter(({ kind }) => kinds.includes(kind));
  if (inside.length === 0) return undefined;
  const items = inside.map((one) => ({ label: one.name, description: one.kind, one }));
  return (await ui.pick(items, { placeHolder: `Select an object in ${item.name} to compare` })).one;
}

async function pickCluster(
  { ui }: Services,
  entries: readonly ClusterEntry[],
): Promise<ClusterEntry> {
  if (entries.length === 0) {
    notify(ui.warn, 'No configured cluster supports this comparison.', [
      'Add Cluster…',
      commands.addCluster,
    ]);
    dismiss();
  }
  const items = entries.map((entry) => ({
    label: entry.config.name,
    description: entry.definition.title,
    entry,
  }));
  return (await ui.pick(items, { placeHolder: 'Select a cluster to compare with' })).entry;
}
