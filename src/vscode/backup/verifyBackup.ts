import { basename } from 'node:path';
import { mayReplace } from '../../core/backups/policyBackup';
import type { DecryptionSecrets } from '../../core/ports';
import type { VerifyResult } from '../../core/operations/verifySource';
import { verifyResultSheet } from '../../sheets/result';
import { backupDisplayName } from '../../sheets/backup';
import { timeText } from '../../text/localTime';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { withOwnDamageReport } from '../status/problemNotifier';
import { type CommandButton, notify } from '../ui/messages/notify';
import { resultMessage } from '../ui/messages/resultMessage';
import { commands } from '../../ids';
import { backupName } from '../tree/backupItem';
import { findBackupByPath } from '../store/findByPath';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import { backupSourceOf, type OnMachine } from '../../runtime/cluster/clusterEntry';
import type { ListedBackup } from '../store/clusterStore';
import { chooseBackup, type ClusterArgument } from '../commands/choose';
import { FIX_BUTTONS } from '../ui/messages/fixButtons';

/** *Verify*: reads the whole backup and stores the result in its manifest. */
export async function verifyBackup(
  services: Services,
  argument?: ClusterArgument,
  knownSecrets?: DecryptionSecrets,
): Promise<VerifyResult> {
  const chosen = await chooseBackup(services, argument, 'Verify which backup?');
  const result = await verifyStored(services, chosen, knownSecrets);
  notifyVerified(services, chosen, result);
  return result;
}

/** Verifies the backups in turn. Each damaged or incomplete backup gets its own notification. */
export async function verifyBackups(
  services: Services,
  selected: readonly ClusterArgument[],
): Promise<void> {
  let intactCount = 0;
  for (const { entry, backup: row } of selected) {
    if (entry === undefined || row === undefined || row.hosted) continue;
    const chosen = services.store.entryOfBackup(entry, row.id);
    const result = await verifyStored(services, chosen);
    const { incomplete } = chosen.backup.files[0].manifest;
    if (result.error === undefined && incomplete === undefined) intactCount += 1;
    else notifyVerified(services, chosen, result);
  }
  if (intactCount === 0) return;
  const all =
    intactCount === selected.length ? `All ${intactCount}` : `${intactCount} of ${selected.length}`;
  void services.ui.info(`${all} backups are intact.`);
}

async function verifyStored(
  services: Services,
  { entry, backup }: ListedBackup,
  knownSecrets?: DecryptionSecrets,
): Promise<VerifyResult> {
  const { manifest, path } = backup.files[0];
  const configured = knownSecrets ?? (await configuredDecryption(services, entry));
  return withDecryption(services, entry, path, configured, (decryption) =>
    withOwnDamageReport(
      backup.id,
      runOperation(services, entry, `Verify ${backupDisplayName(manifest, timeText)}`, 'verify', {
        source: backupSourceOf(entry, manifest.id),
        decryption,
      }),
    ),
  );
}

/**
 * Like `verifyBackup`, for a file path. The result is stored if the file is a backup in a backup folder.
 *
 * @param knownSecrets the secrets that already decrypted the file
 */
export async function verifyFile(
  services: Services,
  on: OnMachine,
  path: string,
  knownSecrets?: DecryptionSecrets,
): Promise<VerifyResult> {
  const folderBackup = findBackupByPath(services.store, on, path);
  if (folderBackup !== undefined) return verifyBackup(services, folderBackup, knownSecrets);
  const result = await withDecryption(services, on, path, knownSecrets ?? {}, (decryption) =>
    runOperation(services, on, `Verify ${path}`, 'verify', {
      source: { kind: 'file', path },
      decryption,
    }),
  );
  const [level, message] = resultMessage(verifyResultSheet(basename(path), result));
  void services.ui[level](message);
  return result;
}

function notifyVerified({ ui, store }: Services, chosen: ListedBackup, result: VerifyResult): void {
  const { entry, backup } = chosen;
  const { incomplete } = backup.files[0].manifest;
  const name = `"${backupName(backup)}"`;
  const [level, message] = resultMessage(verifyResultSheet(name, result, incomplete));
  const button: CommandButton =
    level === 'error'
      ? ['Back Up Now', commands.createBackup, { entry }]
      : ['Open', commands.openBackup, chosen];
  const current = store.findBackup(entry, backup.id)?.backup;
  const replace: CommandButton[] =
    level === 'error' && current && mayReplace(current)
      ? [[FIX_BUTTONS.replace.title, FIX_BUTTONS.replace.command, { entry }]]
      : [];
  notify(ui[level], message, ...replace, button);
}
