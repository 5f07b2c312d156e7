import * as vscode from 'vscode';
import { backupEditor, type CommandId, commands, paletteAliases } from '../ids';
import { toErrorInfo } from '../core/errors';
import { THIS_MACHINE } from '../runtime/cluster/clusterEntry';
import { pathOnDisk } from './documents/pathOnDisk';
import { runCommand, withCurrentEntry } from './commands/runCommand';
import { checkSecretPersistence } from './secrets/secretStore';
import type { Services } from './services';
import type { ActivityNode } from './activity/activityTree';
import type { ProblemNode } from './tree/nodes';
import { FOCUSED } from './tree/focusedRows';
import type { ClusterArgument } from './commands/choose';
import type { SettingName } from '../flows/setup/change/changeSetting';
import type { SearchRow } from './history/searchRows';

/** @param selected all selected rows, if the command was run on a multiple selection */
type Handler = (
  services: Services,
  argument: unknown,
  selected: readonly unknown[],
) => Promise<unknown>;

const clusterCommand =
  (run: (services: Services, argument?: ClusterArgument) => Promise<unknown>): Handler =>
  async (services, argument) => {
    await run(services, argument as ClusterArgument | undefined);
  };

const settingCommand = (setting: SettingName) =>
  clusterCommand(async (s, a) =>
    (await import('./status/changeCluster')).changeCluster(s, setting, a),
  );

const activityCommand =
  (run: (services: Services, node?: ActivityNode) => Promise<void>): Handler =>
  (services, argument) =>
    run(services, argument as ActivityNode | undefined);

/** Wraps a command that takes a backup file: from the Explorer's menu, the editor's title bar, or a file dialog. */
const fileCommand =
  (run: (services: Services, path: string) => Promise<unknown>): Handler =>
  async (services, argument) => {
    const uri =
      argument instanceof vscode.Uri
        ? argument
        : await services.ui.openFile({ title: 'Choose a backup file', openLabel: 'Choose' });
    await run(services, pathOnDisk(uri));
  };

const loadRestore = () => import('./restore/restoreBackup');
const loadTables = () => import('./databases/tableCommands');
const loadVerify = () => import('./backup/verifyBackup');
const loadManageBackup = () => import('./backup/manageBackup');
const loadManageCluster = () => import('./clusters/manageCluster');
const loadManageServer = () => import('./servers/manageServer');
const loadSearch = () => import('./history/searchBackups');
const loadActivities = () => import('./activity/activities');

/**
 * The handler of each command. Its code is loaded on first use, and the type makes a missing command a compile error.
 */
