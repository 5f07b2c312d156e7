import { platformPartOf } from '../../core/backups/backup';
import { earlierDownload } from '../../core/backups/platformBackups';
import { type BackupFile, type HostedBackup, labelProblem } from '../../core/model/model';
import { commands } from '../../ids';
import { newBackupSheet } from '../../sheets/result';
import { spanText } from '../../text/figures';
import type { ClusterArgument } from '../commands/choose';
import { chooseAnyBackup } from '../commands/chooseAnyBackup';
import { runOperation } from '../commands/runOperation';
import { editorErrors } from '../editorErrors';
import { withDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { notify } from '../ui/messages/notify';
import { resultMessage } from '../ui/messages/resultMessage';

/** Downloads a backup from the platform into the backup folder, where it is verified and encrypted like any other. */
export async function downloadBackup(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const chosen = await chooseAnyBackup(services, argument, {
    placeHolder: 'Select a backup to download to the backup folder',
    action: 'platform',
  });
  const hosted = platformPartOf(chosen.backup);
  if (hosted === undefined) return;
  const { entry } = chosen;
  const { ui } = services;
  const { name } = hosted;
  if (hosted.fetch !== true) {
    const reason = hosted.fetch ?? `${entry.definition.title} does not allow it to be downloaded.`;
    throw editorErrors.notFetchable({ message: `${name} can't be downloaded: ${reason}` });
  }
  const label = await ui.input({
    title: `Download ${name}`,
    prompt: 'Enter a label for the backup, or press Enter to skip.',
    validateInput: (value) => labelProblem(value),
  });
  const start = performance.now();
  const backup = await download(services, entry, hosted, label === '' ? undefined : label);
  const took = spanText((performance.now() - start) / 1000);
  const done = `Downloaded ${name} to the backup folder of ${entry.config.name}`;
  const [level, message] = resultMessage(newBackupSheet(done, backup, took));
  notify(ui[level], message, ['Open', commands.openBackup, { entry, backup: backup.manifest }]);
}

/** Returns a backup's file in the backup folder, after a download if necessary. */
export async function downloadedBackup(
  services: Services,
  entry: ClusterEntry,
  hosted: HostedBackup,
): Promise<BackupFile> {
  return earlierDownload(entry.backups, hosted) ?? download(services, entry, hosted);
}

async function download(
  services: Services,
  entry: ClusterEntry,
  { id, name }: HostedBackup,
  label?: string,
): Promise<BackupFile> {
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  return withDecryption(services, entry, name, {}, (decryption) =>
    runOperation(services, entry, `Download ${name}`, 'fetchHosted', {
      cluster,
      id,
      label,
      // The cluster's own passphrase is tried first.
      ...(Object.keys(decryption).length > 0 && { decryption }),
    }),
  );
}
