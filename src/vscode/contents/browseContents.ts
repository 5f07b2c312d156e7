import { posix } from 'node:path';
import * as vscode from 'vscode';
import { parseSelector } from '../../core/model/model';
import { askWhereToSave, receiveFile } from '../commands/download';
import { withReadProgress } from '../documents/definitionContent';
import { findBackupByPath } from '../store/findByPath';
import type { Services } from '../services';
import { restoreBackup } from '../restore/restoreBackup';
import type { BrowsableContents } from '../documents/openContents';
import { compareObjectWithLive } from '../documents/compareObject';
import { showHistory } from '../history/showHistory';

/** The maximum number of objects in one exported document. */
const MAX_EXPORTED_OBJECTS = 5_000;

/** Shows the actions for an object or a folder of an open backup, and runs the selected one. */
export async function showObjectActions(
  services: Services,
  contents: BrowsableContents,
  { path, isFolder }: { path: string; isFolder: boolean },
): Promise<void> {
  // A file that belongs to no cluster can only be viewed.
  const owner =
    contents.file === undefined
      ? undefined
      : findBackupByPath(services.store, contents, contents.file);
  const { live, restores } = owner?.entry.definition.capabilities.inside ?? {};
  const selector = restores?.(path) === true ? parseSelector(path) : undefined;
  const item = (icon: string, label: string, run: () => unknown) => ({ icon, label, run });
  const items = [];
  if (owner && !isFolder) {
    const compare = () => compareObjectWithLive(services, owner.entry, contents, path);
    const history = () =>
      showHistory(services, { entry: owner.entry, path, decryption: contents.decryption });
    if (live !== undefined) items.push(item('diff', 'Compare with Current Cluster', compare));
    items.push(item('versions', 'Show History across Backups', history));
  }
  if (owner && selector) {
    const options = { dryRun: false, choices: { only: [selector] } };
    items.push(
      item('history', 'Restore Only This…', () => restoreBackup(services, owner, options)),
    );
  }
  const share = () => exportFolderAsJson(services, contents, path);
  if (isFolder) items.push(item('export', 'Export as JSON, without Secrets', share));
  else
    items.push(
      item('desktop-download', 'Download…', () => downloadObject(services, contents, path)),
    );
  items.push(item('copy', 'Copy Path', () => vscode.env.clipboard.writeText(path)));
  const action = await services.ui.pick(items, { title: path, placeHolder: 'Select an action' });
  await action.run();
}

/** Exports everything in a folder, without secrets, as a new JSON document. */
async function exportFolderAsJson(
  { machines, ui }: Services,
  contents: BrowsableContents,
  folder: string,
): Promise<void> {
  const query = { folder, limit: MAX_EXPORTED_OBJECTS, secrets: false };
  const { objects, next } = await withReadProgress(folder, (options) =>
    contents.withSession((session) =>
      machines.of(contents).call('contentsShare', { session, ...query }, options),
    ),
  );
  const content = `${JSON.stringify({ from: contents.name, things: objects }, null, 2)}\n`;
  const document = await vscode.workspace.openTextDocument({ content, language: 'json' });
  await vscode.window.showTextDocument(document);
  if (next !== undefined) {
    void ui.info({
      text: `The document contains the first ${MAX_EXPORTED_OBJECTS} objects.`,
      next: 'To export all of them, run "cluster-backup cat --all".',
    });
  }
}

/** Saves the real content of an object, with its secrets, as a file of this machine. */
async function downloadObject(
  { machines, ui }: Services,
  contents: BrowsableContents,
  path: string,
): Promise<void> {
  const name = posix.basename(path);
  const target = await askWhereToSave(ui, name, {
    title: `Download ${name}`,
    saveLabel: 'Download',
  });
  await withReadProgress(name, (options) =>
    contents.withSession((session) =>
      receiveFile(target.fsPath, (to) =>
        machines.of(contents).call('contentsSend', { session, path, to }, options),
      ),
    ),
  );
  void ui.info(`Saved ${target.fsPath}, not encrypted.`);
}
