import { dirname } from 'node:path';
import * as vscode from 'vscode';
import { contextKeys, views } from './ids';
import { abilitiesOf } from './vscode/abilities';
import { activityOwner } from './app/state/activityOwner';
import { lateActivities } from './app/state/lateActivities';
import { registerActivityLogs } from './vscode/activityLogs';
import { registerCommands } from './vscode/commands/registerCommands';
import { registerDefinitionDocuments } from './vscode/definitionDocuments';
import { registerEditors } from './vscode/editors/registerEditors';
import { startHealthChecks } from './vscode/healthChecks';
import { finishInterrupted } from './vscode/interrupted';
import { Notices } from './vscode/notices';
import { Schedules } from './vscode/schedules';
import { SecretStore } from './vscode/secretStorage';
import type { Services } from './vscode/services';
import { StatusBar } from './vscode/statusBar';
import { ChangesStore } from './vscode/store/changesStore';
import { ClusterStore } from './vscode/store/clusterStore';
import type { ClusterEntry } from './vscode/store/clusterStore';
import { AskedStore } from './vscode/store/askedStore';
import { HostedPolicyBackups } from './vscode/store/hostedPolicyBackups';
import { ScheduledRuns } from './vscode/store/scheduledRuns';
import { StandingStore } from './vscode/store/standingStore';
import { dropFiles } from './vscode/tree/dropFiles';
import { FocusedRows } from './vscode/tree/focusedRows';
import { ActivityTree } from './vscode/tree/activityTree';
import { ClusterTree } from './vscode/tree/clusterTree';
import { editorUi } from './vscode/ui';
import { userFolders } from './app/userFolders';
import { OperationsClient } from './app/workers/operationsClient';

/** Creates and connects the extension's services, without waiting for the network or the disk. */
export function activate(context: vscode.ExtensionContext): Services | undefined {
  const log = vscode.window.createOutputChannel('Cluster Backup', { log: true });
  const { activities, state } = userFolders(process.env);
  /** Returns the workspace folder whose configuration defines clusters. */
  const from = (): string | undefined =>
    vscode.workspace.workspaceFolders
      ?.map(({ uri }) => uri.fsPath)
      .find((folder) => store.entries.some(({ config }) => dirname(config.file) === folder));
  const journal = lateActivities(activities, from);
  const client = new OperationsClient(
    context.asAbsolutePath('dist/workers'),
    {
      ...{ activities, state, by: activityOwner('editor'), env: { ...process.env } },
      // A getter, so that each new process gets the current value.
      get from() {
        return from();
      },
    },
    log,
  );
  const secrets = new SecretStore(context.secrets, process.env, () => services.ui);
  const store = new ClusterStore(client, secrets, log, process.env);
  const contents = new AskedStore(store, secrets, async (cluster) => ({
    groups: await client.call('contents', { cluster }),
  }));
  const hosted = new AskedStore(store, secrets, (cluster) =>
    client.call('listHosted', { cluster }),
  );
  const policed = new HostedPolicyBackups({ store, client, secrets, log });
  const runs = new ScheduledRuns(journal);
  const standings = new StandingStore(store, runs, policed);
  const changes = new ChangesStore(client, context.globalState, log, async (entry) =>
    (await import('./vscode/decryption')).configuredDecryption(services, entry),
  );
  const tree = new ClusterTree(store, contents, hosted, standings, changes);
  const view = vscode.window.createTreeView(views.clusters, {
    treeDataProvider: tree,
    showCollapseAll: true,
    canSelectMany: true,
    dragAndDropController: dropFiles(() => services),
  });
  const focused = new FocusedRows(view);
  const reveal = async (entry: ClusterEntry, backup?: string) => {
    const options = { select: true, focus: true };
    const node = tree.clusterNode(entry);
    if (node !== undefined) await view.reveal(node, options);
    const row = backup === undefined ? undefined : tree.backupNode(entry, backup);
    if (row !== undefined) await view.reveal(row, options);
  };
  const all = {
    ...{ context, client, log, journal, secrets, store, contents, hosted, standings, runs, reveal },
    changes,
    focusedRows: () => focused.get(),
    activities: new ActivityTree(journal, store),
    statusBar: new StatusBar({ store, standings }),
    ui: editorUi,
  };
  // Keeps the same object, so that everything sees a service that is replaced later.
  const services: Services = Object.assign(all, { schedules: new Schedules(all) });
  context.subscriptions.push(
    log,
    store,
    contents,
    hosted,
    runs,
    policed,
    standings,
    changes,
    services.statusBar,
    services.schedules,
    new Notices(services, context.globalState),
    tree,
    view,
    focused,
    view.onDidCollapseElement(({ element }) => tree.closed(element)),
    services.activities,
    vscode.window.registerTreeDataProvider(views.activity, services.activities),
    registerCommands(services),
    registerEditors(services),
    registerActivityLogs(journal),
    registerDefinitionDocuments(services),
    startHealthChecks(services, view),
    finishInterrupted(services),
    store.onDidChange(() => setContext(store)),
    { dispose: () => void client.dispose() },
  );
  setContext(store);
  void store.reload();
  void runs.refresh();
  // Returned only to this extension's tests, so that other extensions can't reach secrets or clusters.
  return context.extensionMode === vscode.ExtensionMode.Test ? services : undefined;
}

/** The last value that was set for each context key. */
const told = new Map<string, string>();

function setContext({ state, entries }: ClusterStore): void {
  const now = { [contextKeys.state]: state, [contextKeys.can]: abilitiesOf(entries) };
  for (const [key, value] of Object.entries(now)) {
    if (told.get(key) === value) continue;
    told.set(key, value);
    void vscode.commands.executeCommand('setContext', key, value);
  }
}
