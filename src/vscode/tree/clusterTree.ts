import * as vscode from 'vscode';
import { defined } from '../../core/util/defined';
import { applicableEntries } from '../../core/model/sheet';
import { commands } from '../../ids';
import { THIS_MACHINE, type OnMachine } from '../../runtime/cluster/clusterEntry';
import { reasonOfObject } from '../../core/verdict/reasonOfObject';
import { isStored } from '../../core/backups/backup';
import { platformErrorOf } from '../store/allBackups';
import { sheetTreeItem } from '../ui/renderSheet';
import type { ContentsStore, HostedStore } from '../store/onDemandStore';
import type { ChangesStore } from '../store/changesStore';
import type { ClusterEntry, ClusterStore } from '../store/clusterStore';
import type { MissingStore } from '../store/missingStore';
import { Observable } from '../store/observable';
import type { PolicyStatusStore } from '../store/policyStatusStore';
import type { TablesStore } from '../store/tablesStore';
import { backupItem } from './backupItem';
import { backupsNode, listsBackups, rememberedBackupsNode } from './backupsNode';
import { clusterItem } from './clusterItem';
import { groupNode } from './contentsNodes';
import { databasesNode } from './databasesNode';
import type { ClusterNode, ClusterTreeNode as Node, SheetNode } from './nodes';
import { missingNode } from './missingNode';
import { configProblemNodes, worstProblemNode } from './problemNodes';
import { serverNode, silenceNodes } from './serverNodes';

const { None, Collapsed, Expanded } = vscode.TreeItemCollapsibleState;

/** The clusters, and below each one its worst problem, its backups, what it has lost since, and its objects. */
export class ClusterTree extends Observable<Node | undefined> {
  readonly onDidChangeTreeData = this.onDidChange;
  /** The nodes that were given to the view, by cluster key. VS Code recognizes a node by its identity. */
  readonly #clusters = new Map<string, ClusterNode>();
  readonly #servers = new Map<OnMachine['server'], SheetNode>();
  readonly #headings = new Map<string, SheetNode[]>();

