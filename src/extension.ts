import { dirname } from 'node:path';
import * as vscode from 'vscode';
import { contextKeys, pageTypes, views } from './ids';
import { THIS_MACHINE } from './runtime/cluster/clusterEntry';
import { paletteCapabilitiesOf } from './vscode/commands/paletteCapabilities';
import { registerActivityLogs } from './vscode/activity/activityLogDocuments';
import { registerClusterFolders } from './vscode/documents/clusterFolders';
import { registerTools } from './vscode/assistant/registerTools';
import { LocalMachine } from './vscode/machines/localMachine';
import { Machines } from './vscode/machines/machines';
import { registerCommands } from './vscode/registerCommands';
import { registerDefinitionDocuments } from './vscode/documents/definitionDocuments';
import { registerEditors } from './vscode/contents/registerEditors';
import { registerServerConfigurations } from './vscode/servers/configurationFiles';
import { showConfigProblems } from './vscode/status/configDiagnostics';
import { HealthChecks } from './vscode/tree/healthChecks';
import { resumeInterruptedRuns } from './vscode/status/resumeInterrupted';
import { ProblemNotifier } from './vscode/status/problemNotifier';
import { followUpdates } from './vscode/schedules/programUpdates';
import { Schedules } from './vscode/schedules/schedules';
import { SecretsWatcher } from './vscode/schedules/secretsWatcher';
import type { Services } from './vscode/services';
import { StatusBar } from './vscode/status/statusBar';
import type { DecryptionSecrets } from './core/ports';
import { TablesStore } from './vscode/store/tablesStore';
import { ChangesStore } from './vscode/store/changesStore';
import { type ClusterEntry, ClusterStore } from './vscode/store/clusterStore';
import { LastVerdicts } from './vscode/store/lastVerdicts';
import { MissingStore } from './vscode/store/missingStore';
import { OnDemandStore } from './vscode/store/onDemandStore';
import { ScheduledRuns } from './vscode/store/scheduledRuns';
import { Observer } from './vscode/store/observer';
import { PolicyStatusStore } from './vscode/store/policyStatusStore';
import { createDropController } from './vscode/import/dropController';
import { FocusedRows } from './vscode/tree/focusedRows';
import { ActivityTree } from './vscode/activity/activityTree';
import { registerVerdictBadges } from './vscode/tree/clusterItem';
import { ClusterTree } from './vscode/tree/clusterTree';
import { editorUi, type Ui } from './vscode/ui/ui';

