import * as vscode from 'vscode';
import { locationText } from '../../core/copies/copyAddress';
import { defined } from '../../core/util/defined';
import { applicableEntries } from '../../core/sheet';
import { commands } from '../../ids';
import { clusterWarnings } from '../../sheets/cluster';
import { SCHEDULES_NOT_RUNNING } from '../../sheets/clusterState';
import {
  backupCountText,
  isBackupCountUnknown,
  restoresFromVault,
  vaultErrorLabel,
  vaultLabels,
} from '../../sheets/vault';
import { ageText } from '../../text/figures';
import { sheetTreeItem } from '../ui/renderSheet';
import type { ContentsStore, HostedStore } from '../store/onDemandStore';
import type { ChangesStore } from '../store/changesStore';
import type { ClusterEntry, ClusterStore } from '../store/clusterStore';
import { Observable } from '../store/observable';
import type { PolicyStatusStore } from '../store/policyStatusStore';
import { backupItem } from './backupItem';
import { clusterItem } from './clusterItem';
import { groupNode } from './contentsNodes';
import { hostedGroupNode } from './hostedNodes';
import { PAGE_SIZE, contextValue, errorNode, noteNode, paginate } from './nodes';
import type { BackupNode, ClusterNode, ClusterTreeNode as Node, SheetNode } from './nodes';

const { None, Collapsed, Expanded } = vscode.TreeItemCollapsibleState;

/** The clusters, and below each one its objects, its backups on the platform and those in the vault. */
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
      hosted.onDidChange((entry) => {
        // Without backups in a vault, the cluster's row shows the newest backup on the platform.
        const isInRow = entry.definition.capabilities.storage === 'hosted';
        redraw(entry, isInRow ? undefined : 'hostedGroup');
      }),
    );
    if (changes) this.subscriptions.push(changes.onDidChange((entry) => redraw(entry, 'backups')));
  }

  getTreeItem(node: Node): vscode.TreeItem {
    const now = new Date();
    const { policyStatus } = this;
    if (node.kind === 'cluster') {
      return clusterItem(
        node,
        now,
        this.hosted.of(node.entry).backups,
        policyStatus.of(node.entry),
      );
    }
    if (node.kind === 'backup') {
      const decision = policyStatus.decisionOf(node.entry, node.backup.manifest.id);
      return backupItem(node, now, decision, this.changes?.of(node.entry, node.backup));
    }
    const { kind, id, menu = kind, command, children } = node;
    return sheetTreeItem(node.sheet(now), now, {
      ...defined({ id }),
      ...(command && { command: { command, title: 'Open', arguments: [node] } }),
      contextValue: menu,
      // Expanded even without backups, because VS Code never expands a row that it has once shown collapsed.
      collapsibleState: kind === 'backups' ? Expanded : children ? Collapsed : None,
    });
  }

  getChildren(node?: Node): Node[] {
    if (node === undefined) return this.#roots();
    if (node.kind === 'cluster') return [...this.#notes(node.entry), ...this.#contents(node.entry)];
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
    const backup = entry.backups.slice(0, PAGE_SIZE).find(({ manifest }) => manifest.id === id);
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
    const { entries, problems } = this.store;
    this.#clusters.clear();
    this.#headings.clear();
    void this.changes?.cancelExcept(entries);
    for (const entry of entries) this.#clusters.set(entry.key, { kind: 'cluster', entry });
    const rows = problems.map((problem): Node => {
      const { message: title, file, line } = problem;
      const vaultLabels = [`line ${line}`];
      const sheet = {
        title,
        tone: 'warning',
        subtitle: `${file}, line ${line}`,
        words: vaultLabels,
      } as const;
      return { kind: 'problem', problem, command: commands.openConfig, sheet: () => sheet };
    });
    return [...rows, ...this.#clusters.values()];
  }

  /** Returns the warnings and errors that are shown above a cluster's objects and backups. */
  #notes(entry: ClusterEntry): Node[] {
    const { health, vaultError, copiesAt } = entry;
    const warning = (text: string) => noteNode(entry.key, 'warning', text);
    const isIdle = this.policyStatus
      .of(entry)
      .lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING);
    const error = health.state === 'unreachable' ? health.error : undefined;
    const title = error?.code === 'config.secretMissing' ? 'Needs a secret' : 'Not reachable';
    return applicableEntries([
      isIdle && { ...warning('Schedules off: click to run'), command: commands.startSchedules },
      error && errorNode(entry, title, error),
      vaultError &&
        errorNode(entry, vaultErrorLabel(vaultError).replace('vault', 'Vault'), vaultError),
      copiesAt !== undefined && warning(`Using the copies at ${locationText(copiesAt)}`),
      ...entry.vaultProblems.map((problem) => errorNode(entry, 'Manifest not readable', problem)),
      ...clusterWarnings(entry).map(warning),
    ]);
  }

  /** The backups get a heading only if there are other headings. */
  #contents(entry: ClusterEntry): Node[] {
    const { contents, hosted } = entry.definition.capabilities;
    const words = vaultLabels(entry.definition);
    const backups = () => {
      this.changes?.open(entry);
      const nodes = entry.backups.map((backup): BackupNode => ({ kind: 'backup', entry, backup }));
      return paginate(entry.key, nodes, words?.plural);
    };
    if (!contents && !hosted) return backups();
    const headings = applicableEntries([
      ...(contents?.groups ?? []).map((group) => groupNode(entry, group, this.contents)),
      hosted && hostedGroupNode(entry, this.hosted),
      words && vaultNode(entry, words.heading, backups),
    ]);
    this.#headings.set(entry.key, headings);
    return headings;
  }
}

function vaultNode(entry: ClusterEntry, title: string, backups: () => Node[]): SheetNode {
  return {
    kind: 'backups',
    id: `backups:${entry.key}`,
    entry,
    menu: contextValue('backups', { restores: restoresFromVault(entry.definition) }),
    sheet(now) {
      const newest = entry.backups[0]?.manifest.created;
      const vaultLabels = [backupCountText(entry), newest && `newest ${ageText(newest, now)}`];
      return {
        title,
        icon: 'archive',
        screenReaderTitle: `${title} of ${entry.config.name}`,
        words: vaultLabels,
      };
    },
    children: () =>
      entry.backups.length > 0 ? backups() : [noteNode(entry.key, 'empty', emptyText(entry))],
  };
}

function emptyText(entry: ClusterEntry): string {
  const { definition, vaultError } = entry;
  if (vaultError !== undefined) return `Unknown: ${vaultErrorLabel(vaultError)}`;
  if (isBackupCountUnknown(entry)) return 'Unknown: manifests not readable';
  if (entry.listed !== true) return 'Loading…';
  return `No ${definition.capabilities.exports?.title.toLowerCase() ?? 'backup'} yet`;
}
