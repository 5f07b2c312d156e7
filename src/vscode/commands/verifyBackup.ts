import type { Backup } from '../../core/model';
import type { DecryptionSecrets } from '../../core/ports';
import type { VerifyResult } from '../../core/operations/verifySource';
import { verifiedSheet } from '../../sheets/result';
import { configuredDecryption, withDecryption } from '../decryption';
import { notifyResult } from '../notifyResult';
import { backupAt } from '../ownerOf';
import { runOperation } from '../runOperation';
import type { Services } from '../services';
import { sourceOf } from '../../app/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseBackup } from './choose';
import type { ClusterArgument } from './choose';

/** *Verify*: reads the whole backup and stores the result in its manifest. */
export async function verifyBackup(
  services: Services,
  argument?: ClusterArgument,
  given?: DecryptionSecrets,
): Promise<VerifyResult | undefined> {
  const chosen = await chooseBackup(services, argument, 'Verify which backup?');
  if (chosen === undefined) return undefined;
  const result = await verifyStored(services, chosen, given);
  const { manifest } = chosen.backup;
  const name = manifest.label ?? manifest.file;
  if (result !== undefined) tellResult(services, name, result, manifest.incomplete);
  return result;
}

/** Verifies the backups in turn. Each damaged or incomplete backup gets its own notification. */
export async function verifyBackups(
  services: Services,
  selected: readonly ClusterArgument[],
): Promise<void> {
  let whole = 0;
  for (const { backup: row } of selected) {
    if (row === undefined) continue;
    const chosen = services.store.entryOfBackup(row.manifest.id);
    const result = await verifyStored(services, chosen);
    if (result === undefined) return;
    const { label, file, incomplete } = chosen.backup.manifest;
    if (result.error === undefined && incomplete === undefined) whole += 1;
    else tellResult(services, label ?? file, result, incomplete);
  }
  if (whole === 0) return;
  const all = whole === selected.length ? `All ${whole}` : `${whole} of ${selected.length}`;
  void services.ui.info(`${all} backups are intact: all data was read, and the checksums match.`);
}

async function verifyStored(
  services: Services,
  { entry, backup }: { entry: ClusterEntry; backup: Backup },
  given?: DecryptionSecrets,
): Promise<VerifyResult | undefined> {
  const { manifest } = backup;
  const configured = given ?? (await configuredDecryption(services, entry));
  return withDecryption(services, backup.path, configured, (decryption) =>
    runOperation(services, `Verify ${manifest.label ?? manifest.file}`, 'verify', {
      source: sourceOf(entry, manifest.id),
      decryption,
    }),
  );
}

/**
 * Like `verifyBackup`, for a file path. The result is stored if the file is a backup in a vault.
 *
 * @param knownSecrets the secrets that already decrypted the file
 */
export async function verifyFile(
  services: Services,
  path: string,
  given?: DecryptionSecrets,
): Promise<VerifyResult | undefined> {
  const known = backupAt(services.store, path);
  if (known !== undefined) return verifyBackup(services, known, given);
  const result = await withDecryption(services, path, given ?? {}, (decryption) =>
    runOperation(services, `Verify ${path}`, 'verify', {
      source: { kind: 'file', path },
      decryption,
    }),
  );
  if (result !== undefined) tellResult(services, path, result);
  return result;
}

function tellResult(
  services: Services,
  name: string,
  result: VerifyResult,
  incomplete?: readonly string[],
): void {
  void notifyResult(services.ui, verifiedSheet(name, result, incomplete));
}
