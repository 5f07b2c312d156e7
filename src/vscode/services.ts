import type * as vscode from 'vscode';
import type { ActivityStore } from '../core/operations/activity';
import type { OperationsClient } from '../app/workers/operationsClient';
import type { ClusterEntry, ClusterStore } from './store/clusterStore';
import type { ContentsStore, HostedStore } from './store/askedStore';
import type { ScheduledRuns } from './store/scheduledRuns';
import type { ChangesStore } from './store/changesStore';
import type { StandingStore } from './store/standingStore';
import type { ClusterTreeNode } from './tree/nodes';
import type { ActivityTree } from './tree/activityTree';
import type { SecretStore } from './secretStorage';
import type { AgentState } from '../core/agent/ports';
import type { StatusBar } from './statusBar';
import type { Ui } from './ui';

/** What commands, trees, editors and panels of the extension work with. Made once, in `activate`. */
export interface Services {
  context: vscode.ExtensionContext;
  /** Heavy work, in processes of its own. */
  client: OperationsClient;
  /** The whole story of everything, secrets taken out. */
  log: vscode.LogOutputChannel;
  store: ClusterStore;
  /** The clusters' objects. */
  contents: ContentsStore;
  /** Backups on the platforms. */
  hosted: HostedStore;
  /** How their backups stand under their policies. */
  standings: StandingStore;
  changes: ChangesStore;
  /** What schedules ran last. */
  runs: ScheduledRuns;
  statusBar: StatusBar;
  /** Run by this window, where its setting says so. */
  schedules: vscode.Disposable & { state: AgentState | undefined; isRunning: boolean };
  /** Shows a cluster in its view, or one of its backups. */
  reveal: (entry: ClusterEntry, backup?: string) => Promise<void>;
  /** Rows of the *Clusters* view that a key was pressed on. */
  focusedRows: () => readonly ClusterTreeNode[];
  secrets: SecretStore;
  activities: ActivityTree;
  /** What ran, here and elsewhere. */
  journal: ActivityStore;
  /** Tests put their own here. */
  ui: Ui;
}
