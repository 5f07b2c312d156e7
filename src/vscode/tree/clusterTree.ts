import * as vscode from 'vscode';
import { defined } from '../../core/util/defined';
import { applicableEntries } from '../../core/sheet';
import {
  backupCountText,
  isBackupCountUnknown,
  restoresFromBackupFolder,
  backupFolderLabels,
} from '../../sheets/backupFolder';
import { ageText } from '../../text/figures';
import { sheetTreeItem } from '../ui/renderSheet';
import type { ContentsStore, HostedStore } from '../store/onDemandStore';
import type { ChangesStore } from '../store/changesStore';
import type { ClusterEntry, ClusterStore } from '../store/clusterStore';
import { Observable } from '../store/observable';
import type { PolicyStatusStore } from '../store/policyStatusStore';
import { NEWEST_RESTORABLE, backupItem } from './backupItem';
import { clusterItem } from './clusterItem';
import { groupNode } from './contentsNodes';
import { hostedGroupNode } from './hostedNodes';
import { PAGE_SIZE, contextValue, noteNode, paginate } from './nodes';
import type { BackupNode, ClusterNode, ClusterTreeNode as Node, SheetNode } from './nodes';
import { clusterProblemNodes, configProblemNodes } from './problemNodes';
import { BACK_UP } from './remedies';

const { None, Collapsed, Expanded } = vscode.TreeItemCollapsibleState;

/** The clusters, and below each one its objects, its backups on the platform and those in the backup folder. */
export class ClusterTree extends Observable<Node | undefined> {
  readonly onDidChangeTreeData = this.onDidChange;
  /** The nodes that were given to the view, by cluster key. VS Code recognizes a node by its identity. */
  readonly #clusters = new Map<string, ClusterNode>();
  readonly #headings = new Map<string, SheetNode[]>();

