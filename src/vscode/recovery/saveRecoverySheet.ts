import * as vscode from 'vscode';
import { writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { withServer, entryTitle } from '../../runtime/cluster/clusterEntry';
import { verdictSourcesOf } from '../../runtime/cluster/verdictSources';
import { recoverySheet } from '../../core/recovery/recoverySheet';
import { unreadWarning } from '../../core/recovery/sheetAdvice';
import { machineTitle } from '../../sheets/silence';
import type { Services } from '../services';
import type { ClusterArgument } from '../commands/choose';
import { messageFrom } from '../ui/messages/message';

/** *Save Recovery Sheet (Emergency Steps)…*: saves the sheet for one cluster or for all. */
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
  const { machines, store } = services;
  // One lost server must not keep the others off the page.
  const silent =
    argument?.entry === undefined ? entries.filter(({ silence }) => silence?.error) : [];
  const parts = await Promise.all(
    entries
      .filter((entry) => !silent.includes(entry))
      .map(async (entry) => {
        const { config, unopened } = entry;
        const sources = await verdictSourcesOf(config, () => store.resolve(entry, 'stored'));
        return {
          entry,
          cluster: await machines
            .of(entry)
            .call('recoverySheetCluster', { config, sources, unopened }),
        };
      }),
  );
  const clusters = parts.map(({ entry, cluster }) => ({
    ...cluster,
    system: withServer(cluster.system, entry),
  }));
  const missing =
    argument?.entry === undefined
      ? [
          ...store.problems.flatMap(({ cluster }) => cluster ?? []),
          ...silent.map(entryTitle),
          ...store.unknownMachines.map(machineTitle),
        ]
      : [];
  await writeFile(file.fsPath, recoverySheet(clusters, new Date(), missing), { mode: 0o600 });
  for (const { entry, cluster } of parts)
    await machines.of(entry).call('rememberSheet', { cluster });
  for (const settings of clusters.flatMap(({ unread = [] }) => unread)) {
    void services.ui.warn(messageFrom(unreadWarning(settings)));
  }
  // A preview would load the pictures that a server's text names.
  if (parts.some(({ entry }) => entry.server)) {
    await vscode.window.showTextDocument(file);
    return;
  }
  // The Markdown preview is an extension, which may be disabled.
  await vscode.commands
    .executeCommand('markdown.showPreview', file)
    .then(undefined, () => vscode.window.showTextDocument(file));
}
