import { Readable } from 'node:stream';
import { readSecret } from '../config/secrets';
import type { BackupFile } from '../model/model';
import type { DecryptionSecrets, Encryptor, BackupReader } from '../ports';
import { readStart } from '../util/chunks';

/** Enough for the packets before the encrypted data, with any number of recipients, and the start of the data. */
const HEAD_BYTES = 64 * 1024;

/** The protection of a backup that is not encrypted. */
export const UNPROTECTED = 'none';

/** Something that only those know who can read a backup. */
export interface BackupSecret {
  /** The session key of an encrypted backup, or the first bytes of another. */
  bytes: Uint8Array;
  /** Equal for backups with the same kind of encryption and the same recipients. */
  protection: string;
  /** Of the given secrets, those that opened the backup. */
  openedWith: DecryptionSecrets;
}

/**
 * Reads the start of a backup. Its bytes decide whether it is encrypted, not its manifest.
 *
 * @throws `core.needsPassphrase`, `core.needsKey`, `openpgp.*`, and file system errors
 */
export async function readBackupSecret(
  backup: BackupFile,
  { backupFolder, encryptor }: { backupFolder: BackupReader; encryptor: Encryptor },
  { previousPassphrases = [], ...secrets }: DecryptionSecrets,
): Promise<BackupSecret> {
  const head = await readStart(await backupFolder.read(backup), HEAD_BYTES);
  const { kind, keyIds } = await encryptor.detect(head);
  if (kind === 'none') return { bytes: head, protection: UNPROTECTED, openedWith: {} };
  const protection = [kind, ...keyIds.toSorted()].join(' ');
  const open = async (openedWith: DecryptionSecrets) => {
    const bytes = await encryptor.sessionKey(Readable.from([head]), openedWith);
    return { bytes, protection, openedWith };
  };
  const { passphrase: given } = secrets;
  const others = new Set([given && readSecret(given).value, ...previousPassphrases]);
  let opening = open(secrets);
  for (const passphrase of others) {
    if (!passphrase || passphrase === given) continue;
    opening = opening.catch(() => open({ ...secrets, passphrase }));
  }
  return opening;
}
