import { createHash, createHmac, randomBytes, scrypt } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { FOLDER_MODE } from '../../host/fs/files';
import { readSmallText } from '../../host/fs/smallFile';
import { readBackupFile } from '../../backupFolder/reader';
import { type Backup, isStored, isUsableFile } from '../../core/backups/backup';
import { hasCode } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import type { UnopenedBackup } from '../../core/backups/observations';

/*
 * Testing a passphrase takes a key derivation, so each result is remembered. Between processes, a success is a checksum
 * in the state folder. Its key is derived with scrypt, so that it is no faster to guess against than the backup itself.
 * Clusters with the same passphrase share that derivation.
 */

const PROCESS_KEY = randomBytes(32);
/** By the ID of the secrets in this process. */
const derivedKeys = new Map<string, Promise<Buffer>>();
/** The last result, by the folder of the cluster. */
const results = new Map<string, { subject: string; opens: boolean }>();

const hmac = (key: Buffer, text: string) => createHmac('sha256', key).update(text).digest('hex');
const deriveKey = promisify<string, string, number, Buffer>(scrypt);

/**
 * Tests whether secrets open a backup in the backup folder. Never prompts or throws.
 *
 * @param state the user's state folder
 * @returns undefined if they do, or if that is not known, as without a secret of the backup's kind
 */
export async function findUnopened(
  backup: Backup | undefined,
  secrets: DecryptionSecrets,
  state: string,
): Promise<UnopenedBackup | undefined> {
  if (backup === undefined || !isStored(backup)) return undefined;
  const files = backup.files.filter((one) => one.location === undefined && isUsableFile(one));
  let unopened: UnopenedBackup | undefined;
  // An interrupted re-encryption leaves two files, and one is enough.
  for (const file of files) {
    const by = secretFor(file, secrets);
    if (by === undefined || (await opens(file, secrets, state).catch(() => true))) return undefined;
    unopened = { id: backup.id, by };
  }
  return unopened;
}

function secretFor({ manifest }: BackupFile, { passphrase, privateKeys }: DecryptionSecrets) {
  const { kind } = manifest.encryption;
  if (kind === 'passphrase' && passphrase) return 'passphrase';
  return kind === 'openpgp' && privateKeys?.length ? 'privateKey' : undefined;
}

/** @throws if that is not known */
async function opens(file: BackupFile, secrets: DecryptionSecrets, state: string) {
  const folder = dirname(file.path);
  const { stored } = file.manifest.sha256;
  const secretText = JSON.stringify(secrets);
  const secretId = hmac(PROCESS_KEY, secretText);
  const subject = `${secretId} ${stored}`;
  const known = results.get(folder);
  if (known?.subject === subject) return known.opens;

  const key = derivedKeys.get(secretId) ?? deriveKey(secretText, `${hostname()} ${state}`, 32);
  derivedKeys.set(secretId, key);
  const proof = hmac(await key, stored);
  const path = join(state, 'opened', createHash('sha256').update(folder).digest('hex'));
  const wasOpened = (await readSmallText(path).catch(() => undefined)) === proof;
  const result = wasOpened || (await tryToOpen(file, secrets));
  results.set(folder, { subject, opens: result });
  if (result && !wasOpened) {
    await mkdir(dirname(path), { recursive: true, mode: FOLDER_MODE });
    await writeFile(path, proof, { mode: 0o600 });
  }
  return result;
}

/** Reads only the beginning of the file. */
async function tryToOpen(file: BackupFile, secrets: DecryptionSecrets): Promise<boolean> {
  const encryptor = await (await import('./createClusterDependencies')).loadEncryptor();
  const stream = (await readBackupFile(file.path)).on('error', () => undefined);
  try {
    (await encryptor.decrypt(stream, secrets)).on('error', () => undefined).destroy();
    return true;
  } catch (error) {
    if (hasCode(error, /^(openpgp\.wrongPassphrase|core\.needsKey)$/)) return false;
    throw error;
  } finally {
    stream.destroy();
  }
}