  constructor(
    private readonly store: ClusterStore,
    private readonly contents: ContentsStore,
    private readonly hosted: HostedStore,
    private readonly policyStatus: PolicyStatusStore,
    private readonly changes?: ChangesStore,
    private readonly tables?: TablesStore,
    private readonly missing?: MissingStore,
  ) {
    super();
    const redraw = (entry: ClusterEntry, kind?: SheetNode['kind']) =>
      this.#nodesOf(entry, kind).forEach((node) => this.changed.fire(node));
    this.subscriptions.push(
      store.onDidChange((entry) => this.changed.fire(entry && this.#clusters.get(entry.key))),
      policyStatus.onDidChange((entry) => entry && redraw(entry)),
      contents.onDidChange((entry) => redraw(entry, 'group')),
      hosted.onDidChange((entry) => redraw(entry, 'backups')),
    );
    if (changes) this.subscriptions.push(changes.onDidChange((entry) => redraw(entry, 'backups')));
    if (tables) this.subscriptions.push(tables.onDidChange((entry) => redraw(entry, 'databases')));
    if (missing) this.subscriptions.push(missing.onDidChange((entry) => redraw(entry, 'missing')));
  }

  getTreeItem(node: Node): vscode.TreeItem {
    const now = new Date();
    const { policyStatus } = this;
    if (node.kind === 'cluster') {
      const item = clusterItem(node, now, policyStatus.of(node.entry));
      // Several clusters start collapsed, so that all verdicts are in sight.
      item.collapsibleState = this.store.entries.length > 1 ? Collapsed : Expanded;
      return item;
    }
    if (node.kind === 'backup') {
      const { entry, backup } = node;
      return backupItem(node, now, {
        decision: policyStatus.decisionOf(entry, backup.id),
        changes: isStored(backup) ? this.changes?.of(entry, backup) : undefined,
        isNewestRestorable: policyStatus.of(entry).verdict?.backup?.id === backup.id,
        platformError: platformErrorOf(entry, this.hosted.of(entry)),
      });
    }
    const sheet = node.sheet(now);
    const { kind, id, menu = kind, children, expanded } = node;
    // People click a row to select it, so that alone starts no backup.
    const command =
      node.command === commands.createBackup ? commands.backUpWithOptions : node.command;
    return sheetTreeItem(sheet, now, {
      ...defined({ id }),
      ...(command && { command: { command, title: 'Open', arguments: [node] } }),
      contextValue: menu,
      collapsibleState: children ? (expanded ? Expanded : Collapsed) : None,
    });
  }

  getChildren(node?: Node): Node[] {
    if (node === undefined) return this.#roots();
    if (node.kind === 'cluster') {
      const { entry } = node;
      if (entry.silence) return [rememberedBackupsNode(entry)];
      const state = this.policyStatus.of(entry);
      const listing = this.hosted.of(entry);
      const problem = worstProblemNode(entry, state, listsBackups(entry, listing));
      return applicableEntries([problem, ...this.#createHeadings(entry)]);
    }
    return node.kind !== 'backup' && node.children ? node.children() : [];
  }

  /** VS Code needs it to reveal a row. Only clusters are revealed. */
  getParent(node: Node): Node | undefined {
    return node.kind === 'cluster' ? this.#servers.get(node.entry.server) : undefined;
  }

  /** The row of a cluster, to be revealed. */
  clusterNode({ key }: ClusterEntry): ClusterNode | undefined {
    if (!this.#clusters.has(key)) this.#roots();
    return this.#clusters.get(key);
  }

  /** Stops loading the data below a collapsed row. */
  onCollapsed(node: Node): void {
    if (node.kind === 'backup') return;
    const nodes = node.kind === 'cluster' ? this.#headings.get(node.entry.key) : [node];
    for (const { onCollapse } of nodes ?? []) onCollapse?.();
  }

  /** The headings of this kind, or else the cluster's own row. */
  #nodesOf({ key }: ClusterEntry, kind?: SheetNode['kind']): Node[] {
    const headings = this.#headings.get(key)?.filter((node) => node.kind === kind) ?? [];
    return headings.length > 0 ? headings : applicableEntries([this.#clusters.get(key)]);
  }

  #roots(): Node[] {
    const { entries } = this.store;
    this.#clusters.clear();
    this.#headings.clear();
    void this.changes?.cancelExcept(entries);
    for (const entry of entries) this.#clusters.set(entry.key, { kind: 'cluster', entry });
    const rowsOf = (on: OnMachine) => [
      ...configProblemNodes(this.store, on),
      ...[...this.#clusters.values()].filter(({ entry }) => entry.server === on.server),
    ];
    this.#servers.clear();
    for (const mirror of this.store.mirrors)
      if (mirror.server !== undefined)
        this.#servers.set(mirror.server, serverNode(mirror, rowsOf(mirror)));
    const local = this.store.mirrorOf(THIS_MACHINE);
    return [
      ...(local ? silenceNodes(local) : []),
      ...rowsOf(THIS_MACHINE),
      ...this.#servers.values(),
    ];
  }

  /** The backups, then the cluster's objects. */
  #createHeadings(entry: ClusterEntry): SheetNode[] {
    const { contents, hosted } = entry.definition.capabilities;
    // If a platform groups its backups, its first objects are those groups, which the backups already show.
    const groups = (contents?.groups ?? []).slice(hosted?.group === undefined ? 0 : 1);
    const reasonOf = (id: string) =>
      reasonOfObject(id, this.policyStatus.of(entry).verdict, contents);
    const headings = [
      backupsNode(entry, this.hosted, () => this.changes?.open(entry)),
      ...missingNode(entry, this.policyStatus.of(entry).verdict, this.missing),
      ...databasesNode(entry, this.tables),
      ...groups.map((group) => groupNode(entry, group, this.contents, reasonOf)),
    ];
    this.#headings.set(entry.key, headings);
    return headings;
  }
}
