import * as vscode from 'vscode';
import { aliases, commands } from '../../ids';
import { toErrorInfo } from '../../core/errors';
import type { CommandId } from '../../ids';
import { runCommand } from '../run';
import { forgetfulness } from '../secretStorage';
import type { Services } from '../services';
import type { ActivityNode } from '../tree/activityTree';
import type { ProblemNode } from '../tree/nodes';
import { FOCUSED } from '../tree/focusedRows';
import type { BackupArgument, ClusterArgument } from './choose';

/** @param selected all selected rows, if the command was run on a multiple selection */
type Handler = (
  services: Services,
  argument: unknown,
  selected: readonly unknown[],
) => Promise<void>;

const cluster =
  (run: (services: Services, argument?: ClusterArgument) => Promise<unknown>): Handler =>
  async (services, argument) => {
    await run(services, argument as ClusterArgument | undefined);
  };

const activity =
  (run: (services: Services, node?: ActivityNode) => Promise<void>): Handler =>
  (services, argument) =>
    run(services, argument as ActivityNode | undefined);

/** Wraps a command that takes a backup file: from the Explorer's menu, the editor's title bar, or a file dialog. */
const file =
  (run: (services: Services, path: string) => Promise<unknown>): Handler =>
  async (services, argument) => {
    const uri =
      argument instanceof vscode.Uri
        ? argument
        : await services.ui.openFile({ title: 'Choose a backup file', openLabel: 'Choose' });
    if (uri !== undefined) await run(services, uri.fsPath);
  };

const restore = () => import('./restoreBackup');
const verify = () => import('./verifyBackup');
const manage = () => import('./manageBackup');
const configure = () => import('./manageCluster');
const hosted = () => import('./manageBackup');
const inside = () => import('./lookInside');
const protect = () => import('./protect');
const activities = () => import('./activities');

/**
 * The handler of each command. Its code is loaded on first use, and the type makes a missing command a compile error.
 */
