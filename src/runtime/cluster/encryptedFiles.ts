// Encrypted files that are only made for a location.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { coreErrors, fromErrorInfo } from '../../core/errors';
import type { Manifest } from '../../core/model/model';
import { assertPassphraseOpensNewest } from '../../core/operations/backup/passphraseCheck';
import type { CopyDependencies } from '../../core/operations/copy/copyTypes';
import { writeReencrypted } from '../../core/operations/encrypt/reencrypt';
import type { BackupFolder, Clock } from '../../core/ports';
import { tablesFormatInfo } from '../../databases/safety/formatInfo';
import { rm } from '../../host/fs/retryingFs';
import { catalog } from '../../systems/catalog';
import type { CopyEncryption } from './copyEncryption';
import { loadEncryptor } from './createClusterDependencies';

/** Returns the ending of a backup's encrypted file, with the dot. */
export function encryptedEndingOf({ system, format }: Manifest): string {
  const type = catalog.find(({ id }) => id === system.kind);
  const ending = format === tablesFormatInfo.id ? tablesFormatInfo.ending : type?.ending;
  return `${ending ?? '.snap'}.gpg`;
}

/** See `EncryptionDependencies.withTemporaryFolder`. */
export async function withTemporaryFolder<T>(
  clusterFolder: string,
  to: string,
  clock: Clock,
  work: (folder: BackupFolder) => Promise<T>,
): Promise<T> {
  // The backup folder has room for a backup, and the system's temporary folder may not.
  const hash = createHash('sha256').update(to).digest('hex').slice(0, 16);
  const path = join(clusterFolder, `.reencrypting-${hash}`);
  const remove = () => rm(path, { recursive: true, force: true });
  await remove();
  return work(openBackupFolder({ folder: path, clock })).finally(remove);
}

/** See `CopyDependencies.withEncrypted`. */
export function encryptingWith(
  secrets: Exclude<CopyEncryption, string>,
  backupFolder: BackupFolder,
  name: string,
): NonNullable<CopyDependencies['withEncrypted']> {
  return async (file, to, context, work) => {
    const outcome = 'Unencrypted backups were not copied.';
    if ('error' in secrets)
      throw fromErrorInfo({ ...secrets.error, message: `${secrets.error.message} ${outcome}` });
    const { encryption, decryption } = secrets;
    if (encryption.kind === 'none') throw coreErrors.encryptionUndecided({ message: outcome });
    const deps = { encryption, decryption, encryptor: await loadEncryptor() };
    await assertPassphraseOpensNewest({ ...deps, backupFolder, name }, outcome);
    const clusterFolder = join(backupFolder.location, name);
    return withTemporaryFolder(clusterFolder, to, context.clock, async (temporary) => {
      const target = { ...deps, backupFolder: temporary, ending: encryptedEndingOf(file.manifest) };
      return work(await writeReencrypted(file, () => backupFolder.read(file), target, context));
    });
  };
}
