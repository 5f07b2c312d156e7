import * as vscode from 'vscode';
import { fromErrorInfo } from '../../../core/errors';
import { chooseBackupAtTime } from '../../../core/history/backupAtTime';
import type { BackupAtTime } from '../../../core/history/backupAtTime';
import { parsePastTime } from '../../../core/history/pastTime';
import { wallTimeText, zonedTimeText } from '../../../core/history/zonedTime';
import type { TimeProblem } from '../../../core/history/zonedTime';
import { editorErrors } from '../../editorErrors';
import {
  clusterFolderUri,
  openClusterFolders,
  resetClusterFolder,
} from '../../editors/clusterFolders';
import type { Services } from '../../services';
import type { ClusterEntry } from '../../store/clusterStore';
import { chooseCluster } from '../choose';
import type { ClusterArgument } from '../choose';

/** *Open Cluster at a Time…*: adds the backup of a time to the Explorer, as a read-only folder. */
export async function openAtTime(services: Services, argument?: ClusterArgument): Promise<void> {
  const canBrowse = ({ definition }: ClusterEntry) => definition.capabilities.inside !== undefined;
  const entry = await chooseCluster(services, argument, 'Select a cluster to open', canBrowse);
  if (entry === undefined) return;
  const { name: cluster, policy } = entry.config;
  if (entry.backups.length === 0) {
    if (entry.unknown[0] !== undefined) throw fromErrorInfo(entry.unknown[0].error);
    throw editorErrors.noBackups({
      message: `Cluster "${cluster}" has no backups in its backup folder.`,
      next: 'Back up the cluster first.',
    });
  }
  const zone = policy?.timeZone ?? 'UTC';
  const used = (await askForTime(services, entry, zone))?.used;
  if (used === undefined) return;
  const copiedName = `${cluster} ${wallTimeText(used.created, zone).replaceAll(':', '.')}`;
  const uri = clusterFolderUri(used.id, copiedName);
  const open = openClusterFolders().find((folder) => folder.uri.authority === uri.authority);
  if (open !== undefined) {
    await resetClusterFolder(open.uri);
    await vscode.commands.executeCommand('revealInExplorer', open.uri);
    return;
  }
  const count = vscode.workspace.workspaceFolders?.length ?? 0;
  const restarts = count === 0 || vscode.workspace.workspaceFile === undefined;
  if (restarts) assertCanRestart(services);
  // Before the change, which may end this process.
  await vscode.commands.executeCommand('workbench.view.explorer');
  changeFolders(count, 0, { uri, name: `${cluster} at ${zonedTimeText(used.created, zone)}` });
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
  if (folder?.index === 0) assertCanRestart(services);
  const tabs = vscode.window.tabGroups.all.flatMap((group) => group.tabs);
  await vscode.window.tabGroups.close(
    tabs.filter(({ input, isDirty }) => !isDirty && urisOfTab(input).some(isInFolder)),
  );
  if (folder !== undefined) changeFolders(folder.index, 1);
}

/** Shows while the user types which backup a time selects. */
async function askForTime(
  { ui }: Services,
  { config, backups, unknown }: ClusterEntry,
  zone: string,
): Promise<BackupAtTime | undefined> {
  const choose = (text: string): BackupAtTime | TimeProblem => {
    const parsed = parsePastTime(text, zone, new Date());
    if ('problem' in parsed) return parsed;
    const at = { cluster: config.name, time: parsed.time, zone, policy: config.policy };
    const choice = chooseBackupAtTime(backups, at);
    if ('problem' in choice) return choice;
    const unread = unknown[0] && `Not searched: ${unknown[0].error.message}`;
    const parts = [choice.message, choice.warning, parsed.warning, unread];
    return { ...choice, message: parts.filter((part) => part !== undefined).join(' ') };
  };
  const oldest = wallTimeText(Math.min(...backups.map(({ created }) => created)), zone);
  const text = await ui.input({
    title: `Open "${config.name}" at a Time`,
    prompt: `Enter a date, or a date and a time. The time zone is ${zone}. The oldest backup is from ${oldest}.`,
    value: wallTimeText(Date.now(), zone),
    validateInput: (value) => {
      const choice = choose(value);
      return 'problem' in choice ? `${choice.problem.message} ${choice.problem.next}` : undefined;
    },
    describeInput: (value) => {
      const choice = choose(value);
      return 'problem' in choice ? undefined : choice.message;
    },
  });
  const choice = text === undefined ? undefined : choose(text);
  return choice === undefined || 'problem' in choice ? undefined : choice;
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
