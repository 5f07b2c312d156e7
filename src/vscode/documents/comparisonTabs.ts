import * as vscode from 'vscode';
import type { StoredBackup } from '../../core/backups/backup';
import { type ItemSelector, parseSelector } from '../../core/model/model';
import type { UndoChoices } from '../../core/model/plan';
import { contextKeys } from '../../ids';
import { type OnMachine, withServer } from '../../runtime/cluster/clusterEntry';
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

/** An object in a tab that can be restored. */
export interface RestorableObject extends ComparedDocument, OnMachine {
  file: string;
  /** Set if the object goes back into the cluster of its backup. */
  owner?: { entry: ClusterEntry; backup: StoredBackup };
  path: string;
  selector: ItemSelector;
}

/** What a tab compares. VS Code does not report the documents of a list, and an empty side has no backup. */
interface Comparison extends OnMachine {
  /** The files of the earlier and the later backup. A live cluster has none. */
  files: readonly [string | undefined, string | undefined];
  /** Set for a list of differences. */
  documents?: readonly ComparedDocument[];
  /** Set for the change of one object. */
  path?: string;
}

/** The changes between two backups of one cluster, or since a backup. */
export interface BackupChanges {
  entry: ClusterEntry;
  /** The IDs of the backups. Without `to`, the later side is the cluster as it is now. */
  from: string;
  to: string | undefined;
  choices: UndoChoices;
  /** Set if only the change of this object is meant. */
  path?: string | undefined;
}

/** By the title of the tab. */
const comparisons = new Map<string, Comparison>();

/** VS Code appends the number of files to the title. */
const hasTitle = ({ label }: vscode.Tab, title: string) =>
  label === title || label.startsWith(`${title} (`);

/** Remembers what a tab will compare, and returns a title that no open tab has. */
export function registerComparison(title: string, comparison: Comparison): string {
  const tabs = vscode.window.tabGroups.all.flatMap((group) => group.tabs);
  const isOpen = (name: string) => tabs.some((tab) => hasTitle(tab, name));
  for (const name of comparisons.keys()) if (!isOpen(name)) comparisons.delete(name);
  let unique = title;
  for (let number = 2; isOpen(unique); number++) unique = `${title} #${number}`;
  comparisons.set(unique, comparison);
  return unique;
}

function comparisonOf(tab: vscode.Tab): Comparison | undefined {
  return [...comparisons].find(([title]) => hasTitle(tab, title))?.[1];
}

/** Returns the changes that the active tab shows, if they can be undone. */
export function undoableChanges({ store }: Services): BackupChanges | undefined {
  const tab = vscode.window.tabGroups.activeTabGroup.activeTab;
  const { server, files = [], path, documents } = (tab && comparisonOf(tab)) ?? {};
  const [from, to] = files.map((file) =>
    file ? findBackupByPath(store, { server }, file) : undefined,
  );
  if (from?.entry.definition.capabilities.undo === undefined) return undefined;
  const isLive = documents !== undefined && files[1] === undefined;
  if (!isLive && from.entry !== to?.entry) return undefined;
  const choices = path === undefined ? {} : { only: [path] };
  return {
    entry: from.entry,
    from: from.backup.id,
    to: to?.backup.id,
    choices,
    path,
  };
}

/** Returns the objects that can be restored from the active tab: a document, a diff, or a list of differences. */
export function restorableObjects({ store }: Services): RestorableObject[] {
  const tab = vscode.window.tabGroups.activeTabGroup.activeTab;
  const owners = new Map<string, ReturnType<typeof findBackupByPath>>();
  return (tab ? documentsOf(tab) : []).flatMap((document) => {
    const { server, file, path = '' } = locationOf(document.uri);
    const selector = parseSelector(path);
    if (file === undefined || selector === undefined) return [];
    if (!owners.has(withServer(file, { server })))
      owners.set(withServer(file, { server }), findBackupByPath(store, { server }, file));
    const owner = owners.get(withServer(file, { server }));
    const object = { ...document, server, file, path, selector };
    const restores = ({ definition }: ClusterEntry) =>
      definition.capabilities.inside?.restores?.(path);
    if (owner && restores(owner.entry)) return { ...object, owner };
    const format = owner?.entry.definition.format?.id;
    const takesIt = (entry: ClusterEntry) =>
      restores(entry) &&
      entry.definition.capabilities.otherFormats?.some((id) => id === (format ?? id));
    return store.entriesOn(object).some(takesIt) ? object : [];
  });
}

/** Returns the objects of configured clusters that the active tab shows, each once. */
export function objectsWithHistory({ store }: Services): { entry: ClusterEntry; path: string }[] {
  const tab = vscode.window.tabGroups.activeTabGroup.activeTab;
  const owners = new Map<string, ClusterEntry | undefined>();
  const objects = new Map<string, { entry: ClusterEntry; path: string }>();
  for (const { uri } of tab ? documentsOf(tab) : []) {
    const { server, file, cluster, path } = locationOf(uri);
    if (file !== undefined && !owners.has(withServer(file, { server })))
      owners.set(withServer(file, { server }), findBackupByPath(store, { server }, file)?.entry);
    const entry =
      file === undefined
        ? store.entries.find(({ key }) => key === cluster)
        : owners.get(withServer(file, { server }));
    if (path !== undefined && entry?.definition.capabilities.inside !== undefined)
      objects.set(`${entry.key} ${path}`, { entry, path });
  }
  return [...objects.values()];
}

function documentsOf(tab: vscode.Tab): readonly ComparedDocument[] {
  const { input } = tab;
  if (input instanceof vscode.TabInputText) return [{ uri: input.uri }];
  if (input instanceof vscode.TabInputTextDiff)
    return [{ uri: input.original }, { uri: input.modified }];
  return comparisonOf(tab)?.documents ?? [];
}

/** Returns the object that a document shows, and the file of its backup or the key of its live cluster. */
export function locationOf(uri: vscode.Uri): {
  server?: string | undefined;
  file?: string | undefined;
  cluster?: string | undefined;
  path?: string;
} {
  const query = uri.scheme === DEFINITION_SCHEME ? parseDefinitionUri(uri) : undefined;
  if (query?.of === 'object') return query;
  return query?.of === 'backup' ? { server: query.server, file: query.path, path: query.id } : {};
}

let isWatching = false;

/** From now on, shows *Show History*, *Restore This…* and *Undo Changes…* in the title bar of the tabs that they apply to. */
export function watchTabs(services: Services): void {
  if (isWatching) return;
  isWatching = true;
  const offered = new Map<string, boolean>();
  const offer = (key: string, isOffered: boolean) => {
    if (offered.get(key) === isOffered) return;
    offered.set(key, isOffered);
    void vscode.commands.executeCommand('setContext', key, isOffered);
  };
  const update = () => {
    // A page hides the button by its URI scheme. Keeping the value avoids a gap when the user returns to a comparison.
    const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
    if (input instanceof vscode.TabInputWebview || input instanceof vscode.TabInputCustom) return;
    offer(contextKeys.canRestoreThis, restorableObjects(services).length > 0);
    offer(contextKeys.hasHistory, objectsWithHistory(services).length > 0);
    offer(contextKeys.canUndo, undoableChanges(services) !== undefined);
  };
  const { tabGroups } = vscode.window;
  services.context.subscriptions.push(
    tabGroups.onDidChangeTabs(update),
    tabGroups.onDidChangeTabGroups(update),
    services.store.onDidChange(update),
  );
  update();
}
