import { basename } from 'node:path';
import * as vscode from 'vscode';
import { counted, pluralOf } from '../../text/figures';
import { restoreBackup } from './restoreBackup';
import { restoreFile } from './restoreFile';
import { editorErrors } from '../editorErrors';
import type { Services } from '../services';
import { backupName } from '../tree/backupItem';
import { locationOf, type RestorableObject, restorableObjects } from '../documents/comparisonTabs';

/** *Restore This…*: plans the restore of the object in the active tab. Asks if the tab has several. */
export async function restoreThis(services: Services): Promise<void> {
  const all = restorableObjects(services);
  if (all.length === 0) {
    throw editorErrors.noItems({ message: 'This editor shows nothing that can be restored.' });
  }
  // A list also has objects that are in no backup, so its only candidate may not be the one that the user means.
  const isObvious = all.length === 1 && all[0]?.kind === undefined;
  const objects = isObvious ? all : await pickObjects(services, all);
  const [first] = objects;
  if (first === undefined) return;
  const only = objects.map(({ selector }) => selector);
  // The user has seen the difference, and wants the version from the backup.
  const choices = { only, conflict: 'replace' } as const;
  if (first.owner === undefined)
    await restoreFile(services, first, first.file, undefined, { choices });
  else await restoreBackup(services, first.owner, { dryRun: false, choices });
}

function isOnlyByItself({ owner, path }: RestorableObject): boolean {
  return owner?.entry.definition.capabilities.inside?.restoresOnlyByItself?.(path) === true;
}

/** Offers each object, the one with the cursor first, and then all objects of one kind from one backup. */
async function pickObjects(
  { ui }: Services,
  all: readonly RestorableObject[],
): Promise<readonly RestorableObject[]> {
  const focused = vscode.window.activeTextEditor?.document.uri;
  const focusedPath = focused && locationOf(focused).path;
  const isFocused = ({ path }: RestorableObject) => Number(path === focusedPath);
  const description = ({ owner, file }: RestorableObject) =>
    `from ${owner ? backupName(owner.backup) : basename(file)}`;
  const singles = all
    .toSorted((a, b) => isFocused(b) - isFocused(a))
    .map((one) => ({
      icon: 'history',
      label: one.path,
      description: description(one),
      objects: [one],
    }));
  const groupOf = ({ file, kind }: RestorableObject) => `${file} ${kind ?? ''}`;
  const groups = [...new Set(all.map(groupOf))].flatMap((group) => {
    const objects = all.filter((object) => groupOf(object) === group && !isOnlyByItself(object));
    const [first] = objects;
    if (first?.kind === undefined || objects.length === 1) return [];
    const label = `All ${counted(objects.length, first.kind, pluralOf(first.kind))} in this list`;
    return { icon: 'check-all', label, description: description(first), objects };
  });
  const picked = await ui.pick([...singles, ...groups], {
    title: 'Restore from the comparison',
    placeHolder: 'Select an object to restore. You see the plan first.',
    matchOnDescription: true,
  });
  return picked.objects;
}
