import { dirname } from 'node:path';
import * as vscode from 'vscode';
import { contextKeys, views } from './ids';
import { paletteCapabilitiesOf } from './vscode/commands/paletteCapabilities';
import { activityOwnerLabel } from './runtime/state/activityOwnerLabel';
import { lazyActivityLog } from './runtime/state/lazyActivityLog';
import { registerActivityLogs } from './vscode/activity/activityLogDocuments';
import { registerClusterFolders } from './vscode/documents/clusterFolders';
import { registerTools } from './vscode/assistant/registerTools';
import { registerCommands } from './vscode/registerCommands';
import { registerDefinitionDocuments } from './vscode/documents/definitionDocuments';
import { registerEditors } from './vscode/contents/registerEditors';
import { HealthChecks } from './vscode/tree/healthChecks';
import { resumeInterruptedRuns } from './vscode/status/resumeInterrupted';
import { ProblemNotifier } from './vscode/status/problemNotifier';
import { Schedules } from './vscode/schedules/schedules';
import { SecretsWatcher } from './vscode/schedules/secretsWatcher';
import { SecretStore } from './vscode/secrets/secretStore';
import type { Services } from './vscode/services';
import { StatusBar } from './vscode/status/statusBar';
import { ChangesStore } from './vscode/store/changesStore';
import { ClusterStore } from './vscode/store/clusterStore';
import type { ClusterEntry } from './vscode/store/clusterStore';
import { OnDemandStore } from './vscode/store/onDemandStore';
import { HostedPolicyBackups } from './vscode/store/hostedPolicyBackups';
import { ScheduledRuns } from './vscode/store/scheduledRuns';
import { Observer } from './vscode/store/observer';
import { PolicyStatusStore } from './vscode/store/policyStatusStore';
import { createDropController } from './vscode/import/dropController';
import { FocusedRows } from './vscode/tree/focusedRows';
import { ActivityTree } from './vscode/activity/activityTree';
import { registerVerdictBadges } from './vscode/tree/clusterItem';
import { ClusterTree } from './vscode/tree/clusterTree';
import { editorUi } from './vscode/ui/ui';
import { userFolders } from './runtime/environment/userFolders';
import { OperationsClient } from './runtime/workers/operationsClient';
import { encryptionConfigPath } from './vscode/settings';
import { defined } from './core/util/defined';

/** Creates and connects the extension's services, without waiting for the network or the disk. */
export function activate(context: vscode.ExtensionContext): Services | undefined {
  const log = vscode.window.createOutputChannel('Cluster Backup', { log: true });
  const { activities, state } = userFolders(process.env);
  /** Returns the workspace folder whose configuration defines clusters. */
  const configuredFolder = (): string | undefined =>
    vscode.workspace.workspaceFolders
      ?.map(({ uri }) => uri.fsPath)
      .find((folder) => store.entries.some(({ config }) => dirname(config.file) === folder));
  const activityLog = lazyActivityLog(activities, configuredFolder);
  const client = new OperationsClient(
    context.asAbsolutePath('dist/workers'),
    {
      activities,
      state,
      by: activityOwnerLabel('editor'),
      env: {
        ...process.env,
        ...defined({ CLUSTER_BACKUP_ENCRYPTION_CONFIG: encryptionConfigPath() || undefined }),
      },
      // A getter, so that each new process gets the current value.
      get from() {
        return configuredFolder();
      },
    },
    log,
  );
  const secrets = new SecretStore(
    context.secrets,
    context.globalState,
    process.env,
    () => services.ui,
  );
  client.storedBucketKeys = () => secrets.buckets.all();
  context.subscriptions.push(secrets.onDidChange(() => secrets.buckets.invalidate()));
  const store = new ClusterStore(client, secrets, log, process.env);
  const contents = new OnDemandStore(store, secrets, async (cluster, id) => ({
    groups: await (id === undefined
      ? client.call('contents', { cluster })
      : client.call('contentsBelow', { cluster, id })),
  }));
  const hosted = new OnDemandStore(store, secrets, (cluster) =>
    client.call('listHosted', { cluster }),
  );
  const hostedPolicyBackups = new HostedPolicyBackups({ store, client, secrets, log });
  const runs = new ScheduledRuns(activityLog);
  const policyStatus = new PolicyStatusStore(store, runs, hostedPolicyBackups, hosted);
  const changes = new ChangesStore(client, log, async (entry) =>
    (await import('./vscode/secrets/decryption')).configuredDecryption(services, entry),
  );
  const tree = new ClusterTree(store, contents, hosted, policyStatus, changes);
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
    if (node !== undefined) await view.reveal(node, { select: true, focus: true, expand: true });
  };
  const baseServices = {
    context,
    client,
    log,
    activityLog,
    secrets,
    store,
    contents,
    hosted,
    policyStatus,
    runs,
    reveal,
    changes,
    healthChecks,
    focusedRows: () => focused.get(),
    activities: new ActivityTree(activityLog, store),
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
    hostedPolicyBackups,
    policyStatus,
    changes,
    services.statusBar,
    services.schedules,
    new Observer(services),
    new SecretsWatcher(services),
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
    registerActivityLogs(activityLog),
    registerDefinitionDocuments(services),
    registerClusterFolders(services),
    healthChecks,
    view.onDidChangeVisibility(({ visible }) => healthChecks.setVisible(view, visible)),
    vscode.window.registerWebviewPanelSerializer(views.overview, {
      deserializeWebviewPanel: async (panel) =>
        (await import('./vscode/overview/overviewPanel')).reviveOverview(services, panel),
    }),
    resumeInterruptedRuns(services),
    store.onDidChange(() => updateContextKeys(store)),
    { dispose: () => void client.dispose() },
  );
  healthChecks.setVisible(view, view.visible);
  updateContextKeys(store);
  void store.reload();
  void runs.refresh();
  // Returned only to this extension's tests, so that other extensions can't reach secrets or clusters.
  return context.extensionMode === vscode.ExtensionMode.Test ? services : undefined;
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
