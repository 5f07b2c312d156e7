import * as vscode from 'vscode';
import { parseSelector } from '../../core/model';
import type { Backup, ItemSelector } from '../../core/model';
import { contextKeys } from '../../ids';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { findBackupByPath } from '../store/findByPath';
import { DEFINITION_SCHEME } from './definitionDocuments';
import { parseDefinitionUri } from './definitionUris';

/** The document of an object in a backup or a cluster. */
export interface ComparedDocument {
  uri: vscode.Uri;
  /** Set in a list of differences: `key`, `service`. */
  kind?: string;
}

/** An object in a tab that can be restored from a backup in a vault. */
export interface RestorableObject extends ComparedDocument {
  entry: ClusterEntry;
  backup: Backup;
  path: string;
  selector: ItemSelector;
}

/** The documents of each list of differences, by its title. VS Code does not report what such a tab contains. */
const lists = new Map<string, readonly ComparedDocument[]>();

/** VS Code appends the number of files to the title. */
const hasTitle = ({ label }: vscode.Tab, title: string) =>
  label === title || label.startsWith(`${title} (`);

/** Remembers the documents of a list of differences, and returns a title that no open list has. */
export function registerDifferenceList(
  title: string,
  documents: readonly ComparedDocument[],
): string {
  const tabs = vscode.window.tabGroups.all.flatMap((group) => group.tabs);
  const isOpen = (name: string) => tabs.some((tab) => hasTitle(tab, name));
  for (const name of lists.keys()) if (!isOpen(name)) lists.delete(name);
  let unique = title;
  for (let number = 2; isOpen(unique); number++) unique = `${title} #${number}`;
  lists.set(unique, documents);
  return unique;
}

/** Returns the objects that can be restored from the active tab: a document, a diff, or a list of differences. */
export function restorableObjects({ store }: Services): RestorableObject[] {
  const tab = vscode.window.tabGroups.activeTabGroup.activeTab;
  const owners = new Map<string, ReturnType<typeof findBackupByPath>>();
  return (tab ? documentsOf(tab) : []).flatMap((document) => {
    const { file, path = '' } = locationOf(document.uri);
    const selector = parseSelector(path);
    if (file === undefined || selector === undefined) return [];
    if (!owners.has(file)) owners.set(file, findBackupByPath(store, file));
    const owner = owners.get(file);
    if (owner?.entry.definition.capabilities.inside?.restores !== true) return [];
    return { ...document, ...owner, path, selector };
  });
}

function documentsOf(tab: vscode.Tab): readonly ComparedDocument[] {
  const { input } = tab;
  if (input instanceof vscode.TabInputText) return [{ uri: input.uri }];
  if (input instanceof vscode.TabInputTextDiff)
    return [{ uri: input.original }, { uri: input.modified }];
  return [...lists].find(([title]) => hasTitle(tab, title))?.[1] ?? [];
}

/** Returns the object that a document shows, and the file of its backup unless it comes from a live cluster. */
export function locationOf(uri: vscode.Uri): { file?: string | undefined; path?: string } {
  const query = uri.scheme === DEFINITION_SCHEME ? parseDefinitionUri(uri) : undefined;
  if (query?.of === 'thing') return query;
  return query?.of === 'backup' ? { file: query.path, path: query.id } : {};
}

let isWatching = false;

/** From now on, shows *Restore This…* in the title bar of tabs with an object that can be restored. */
export function watchTabs(services: Services): void {
  if (isWatching) return;
  isWatching = true;
  let wasOffered = false;
  const update = () => {
    // A page hides the button by its URI scheme. Keeping the value avoids a gap when the user returns to a comparison.
    const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
    if (input instanceof vscode.TabInputWebview || input instanceof vscode.TabInputCustom) return;
    const isOffered = restorableObjects(services).length > 0;
    if (isOffered === wasOffered) return;
    wasOffered = isOffered;
    void vscode.commands.executeCommand('setContext', contextKeys.canRestoreThis, isOffered);
  };
  const { tabGroups } = vscode.window;
  services.context.subscriptions.push(
    tabGroups.onDidChangeTabs(update),
    tabGroups.onDidChangeTabGroups(update),
    services.store.onDidChange(update),
  );
  update();
}
