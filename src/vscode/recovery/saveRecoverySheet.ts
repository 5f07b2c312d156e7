import * as vscode from 'vscode';
import { writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { judgedCluster, verdictSourcesOf } from '../../runtime/cluster/verdictSources';
import { withUnopened } from '../../core/backups/observations';
import { verdictOf } from '../../core/verdict/verdict';
import { describeCopyRemotes } from '../../runtime/storage/copyRemotes';
import { rememberSheet } from '../../runtime/state/printedSheets';
import { userFolders } from '../../runtime/environment/userFolders';
import { recoverySheet, recoverySheetCluster } from '../../core/recovery/recoverySheet';
import { unreadWarning } from '../../core/recovery/sheetAdvice';
import type { Services } from '../services';
import type { ClusterArgument } from '../commands/choose';
import { messageFrom } from '../ui/messages/message';
import { storageAddressesOf } from '../../core/recovery/repositorySteps';

/** *Save Recovery Sheet…*: saves the sheet for one cluster or for all. */
export async function saveRecoverySheet(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const entries = argument?.entry === undefined ? services.store.entries : [argument.entry];
  const file = await services.ui.saveFile({
    title: 'Save the recovery sheet',
    saveLabel: 'Save',
    // By default VS Code would suggest the backup folder, but the sheet is needed when that folder is lost.
    defaultUri: vscode.Uri.file(join(homedir(), 'cluster-backup-recovery.md')),
    filters: { Markdown: ['md'] },
  });
  if (file === undefined) return;
  const { env } = process;
  const addresses = entries.flatMap(({ config }) => storageAddressesOf(config));
  const access = await describeCopyRemotes(addresses, env);
  const clusters = await Promise.all(
    entries.map(async (entry) => {
      const { config, definition } = entry;
      const resolve = () => services.store.resolve(entry, services.secrets.stored);
      const sources = await verdictSourcesOf(config, resolve);
      const list = await services.client.call('clusterBackups', {
        ...sources,
        locations: 'always',
      });
      const now = new Date();
      const verdict = verdictOf(withUnopened(list, entry.unopened), judgedCluster(config), now);
      return recoverySheetCluster(config, definition, { list, verdict, now, access, env });
    }),
  );
  const missing =
    argument?.entry === undefined
      ? services.store.problems.flatMap(({ cluster }) => cluster ?? [])
      : [];
  await writeFile(file.fsPath, recoverySheet(clusters, new Date(), missing), { mode: 0o600 });
  await rememberSheet(userFolders(env).state, clusters, new Date());
  for (const settings of clusters.flatMap(({ unread = [] }) => unread)) {
    void services.ui.warn(messageFrom(unreadWarning(settings)));
  }
  // The Markdown preview is an extension, which may be disabled.
  await vscode.commands
    .executeCommand('markdown.showPreview', file)
    .then(undefined, () => vscode.window.showTextDocument(file));
}
