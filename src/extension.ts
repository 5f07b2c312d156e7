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

/** Puts the extension together; waits for no network and no disk. */
export function activate(context: vscode.ExtensionContext): Services | undefined {
  const log = vscode.window.createOutputChannel('Cluster Backup', { log: true });
  const { activities, state } = userFolders(process.env);
  /** The folder of this window that has clusters of its own. */
  const from = (): string | undefined =>
    vscode.workspace.workspaceFolders
      ?.map(({ uri }) => uri.fsPath)
      .find((folder) => store.entries.some(({ config }) => dirname(config.file) === folder));
  const journal = lateActivities(activities, from);
  const client = new OperationsClient(
    context.asAbsolutePath('dist/workers'),
    {
      ...{ activities, state, by: activityOwner('editor'), env: { ...process.env } },
      // Read anew for each process.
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
  // The same object: what is put into it later, all see.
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
  // Handed to tests of this extension only; nothing else gets at secrets or clusters.
  return context.extensionMode === vscode.ExtensionMode.Test ? services : undefined;
}

/** What was told last. */
const told = new Map<string, string>();

function setContext({ state, entries }: ClusterStore): void {
  const now = { [contextKeys.state]: state, [contextKeys.can]: abilitiesOf(entries) };
  for (const [key, value] of Object.entries(now)) {
    if (told.get(key) === value) continue;
    told.set(key, value);
    void vscode.commands.executeCommand('setContext', key, value);
  }
}
