import * as vscode from 'vscode';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { wallTimeText } from '../../core/time/zonedTime';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { fullTimeText } from '../../text/localTime';
import { editorErrors } from '../editorErrors';
import {
  clusterFolderUri,
  openClusterFolders,
  resetClusterFolder,
} from '../documents/clusterFolders';
import type { Services } from '../services';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { chooseBackupByTime } from '../restore/chooseTime';

const NEW_WINDOW = 'Open in New Window';
const RELOAD = 'Reload This Window';

interface Folder {
  uri: vscode.Uri;
  name: string;
}

/** *Open Cluster at a Time…*: adds the backup of a time to the Explorer, as a read-only folder. */
export async function openAtTime(services: Services, argument?: ClusterArgument): Promise<void> {
  const { browse } = PALETTE_CAPABILITIES;
  const entry = await chooseCluster(services, argument, 'Select a cluster to open', browse);
  const { name: cluster, policy } = entry.config;
  const used = await chooseBackupByTime(services, entry, `Open ${cluster} at a Time`);
  const zone = policy?.timeZone ?? 'UTC';
  const copiedName = `${cluster} ${wallTimeText(used.created, zone).replaceAll(':', '.')}`;
  const uri = clusterFolderUri(entry, used.id, copiedName);
  const open = openClusterFolders().find((folder) => folder.uri.authority === uri.authority);
  if (open !== undefined) {
    await resetClusterFolder(open.uri);
    await vscode.commands.executeCommand('revealInExplorer', open.uri);
    return;
  }
  const count = vscode.workspace.workspaceFolders?.length ?? 0;
  const restarts = count === 0 || vscode.workspace.workspaceFile === undefined;
  const folder = { uri, name: `${entryTitle(entry)} at ${fullTimeText(used.created)}` };
  if (restarts) {
    const answer = await services.ui.decide({
      message: `Open ${cluster} in a new window?`,
      detail: 'To add the folder to this window, VS Code has to reload it.',
      buttons: [NEW_WINDOW, RELOAD],
    });
    if (answer === NEW_WINDOW) await openInNewWindow(services, folder);
    if (answer !== RELOAD) return;
    assertCanRestart(services);
  }
  // Before the change, which may end this process.
  await vscode.commands.executeCommand('workbench.view.explorer');
  changeFolders(count, 0, folder);
  if (restarts) return;
  // The new folder comes last, where the files of other folders can push it out of sight.
  const added = vscode.workspace.onDidChangeWorkspaceFolders(() => {
    added.dispose();
    void vscode.commands.executeCommand('revealInExplorer', uri);
  });
}

/** *Close Cluster Folder*: removes a folder from the Explorer, and closes its files. */
export async function closeAtTime(services: Services, argument: unknown): Promise<void> {
  if (!(argument instanceof vscode.Uri)) return;
  const isInFolder = ({ scheme, authority }: vscode.Uri) =>
    scheme === argument.scheme && authority === argument.authority;
  const folder = openClusterFolders().find(({ uri }) => isInFolder(uri));
  if (folder?.index === 0) {
    await services.ui.confirm({
      message: `Close ${folder.name}?`,
      detail: 'VS Code reloads the extensions of this window when its first folder is closed.',
      accept: 'Close and Reload',
    });
    assertCanRestart(services);
  }
  const tabs = vscode.window.tabGroups.all.flatMap((group) => group.tabs);
  await vscode.window.tabGroups.close(
    tabs.filter(({ input, isDirty }) => !isDirty && urisOfTab(input).some(isInFolder)),
  );
  if (folder !== undefined) changeFolders(folder.index, 1);
}

/** The new window also gets the folders of this one, because their configuration leads to the backup. */
async function openInNewWindow({ context }: Services, added: Folder): Promise<void> {
  const folders = [...(vscode.workspace.workspaceFolders ?? []), added].map(({ uri, name }) =>
    uri.scheme === 'file' ? { path: uri.fsPath, name } : { uri: uri.toString(), name },
  );
  const storage = (context.storageUri ?? context.globalStorageUri).fsPath;
  const file = join(storage, `${added.name.replaceAll(':', '.')}.code-workspace`);
  await mkdir(storage, { recursive: true });
  await writeFile(file, JSON.stringify({ folders }));
  await vscode.commands.executeCommand('vscode.openFolder', vscode.Uri.file(file), {
    forceNewWindow: true,
    noRecentEntry: true,
  });
}

/** VS Code restarts its extensions when the first folder changes, or a window becomes a workspace. */
function assertCanRestart({ activities }: Services): void {
  if (!activities.isBusy) return;
  throw editorErrors.folderNotChanged({
    message:
      'Changing the folders of this window restarts its extensions, which would stop a running activity.',
    next: 'Wait until the activity has ended, then try again.',
  });
}

function changeFolders(...change: Parameters<typeof vscode.workspace.updateWorkspaceFolders>) {
  if (vscode.workspace.updateWorkspaceFolders(...change)) return;
  throw editorErrors.folderNotChanged({
    message: 'VS Code did not change the folders of this window.',
  });
}

function urisOfTab(input: unknown): vscode.Uri[] {
  if (input instanceof vscode.TabInputTextDiff) return [input.original, input.modified];
  const isFile = input instanceof vscode.TabInputText || input instanceof vscode.TabInputCustom;
  return isFile ? [input.uri] : [];
}
