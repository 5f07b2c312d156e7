import * as vscode from 'vscode';
import type { DecryptionSecrets } from '../../core/ports';
import { FOLDER_SCHEME, objectOfClusterFile } from '../documents/clusterFolders';
import { locationOf, objectsWithHistory } from '../documents/comparisonTabs';
import { type HistoryPanel, showHistoryPage } from './historyPanel';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { canBrowse } from '../documents/openContents';
import { choosePath } from './choosePath';

export interface HistoryArgument extends ClusterArgument {
  path?: string;
  /** Secrets that the user has already entered. */
  decryption?: DecryptionSecrets;
}

/**
 * *Show History of an Object…*: asks for what the source does not name.
 *
 * @param source a search result, or the URI that a title bar or the Explorer passes
 */
export async function showHistory(
  services: Services,
  source: HistoryArgument | { history: HistoryArgument } | vscode.Uri = {},
): Promise<HistoryPanel> {
  const argument =
    source instanceof vscode.Uri
      ? await objectOfEditor(services, source)
      : 'history' in source
        ? source.history
        : source;
  const entry =
    argument.entry ?? (await chooseCluster(services, undefined, 'Select a cluster', canBrowse));
  const known = argument.decryption ?? (await configuredDecryption(services, entry));
  const chosen =
    argument.path === undefined
      ? await choosePath(services, entry, known)
      : { path: argument.path, decryption: known };
  return showHistoryPage(services, { entry, ...chosen });
}

async function objectOfEditor(services: Services, uri: vscode.Uri): Promise<HistoryArgument> {
  if (uri.scheme === FOLDER_SCHEME) return objectOfClusterFile(services, uri);
  const objects = objectsWithHistory(services);
  // Without an object, the user is asked for one.
  if (objects.length === 0) return {};
  const focused = vscode.window.activeTextEditor?.document.uri;
  const focusedPath = focused && locationOf(focused).path;
  const candidates = objects.filter(({ path }) => path === focusedPath);
  const items = (candidates.length > 0 ? candidates : objects).map((object) => ({
    label: object.path,
    description: object.entry.config.name,
    object,
  }));
  const placeHolder = 'Select an object to see its history';
  return (await services.ui.pick(items, { placeHolder })).object;
}