const HANDLERS: Record<CommandId, Handler> = {
  [commands.addCluster]: clusterCommand(async (s, a) =>
    (await import('./clusters/addCluster')).addCluster(s, a),
  ),
  [commands.recoverFromLocation]: clusterCommand(async (s, a) =>
    (await import('./clusters/recoverFromLocation')).recoverFromLocation(s, a),
  ),
  [commands.addServer]: async (s) => (await import('./servers/addServer')).addServer(s),
  [commands.connectServer]: clusterCommand(async (s, a) =>
    (await loadManageServer()).connectServer(s, a),
  ),
  [commands.updateServer]: clusterCommand(async (s, a) =>
    (await loadManageServer()).updateServer(s, a),
  ),
  [commands.recoverServer]: clusterCommand(async (s, a) =>
    (await loadManageServer()).recoverServer(s, a),
  ),
  [commands.removeServer]: clusterCommand(async (s, a) =>
    (await loadManageServer()).removeServer(s, a),
  ),
  [commands.removeCluster]: clusterCommand(async (s, a) =>
    (await loadManageCluster()).removeCluster(s, a),
  ),
  [commands.changeConnection]: settingCommand('connection'),
  [commands.renameCluster]: settingCommand('name'),
  [commands.moveBackups]: settingCommand('backupFolder'),
  [commands.removeLocation]: settingCommand('location'),
  [commands.removeRecipient]: settingCommand('recipient'),
  [commands.setUpSchedules]: clusterCommand(async (s, a) =>
    (await import('./schedules/setUpSchedules')).setUpSchedules(s, a),
  ),
  [commands.openConfig]: async (s, argument) =>
    (await loadManageCluster()).openConfig(
      s,
      argument as ClusterArgument | ProblemNode | undefined,
    ),
  [commands.refreshClusters]: clusterCommand(async (s, a) =>
    (await loadManageCluster()).refreshClusters(s, a),
  ),
  [commands.enterSecrets]: clusterCommand(async (s, a) =>
    (await loadManageCluster()).enterSecrets(s, a),
  ),
  [commands.changePassphrase]: clusterCommand(async (s, a) =>
    (await import('./encryption/changePassphrase')).changePassphrase(s, a),
  ),
  [commands.encryptBackups]: clusterCommand(async (s, a) =>
    (await import('./encryption/encryptBackups')).encryptBackups(s, a),
  ),
  [commands.recoverCluster]: clusterCommand(async (s, a) =>
    (await import('./recovery/recoverCluster')).recoverCluster(s, a),
  ),
  [commands.resolveRestore]: clusterCommand(async (s, a) =>
    (await import('./restore/resolveRestore')).resolveRestore(s, a),
  ),
  [commands.pruneCluster]: clusterCommand(async (s, a) =>
    (await import('./policy/pruneCluster')).pruneCluster(s, a),
  ),
  [commands.chooseFolders]: clusterCommand(async (s, a) =>
    (await import('./clusters/chooseFolders')).chooseFolders(s, a),
  ),
  [commands.getRestic]: async (s, a) =>
    (await import('./clusters/getRestic')).getRestic(s, a as ClusterArgument | undefined),
  [commands.allowRelay]: clusterCommand(async (s, a) =>
    (await import('./clusters/allow')).allow(s, 'relay', a),
  ),
  [commands.allowIncremental]: clusterCommand(async (s, a) =>
    (await import('./clusters/allow')).allow(s, 'incremental', a),
  ),
  [commands.allowSecretValues]: clusterCommand(async (s, a) =>
    (await import('./clusters/allow')).allow(s, 'secretValues', a),
  ),
  [commands.dumpDatabases]: clusterCommand(async (s, a) =>
    (await import('./clusters/dumpDatabases')).dumpDatabases(s, a),
  ),
  [commands.acknowledgeLoss]: clusterCommand(async (s, a) =>
    (await loadManageCluster()).acknowledgeLoss(s, a),
  ),
  [commands.addRecipient]: clusterCommand(async (s, a) =>
    (await import('./clusters/addRecipient')).addRecipient(s, a),
  ),
  [commands.testNotification]: clusterCommand(async (s, a) =>
    (await import('./schedules/testNotification')).sendTestNotification(s, a),
  ),
  [commands.showOverview]: clusterCommand(async (s, a) =>
    (await import('./overview/overviewPanel')).showOverview(s, a),
  ),
  [commands.showProtection]: clusterCommand(async (s, a) =>
    (await import('./status/clusterPanel')).showClusterPage(s, a),
  ),
  [commands.showState]: clusterCommand(async (s, a) =>
    a !== undefined && ('error' in a || 'backup' in a)
      ? (await import('./status/explainProblem')).explainProblem(s, a)
      : (await import('./overview/overviewPanel')).showOverview(s, a),
  ),
  [commands.editPolicy]: clusterCommand(async (s, a) =>
    (await import('./status/clusterPanel')).editPolicy(s, a),
  ),
  [commands.createBackup]: clusterCommand(async (s, a) =>
    (await import('./backup/createBackup')).createBackup(s, a, { quick: true }),
  ),
  [commands.backUpWithOptions]: clusterCommand(async (s, a) =>
    (await import('./backup/createBackup')).createBackup(s, a, { quick: false }),
  ),
  [commands.backUpItem]: clusterCommand(async (s, a) =>
    (await import('./backup/createBackup')).backUpSingleObject(s, a),
  ),
  [commands.restoreItem]: clusterCommand(async (s, a) =>
    (await loadRestore()).restoreSingleObject(s, a),
  ),
  [commands.rollBack]: clusterCommand(async (s, a) =>
    (await import('./restore/rollBack')).rollBack(s, a),
  ),
  [commands.backUpHere]: clusterCommand(async (s, a) =>
    (await import('./backup/createBackup')).backUpFromSelectedServer(s, a),
  ),
  [commands.openItem]: clusterCommand(async (s, a) =>
    (await import('./contents/openLiveObject')).openLiveObject(s, a),
  ),
  [commands.compareDefinition]: clusterCommand(async (s, a) =>
    (await import('./contents/compareDefinition')).compareDefinition(s, a),
  ),
  [commands.openBackup]: clusterCommand(async (s, a) =>
    (await import('./contents/openBackup')).openBackup(s, a),
  ),
  [commands.compareBackup]: async (s, a, selected) => {
    const [first = a, second] = (selected as ClusterArgument[]).filter(
      (row) => !row.backup?.hosted,
    );
    const { compareBackup } = await import('./contents/compareBackups');
    await compareBackup(s, first as ClusterArgument | undefined, second);
  },
  [commands.openAtTime]: clusterCommand(async (s, a) =>
    (await import('./history/openAtTime')).openAtTime(s, a),
  ),
  [commands.closeAtTime]: async (s, a) => (await import('./history/openAtTime')).closeAtTime(s, a),
  [commands.showHistory]: clusterCommand(async (s, a) =>
    (await import('./history/showHistory')).showHistory(s, a),
  ),
  [commands.searchBackups]: clusterCommand(async (s, a) =>
    (await loadSearch()).searchBackups(s, a),
  ),
  [commands.openSearchResult]: async (s, row) => {
    await (await loadSearch()).openSearchResult(s, row as SearchRow | undefined);
  },
  [commands.closeSearch]: async () => (await loadSearch()).closeSearch(),
  [commands.verifyBackup]: async (s, a, selected) => {
    const { verifyBackup, verifyBackups } = await loadVerify();
    if (selected.length > 1) await verifyBackups(s, selected as ClusterArgument[]);
    else await verifyBackup(s, a as ClusterArgument | undefined);
  },
  [commands.openFile]: fileCommand(async (_, path) =>
    vscode.commands.executeCommand('vscode.openWith', vscode.Uri.file(path), backupEditor),
  ),
  [commands.verifyFile]: fileCommand(async (s, path) =>
    (await loadVerify()).verifyFile(s, THIS_MACHINE, path),
  ),
  [commands.restoreBackup]: clusterCommand(async (s, a) =>
    (await loadRestore()).restoreBackup(s, a, { dryRun: false }),
  ),
  [commands.planRestore]: clusterCommand(async (s, a) =>
    (await loadRestore()).restoreBackup(s, a, { dryRun: true }),
  ),
  [commands.restoreSecret]: clusterCommand(async (s, a) =>
    (await import('./restore/restoreSecret')).restoreSecret(s, a),
  ),
  [commands.restoreThis]: async (s) => (await import('./restore/restoreThis')).restoreThis(s),
  [commands.undoChanges]: clusterCommand(async (s, a) =>
    (await import('./restore/undoChanges')).undoChanges(s, a),
  ),
  [commands.restoreFile]: fileCommand(async (s, path) =>
    (await import('./restore/restoreFile')).restoreFile(s, THIS_MACHINE, path),
  ),
  [commands.importFile]: fileCommand(async (s, path) =>
    (await import('./import/importFile')).importFile(s, path),
  ),
  [commands.openDatabase]: clusterCommand(async (s, a) =>
    (await import('./databases/openDatabase')).openDatabase(s, a),
  ),
  [commands.restoreTable]: clusterCommand(async (s, a) => (await loadTables()).restorePart(s, a)),
  [commands.restoreDatabase]: clusterCommand(async (s, a) =>
    (await loadTables()).restorePart(s, a, { isWhole: true }),
  ),
  [commands.saveTable]: clusterCommand(async (s, a) =>
    (await loadTables()).chooseAndSaveTable(s, a),
  ),
  [commands.rehearseRestore]: clusterCommand(async (s, a) =>
    (await import('./restore/rehearseRestore')).rehearseRestore(s, a),
  ),
  [commands.refillFolder]: clusterCommand(async (s, a) =>
    (await import('./copies/refillFolder')).refillFolder(s, a),
  ),
  [commands.addLocation]: clusterCommand(async (s, a) =>
    (await import('./copies/addLocation')).addLocation(s, a),
  ),
  [commands.enterBucketKeys]: clusterCommand(async (s, a) =>
    (await import('./copies/bucketKeys')).enterBucketKeys(s, a),
  ),
  [commands.copyBackups]: clusterCommand(async (s, a) =>
    (await import('./copies/copyBackups')).copyBackupsNow(s, a),
  ),
  [commands.saveRecoverySheet]: clusterCommand(async (s, a) =>
    (await import('./recovery/saveRecoverySheet')).saveRecoverySheet(s, a),
  ),
  [commands.labelBackup]: clusterCommand(async (s, a) =>
    (await loadManageBackup()).labelBackup(s, a),
  ),
  [commands.pinBackup]: clusterCommand(async (s, a) =>
    (await import('./backup/manageBackup')).pinBackup(s, a, true),
  ),
  [commands.unpinBackup]: clusterCommand(async (s, a) =>
    (await import('./backup/manageBackup')).pinBackup(s, a, false),
  ),
  [commands.deleteBackup]: async (s, argument, selected) => {
    const rows = (argument === FOCUSED ? s.focusedRows() : selected) as ClusterArgument[];
    const row = argument === FOCUSED ? rows[0] : (argument as ClusterArgument | undefined);
    const { deleteBackup } = await import('./backup/deleteBackup');
    if (argument !== FOCUSED) return deleteBackup(s, row, rows);
    const backups = rows.filter(({ backup }) => backup);
    if (backups.length > 0) await deleteBackup(s, backups[0], backups);
    else if (row !== undefined && 'kind' in row && row.kind === 'cluster') {
      await (await loadManageCluster()).removeCluster(s, row);
    }
  },
  [commands.revealBackup]: clusterCommand(async (s, a) =>
    (await loadManageBackup()).revealBackup(s, a),
  ),
  [commands.copyBackupPath]: clusterCommand(async (s, a) =>
    (await loadManageBackup()).copyBackupPath(s, a),
  ),
  [commands.exportBackup]: clusterCommand(async (s, a) =>
    (await loadManageBackup()).exportBackup(s, a),
  ),
  [commands.fetchHosted]: clusterCommand(async (s, a) =>
    (await import('./backup/downloadBackup')).downloadBackup(s, a),
  ),
  [commands.copyHostedId]: clusterCommand(async (s, a) =>
    (await loadManageBackup()).copyBackupId(s, a),
  ),
  [commands.cancelActivity]: activityCommand(async (s, n) =>
    (await loadActivities()).cancelActivity(s, n),
  ),
  [commands.showActivityLog]: activityCommand(async (s, n) =>
    (await loadActivities()).showActivityLog(s, n),
  ),
  [commands.compareFiles]: async (s, _, selected) =>
    (await import('./contents/compareBackups')).compareFiles(s, selected),
  [commands.showLog]: (services) => {
    services.log.show();
    return Promise.resolve();
  },
};

