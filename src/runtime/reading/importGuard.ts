import { missingDataFinder } from '../../backupFolder/missingData';
import { throwIfCancelled } from '../../core/errors';
import type { IncrementalData } from '../../core/model/incrementalData';
import type { StoredSource } from '../../core/operations/storedSource';
import { verifySource } from '../../core/operations/verifySource';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { resticErrors } from '../../restic/errors';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import { formatOfSource } from '../cluster/sourceFormat';

/**
 * @param backups the cluster's folder that a file is imported into
 * @throws `restic.noRepository`
 */
export async function assertDataIn(backups: string, data: IncrementalData | undefined) {
  const problem = data && (await missingDataFinder(backups)(data));
  if (problem === undefined) return;
  throw resticErrors.noRepository({
    message: `This is an incremental backup, whose file does not contain its data. ${problem}`,
    next: 'Run "cluster-backup export" where the backup was made, and import the exported file.',
  });
}

/** Returns what an encrypted file needs, if its manifest tells or these secrets open it. */
export async function dataOfEncryptedFile(
  source: StoredSource,
  decryption: DecryptionSecrets | undefined,
  context: RunContext,
): Promise<IncrementalData | undefined> {
  if (source.manifest !== undefined) return source.manifest.incremental;
  if (decryption?.passphrase === undefined || !source.name.endsWith('.gpg')) return undefined;
  const deps = {
    format: await formatOfSource(source),
    encryptor: await loadEncryptor(),
    decryption,
  };
  try {
    return (await verifySource(source, deps, context)).report.incremental;
  } catch {
    throwIfCancelled(context.signal);
    return undefined;
  }
}
