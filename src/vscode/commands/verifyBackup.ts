import type { DecryptionSecrets } from '../../core/ports';
import type { VerifyResult } from '../../core/operations/verify/verifySource';
import { verifyResultSheet } from '../../sheets/result';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { notifyResult } from '../ui/notifyResult';
import { findBackupByPath } from '../store/findByPath';
import { runOperation } from './runOperation';
import type { Services } from '../services';
import { backupSourceOf } from '../../app/clusterEntry';
import type { ListedBackup } from '../store/clusterStore';
import { chooseBackup } from './choose';
import type { ClusterArgument } from './choose';

/** *Verify*: reads the whole backup and stores the result in its manifest. */
export async function verifyBackup(
  services: Services,
  argument?: ClusterArgument,
  knownSecrets?: DecryptionSecrets,
): Promise<VerifyResult | undefined> {
  const chosen = await chooseBackup(services, argument, 'Verify which backup?');
  if (chosen === undefined) return undefined;
  const result = await verifyStored(services, chosen, knownSecrets);
  const { manifest } = chosen.backup.files[0];
  const name = manifest.label ?? manifest.file;
  if (result !== undefined) notifyVerifyResult(services, name, result, manifest.incomplete);
  return result;
}

/** Verifies the backups in turn. Each damaged or incomplete backup gets its own notification. */
export async function verifyBackups(
  services: Services,
  selected: readonly ClusterArgument[],
): Promise<void> {
  let intactCount = 0;
  for (const { backup: row } of selected) {
    if (row === undefined) continue;
    const chosen = services.store.entryOfBackup(row.id);
    const result = await verifyStored(services, chosen);
    if (result === undefined) return;
    const { label, file, incomplete } = chosen.backup.files[0].manifest;
    if (result.error === undefined && incomplete === undefined) intactCount += 1;
    else notifyVerifyResult(services, label ?? file, result, incomplete);
  }
  if (intactCount === 0) return;
  const all =
    intactCount === selected.length ? `All ${intactCount}` : `${intactCount} of ${selected.length}`;
  void services.ui.info(`${all} backups are intact: all data was read, and the checksums match.`);
}

async function verifyStored(
  services: Services,
  { entry, backup }: ListedBackup,
  knownSecrets?: DecryptionSecrets,
): Promise<VerifyResult | undefined> {
  const { manifest, path } = backup.files[0];
  const configured = knownSecrets ?? (await configuredDecryption(services, entry));
  return withDecryption(services, path, configured, (decryption) =>
    runOperation(services, `Verify ${manifest.label ?? manifest.file}`, 'verify', {
      source: backupSourceOf(entry, manifest.id),
      decryption,
    }),
  );
}

/**
 * Like `verifyBackup`, for a file path. The result is stored if the file is a backup in a backup folder.
 *
 * @param knownSecrets the secrets that already decrypted the file
 */
export async function verifyFile(
  services: Services,
  path: string,
  knownSecrets?: DecryptionSecrets,
): Promise<VerifyResult | undefined> {
  const folderBackup = findBackupByPath(services.store, path);
  if (folderBackup !== undefined) return verifyBackup(services, folderBackup, knownSecrets);
  const result = await withDecryption(services, path, knownSecrets ?? {}, (decryption) =>
    runOperation(services, `Verify ${path}`, 'verify', {
      source: { kind: 'file', path },
      decryption,
    }),
  );
  if (result !== undefined) notifyVerifyResult(services, path, result);
  return result;
}

function notifyVerifyResult(
  services: Services,
  name: string,
  result: VerifyResult,
  incomplete?: readonly string[],
): void {
  void notifyResult(services.ui, verifyResultSheet(name, result, incomplete));
}