  constructor(
    private readonly store: ClusterStore,
    private readonly contents: ContentsStore,
    private readonly hosted: HostedStore,
    private readonly policyStatus: PolicyStatusStore,
    private readonly changes?: ChangesStore,
  ) {
    super();
    const redraw = (entry: ClusterEntry, kind?: SheetNode['kind']) =>
      this.#nodesOf(entry, kind).forEach((node) => this.changed.fire(node));
    this.subscriptions.push(
      store.onDidChange((entry) => this.changed.fire(entry && this.#clusters.get(entry.key))),
      policyStatus.onDidChange((entry) => entry && redraw(entry)),
      contents.onDidChange((entry) => redraw(entry, 'group')),
      hosted.onDidChange((entry) => redraw(entry, 'hostedGroup')),
    );
    if (changes) this.subscriptions.push(changes.onDidChange((entry) => redraw(entry, 'backups')));
  }

  getTreeItem(node: Node): vscode.TreeItem {
    const now = new Date();
    const { policyStatus } = this;
    if (node.kind === 'cluster') return clusterItem(node, now, policyStatus.of(node.entry));
    const isNewestRestorable = ({ id }: { id: string }) =>
      node.entry !== undefined && policyStatus.of(node.entry).verdict?.backup?.id === id;
    if (node.kind === 'backup') {
      return backupItem(node, now, {
        decision: policyStatus.decisionOf(node.entry, node.backup.id),
        changes: this.changes?.of(node.entry, node.backup),
        isNewestRestorable: isNewestRestorable(node.backup),
      });
    }
    const sheet = node.sheet(now);
    if (node.hosted && isNewestRestorable(node.hosted)) sheet.words = [NEWEST_RESTORABLE];
    const { kind, id, menu = kind, command, children } = node;
    return sheetTreeItem(sheet, now, {
      ...defined({ id }),
      ...(command && { command: { command, title: 'Open', arguments: [node] } }),
      contextValue: menu,
      // Expanded even without backups, because VS Code never expands a row that it has once shown collapsed.
      collapsibleState: kind === 'backups' ? Expanded : children ? Collapsed : None,
    });
  }

  getChildren(node?: Node): Node[] {
    if (node === undefined) return this.#roots();
    if (node.kind === 'cluster') {
      const { entry } = node;
      const problems = clusterProblemNodes(
        entry,
        this.policyStatus.of(entry),
        this.hosted.of(entry).error,
      );
      return [...problems, ...this.#contents(entry)];
    }
    return node.kind !== 'backup' && node.children ? node.children() : [];
  }

  getParent({ kind, entry }: Node): Node | undefined {
    if (entry === undefined || kind === 'cluster') return undefined;
    return this.#nodesOf(entry, kind === 'backup' ? 'backups' : undefined)[0];
  }

  /** The row of a cluster, to be revealed. */
  clusterNode({ key }: ClusterEntry): ClusterNode | undefined {
    if (!this.#clusters.has(key)) this.#roots();
    return this.#clusters.get(key);
  }

  /** Returns the row of a backup to reveal, or undefined if it is on a page of older backups. */
  backupNode(entry: ClusterEntry, id: string): Node | undefined {
    const backup = entry.backups.slice(0, PAGE_SIZE).find(({ ids }) => ids.includes(id));
    return backup && { kind: 'backup', entry, backup };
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
    return [...configProblemNodes(this.store), ...this.#clusters.values()];
  }

  /** The backups get a heading only if there are other headings. */
  #contents(entry: ClusterEntry): Node[] {
    const { contents, hosted } = entry.definition.capabilities;
    const words = backupFolderLabels(entry.definition);
    const backups = () => {
      this.changes?.open(entry);
      const nodes = entry.backups.map((backup): BackupNode => ({ kind: 'backup', entry, backup }));
      return paginate(entry.key, nodes, words?.plural);
    };
    if (!contents && !hosted) return hasEmptyBackupFolder(entry) ? [emptyNode(entry)] : backups();
    const headings = applicableEntries([
      ...(contents?.groups ?? []).map((group) => groupNode(entry, group, this.contents)),
      hosted && hostedGroupNode(entry, this.hosted),
      words && backupFolderNode(entry, words.heading, backups),
    ]);
    this.#headings.set(entry.key, headings);
    return headings;
  }
}

function backupFolderNode(entry: ClusterEntry, title: string, backups: () => Node[]): SheetNode {
  return {
    kind: 'backups',
    id: `backups:${entry.key}`,
    entry,
    menu: contextValue('backups', { restores: restoresFromBackupFolder(entry.definition) }),
    sheet(now) {
      const newest = entry.backups.find(({ undated }) => !undated);
      const words = [backupCountText(entry), newest && `newest ${ageText(newest.created, now)}`];
      return {
        title,
        icon: 'archive',
        screenReaderTitle: `${title} of ${entry.config.name}`,
        words,
      };
    },
    children: () => (entry.backups.length > 0 ? backups() : [emptyNode(entry)]),
  };
}

function hasEmptyBackupFolder(entry: ClusterEntry): boolean {
  return entry.listed && entry.backups.length === 0 && !isBackupCountUnknown(entry);
}

/** The row in place of the backups. A click makes the first one. */
function emptyNode(entry: ClusterEntry): SheetNode {
  const row = noteNode(entry.key, 'empty', emptyText(entry));
  if (!hasEmptyBackupFolder(entry) || !restoresFromBackupFolder(entry.definition)) return row;
  const { command, hint, menu } = BACK_UP;
  return { ...row, entry, command, menu, sheet: (now) => ({ ...row.sheet(now), words: [hint] }) };
}

function emptyText(entry: ClusterEntry): string {
  const { definition, listed, awaitsCopies } = entry;
  if (!listed || awaitsCopies) return 'Loading…';
  if (isBackupCountUnknown(entry)) return 'Not known whether there are backups';
  return `No ${definition.capabilities.exports?.title.toLowerCase() ?? 'backup'} yet`;
}