/** Creates and connects the extension's services, without waiting for the network or the disk. */
export function activate(context: vscode.ExtensionContext): Services | undefined {
  const log = vscode.window.createOutputChannel('Cluster Backup', { log: true });

  /** Returns the workspace folder whose configuration defines clusters. */
  const configuredFolder = (): string | undefined =>
    vscode.workspace.workspaceFolders
      ?.map(({ uri }) => uri.fsPath)
      .find((folder) =>
        store.entriesOn(THIS_MACHINE).some(({ config }) => dirname(config.file) === folder),
      );
  const ui = (): Ui => services.ui;
  const machines = new Machines(new LocalMachine(context, log, ui, configuredFolder), log, ui);
  const store = new ClusterStore(machines, log, ui);
  const contents = new OnDemandStore(store, async (on, cluster, id) => ({
    groups: await (id === undefined
      ? machines.of(on).call('contents', { cluster, isRoutine: true })
      : machines.of(on).call('contentsBelow', { cluster, id })),
  }));
  const hosted = new OnDemandStore(store, (on, cluster) =>
    machines.of(on).call('listHosted', { cluster }),
  );
  const runs = new ScheduledRuns(store);
  const lastVerdicts = new LastVerdicts(context.workspaceState);
  const policyStatus = new PolicyStatusStore(store, runs, hosted, lastVerdicts);
  const decryptionOf = async (entry: ClusterEntry): Promise<DecryptionSecrets> =>
    (await import('./vscode/secrets/decryption')).configuredDecryption(services, entry);
  const changes = new ChangesStore(machines, log, decryptionOf);
  const tables = new TablesStore(machines, log, decryptionOf);
  const missing = new MissingStore(async (...request) =>
    (await import('./vscode/contents/findLosses')).findLosses(services, ...request),
  );
  const tree = new ClusterTree(store, contents, hosted, policyStatus, changes, tables, missing);
  const view = vscode.window.createTreeView(views.clusters, {
    treeDataProvider: tree,
    showCollapseAll: true,
    canSelectMany: true,
    dragAndDropController: createDropController(() => services),
  });
  const healthChecks = new HealthChecks(store);
  const focused = new FocusedRows(view);
  const reveal = async (entry: ClusterEntry) => {
    const node = tree.clusterNode(entry);
    try {
      if (node !== undefined) await view.reveal(node, { select: true, focus: true, expand: true });
    } catch (error) {
      // VS Code gives up if the tree is read again meanwhile. A setup or a recovery must still go on.
      log.debug(String(error));
    }
  };
  const baseServices = {
    context,
    machines,
    log,
    store,
    contents,
    hosted,
    policyStatus,
    runs,
    reveal,
    changes,
    tables,
    missing,
    healthChecks,
    focusedRows: () => focused.get(),
    activities: new ActivityTree(machines, store),
    statusBar: new StatusBar({ store, policyStatus }),
    ui: editorUi,
  };
  // Keeps the same object, so that everything sees a service that is replaced later.
  const services: Services = Object.assign(baseServices, {
    schedules: new Schedules(baseServices),
  });
  context.subscriptions.push(
    log,
    store,
    contents,
    hosted,
    runs,
    policyStatus,
    changes,
    tables,
    missing,
    services.statusBar,
    services.schedules,
    new Observer(services),
    new SecretsWatcher(services),
    followUpdates(services),
    showConfigProblems(services),
    new ProblemNotifier(services, context.globalState),
    tree,
    view,
    focused,
    registerVerdictBadges(),
    view.onDidCollapseElement(({ element }) => tree.onCollapsed(element)),
    services.activities,
    vscode.window.registerTreeDataProvider(views.activity, services.activities),
    registerCommands(services),
    registerEditors(services),
    registerTools(services),
    registerActivityLogs(services),
    registerDefinitionDocuments(services),
    registerClusterFolders(services),
    registerServerConfigurations(services),
    healthChecks,
    view.onDidChangeVisibility(({ visible }) => {
      healthChecks.setVisible(view, visible);
      if (visible) missing.markOutdated(store.entries);
    }),
    onDidFocusWindow(() => missing.markOutdated(store.entries)),
    vscode.window.registerWebviewPanelSerializer(views.overview, {
      deserializeWebviewPanel: async (panel) =>
        (await import('./vscode/overview/overviewPanel')).reviveOverview(services, panel),
    }),
    ...Object.values(pageTypes).map((type) =>
      vscode.window.registerWebviewPanelSerializer(type, {
        deserializeWebviewPanel: async (panel, state) =>
          (await import('./vscode/reopenPage')).reopenPage(services, panel, state),
      }),
    ),
    resumeInterruptedRuns(services),
    store.onDidChange(() => updateContextKeys(store)),
    machines,
  );
  healthChecks.setVisible(view, view.visible);
  updateContextKeys(store);
  void store.reload();

  // Returned only to this extension's tests, so that other extensions can't reach secrets or clusters.
  return context.extensionMode === vscode.ExtensionMode.Test ? services : undefined;
}

/** The window's state also changes when the user pauses, which is no return. */
function onDidFocusWindow(listener: () => void): vscode.Disposable {
  let wasFocused = vscode.window.state.focused;
  return vscode.window.onDidChangeWindowState(({ focused }) => {
    if (focused && !wasFocused) listener();
    wasFocused = focused;
  });
}

/** The last value that was set for each context key. */
const lastContextValues = new Map<string, string>();

function updateContextKeys({ state, entries }: ClusterStore): void {
  const values = {
    [contextKeys.state]: state,
    [contextKeys.can]: paletteCapabilitiesOf(entries, state === 'empty'),
  };
  for (const [key, value] of Object.entries(values)) {
    if (lastContextValues.get(key) === value) continue;
    lastContextValues.set(key, value);
    void vscode.commands.executeCommand('setContext', key, value);
  }
}