/** Read-only commands, which may run in an untrusted workspace. */
const ALLOWED_UNTRUSTED = new Set<CommandId>([
  commands.openFile,
  commands.showLog,
  commands.showActivityLog,
]);

export function registerCommands(services: Services): vscode.Disposable {
  prepareSecrets(services);
  const ownIds = Object.values(commands).map((id) => [id, id] as const);
  const allIds = [...ownIds, ...Object.entries(paletteAliases)];
  const registrations = allIds.map(([id, target]) => {
    const handler = HANDLERS[target];
    return vscode.commands.registerCommand(id, (argument: unknown, selected: unknown) =>
      runCommand(services, id, () => handler(services, argument, multiSelectionOf(selected)), {
        untrusted: ALLOWED_UNTRUSTED.has(target),
        // By then, the keyboard focus may be on another row.
        ...(argument !== FOCUSED && {
          retry: () => {
            const current = (row: unknown) => withCurrentEntry(services, row);
            return handler(services, current(argument), multiSelectionOf(selected).map(current));
          },
        }),
      }),
    );
  });
  return vscode.Disposable.from(...registrations);
}

/**
 * Returns the rows of a multiple selection. VS Code also passes a single row here, and other menus pass unrelated
 * values.
 */
function multiSelectionOf(selected: unknown): readonly unknown[] {
  return Array.isArray(selected) && selected.length > 1 ? selected : [];
}

/** Reports secrets that VS Code has lost or may lose. */
function prepareSecrets(services: Services): void {
  const { context, log } = services;
  const { secrets } = services.machines.local;
  secrets.onLost = () =>
    void runCommand(services, commands.enterSecrets, async () =>
      (await import('./encryption/lostSecrets')).reportLostSecrets(services),
    );

  checkSecretPersistence(context).then(
    (reason) => (secrets.persistenceWarning = reason),
    (error: unknown) => log.warn(`Secret storage is not available: ${toErrorInfo(error).message}`),
  );
}