const table: Record<CommandId, Handler> = {
  [commands.addCluster]: async (s) => (await import('./addCluster')).addCluster(s),
  [commands.removeCluster]: cluster(async (s, a) => (await configure()).removeCluster(s, a)),
  [commands.startSchedules]: async (s) => (await configure()).startSchedules(s),
  [commands.openConfig]: async (s, argument) =>
    (await configure()).openConfig(s, argument as ClusterArgument | ProblemNode | undefined),
  [commands.refreshClusters]: cluster(async (s, a) => (await configure()).refreshClusters(s, a)),
  [commands.enterSecrets]: cluster(async (s, a) => (await configure()).enterSecrets(s, a)),
  [commands.changePassphrase]: cluster(async (s, a) =>
    (await import('./changePassphrase')).changePassphrase(s, a),
  ),
  [commands.recoverCluster]: cluster(async (s, a) =>
    (await import('./openPages')).recoverCluster(s, a),
  ),
  [commands.editRetention]: cluster(async (s, a) =>
    (await import('./openPages')).editRetention(s, a),
  ),
  [commands.pruneCluster]: cluster(async (s, a) =>
    (await import('./pruneCluster')).pruneCluster(s, a),
  ),
  [commands.showState]: cluster(async (s, a) => (await import('./openPages')).showState(s, a)),
  [commands.editPolicy]: cluster(async (s, a) => (await import('./openPages')).editPolicy(s, a)),
  [commands.createBackup]: cluster(async (s, a) =>
    (await import('./createBackup')).createBackup(s, a),
  ),
  [commands.backUpItem]: cluster(async (s, a) => (await import('./createBackup')).backUpItem(s, a)),
  [commands.backUpHere]: cluster(async (s, a) => (await import('./createBackup')).backUpHere(s, a)),
  [commands.compareDefinition]: cluster(async (s, a) =>
    (await import('./compareDefinition')).compareDefinition(s, a),
  ),
  [commands.openBackup]: cluster(async (s, a) => (await manage()).openBackup(s, a)),
  [commands.lookInside]: cluster(async (s, a) => (await inside()).lookInside(s, a)),
  [commands.compareBackup]: async (s, a, selected) => {
    const [first = a, second] = selected as ClusterArgument[];
    await (await inside()).compareBackup(s, first as ClusterArgument | undefined, second);
  },
  [commands.verifyBackup]: async (s, a, selected) => {
    const { verifyBackup, verifyBackups } = await verify();
    if (selected.length > 1) await verifyBackups(s, selected as ClusterArgument[]);
    else await verifyBackup(s, a as ClusterArgument | undefined);
  },
  [commands.verifyFile]: file(async (s, path) => (await verify()).verifyFile(s, path)),
  [commands.restoreBackup]: cluster(async (s, a) =>
    (await restore()).restoreBackup(s, a, { dryRun: false }),
  ),
  [commands.planRestore]: cluster(async (s, a) =>
    (await restore()).restoreBackup(s, a, { dryRun: true }),
  ),
  [commands.restoreFile]: file(async (s, path) => (await restore()).restoreFile(s, path)),
  [commands.takeFile]: file(async (s, path) => (await import('./dropFile')).takeFile(s, path)),
  [commands.rehearseRestore]: cluster(async (s, a) => (await protect()).rehearseRestore(s, a)),
  [commands.copyBackups]: cluster(async (s, a) => (await protect()).copyBackupsNow(s, a)),
  [commands.saveRecoverySheet]: cluster(async (s, a) => (await protect()).saveRecoverySheet(s, a)),
  [commands.labelBackup]: cluster(async (s, a) => (await manage()).labelBackup(s, a)),
  [commands.pinBackup]: cluster(async (s, a) =>
    (await import('./manageBackup')).pinBackup(s, a, true),
  ),
  [commands.unpinBackup]: cluster(async (s, a) =>
    (await import('./manageBackup')).pinBackup(s, a, false),
  ),
  [commands.deleteBackup]: async (s, argument, selected) => {
    const rows = (argument === FOCUSED ? s.focusedRows() : selected) as BackupArgument[];
    const row = argument === FOCUSED ? rows[0] : (argument as BackupArgument | undefined);
    const { deleteBackup } = await import('./deleteBackup');
    if (argument !== FOCUSED) return deleteBackup(s, row, rows);
    const backups = rows.filter(({ backup, hosted }) => backup ?? hosted);
    if (backups.length > 0) await deleteBackup(s, backups[0], backups);
    else if (row !== undefined && 'kind' in row && row.kind === 'cluster') {
      await (await configure()).removeCluster(s, row);
    }
  },
  [commands.revealBackup]: cluster(async (s, a) => (await manage()).revealBackup(s, a)),
  [commands.copyBackupPath]: cluster(async (s, a) => (await manage()).copyBackupPath(s, a)),
  [commands.exportBackup]: cluster(async (s, a) => (await manage()).exportBackup(s, a)),
  [commands.fetchHosted]: cluster(async (s, a) => (await hosted()).fetchHosted(s, a)),
  [commands.copyHostedId]: cluster(async (s, a) => (await hosted()).copyHostedId(s, a)),
  [commands.cancelActivity]: activity(async (s, n) => (await activities()).cancelActivity(s, n)),
  [commands.showActivityLog]: activity(async (s, n) => (await activities()).showActivityLog(s, n)),
  [commands.showLog]: (services) => {
    services.log.show();
    return Promise.resolve();
  },
};

/** Read-only commands, which may run in an untrusted workspace. */
const untrusted = new Set<CommandId>([commands.showLog, commands.showActivityLog]);

export function registerCommands(services: Services): vscode.Disposable {
  prepareSecrets(services);
  const named = Object.entries(aliases).map(([old, id]) => [old, table[id]] as const);
  const registrations = [...Object.entries(table), ...named].map(([id, handler]) =>
    vscode.commands.registerCommand(id, (argument: unknown, selected: unknown) =>
      runCommand(services, id, () => handler(services, argument, rowsOf(selected)), {
        untrusted: untrusted.has(id as CommandId),
      }),
    ),
  );
  return vscode.Disposable.from(...registrations);
}

/**
 * Returns the rows of a multiple selection. VS Code also passes a single row here, and other menus pass unrelated
 * values.
 */
function rowsOf(selected: unknown): readonly unknown[] {
  return Array.isArray(selected) && selected.length > 1 ? selected : [];
}

/** Lets the secret store try passphrases on backups, and checks whether VS Code stores secrets permanently. */
function prepareSecrets({ client, context, log, secrets }: Services): void {
  secrets.tryPassphrase = async (of, decryption) => {
    const tried = await client.call('tryPassphrases', { ...of, decryption, newest: true });
    return tried[0];
  };
  forgetfulness(context).then(
    (why) => (secrets.forgetful = why),
    (error: unknown) => log.warn(`Secret storage is not available: ${toErrorInfo(error).message}`),
  );
}
