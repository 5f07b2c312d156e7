import { defined } from '../../core/util/defined';
import type { DecryptionSecrets } from '../../core/ports';
import { ENCRYPTION_BINDING } from '../../core/config/secrets';
import { secretNeeds } from '../../core/config/secretNeeds';
import type { Services } from '../services';
import type { ClusterEntry, OnMachine } from '../../runtime/cluster/clusterEntry';
import { basename } from 'node:path';
import { toErrorInfo } from '../../core/errors';
import { dismiss } from '../ui/dismissal';

/** Returns the decryption secrets from a cluster's configuration, without prompting. */
export async function configuredDecryption(
  services: Services,
  entry: ClusterEntry,
): Promise<DecryptionSecrets> {
  const { encryption } = entry.config;
  if (encryption === 'none' || (entry.server !== undefined && entry.silence?.error)) return {};
  const secrets: Record<string, string> = {};
  let formerPassphrases: string[] = [];
  try {
    for (const need of secretNeeds(entry.config, entry.definition)) {
      // Decryption does not need the connection's secrets.
      if (need.binding !== ENCRYPTION_BINDING) continue;
      if (need.opens)
        formerPassphrases =
          (await services.machines.of(entry).secrets.stored.previous?.(need)) ?? [];
      const value = await services.machines.of(entry).secrets.stored(need);
      if (value !== undefined) secrets[need.field] = value;
    }
    const passphrase = secrets['encryption.passphrase'];
    const previous =
      formerPassphrases.length === 0 ? {} : { previousPassphrases: formerPassphrases };
    if (passphrase !== undefined) return { passphrase, ...previous };
    if (!('publicKeys' in encryption) || encryption.privateKeyFile === undefined) return previous;
    const keyPassphrase = secrets['encryption.privateKeyPassphrase'];
    return {
      privateKeys: [await services.machines.of(entry).secrets.keyFile(encryption.privateKeyFile)],
      ...defined({ keyPassphrase }),
    };
  } catch (error) {
    services.log.warn(`${entry.config.name}: ${toErrorInfo(error).message}`);
    return formerPassphrases.length === 0 ? {} : { previousPassphrases: formerPassphrases };
  }
}

/** Asks for the passphrase or key of an encrypted file, without storing it. */
export async function askDecryption(
  services: Services,
  on: OnMachine,
  path: string,
  kind: 'passphrase' | 'openpgp',
  isRetry: boolean,
): Promise<DecryptionSecrets> {
  const name = basename(path);
  // The user must see who gets the secret.
  const title = `${on.server === undefined ? 'Cluster Backup' : `For the server ${on.server}`}: Open ${name}`;
  if (kind === 'passphrase') {
    const passphrase = await services.ui.input({
      title,
      prompt: isRetry
        ? 'That passphrase was wrong. Try again.'
        : `Enter the passphrase of ${name}.`,
      password: true,
    });
    return passphrase === '' ? dismiss() : { passphrase };
  }
  const file = await services.ui.openFile({
    title: isRetry
      ? `${title}: This key does not open the backup. Select another one`
      : `${title}: Select the private key`,
    openLabel: 'Use Private Key',
    filters: { 'OpenPGP keys': ['asc', 'key', 'pgp', 'gpg'], 'All files': ['*'] },
  });
  const privateKey = await services.machines.local.secrets.keyFile(file.fsPath);
  const keyPassphrase = await services.ui.input({
    title,
    prompt: `Enter the passphrase of ${basename(file.fsPath)}. Leave it empty if there is none.`,
    password: true,
  });
  return { privateKeys: [privateKey], ...(keyPassphrase !== '' && { keyPassphrase }) };
}

/**
 * Runs an operation on a source that may be encrypted. Tries the configured secrets first, then asks until the source
 * opens or the user cancels.
 */
export async function withDecryption<T>(
  services: Services,
  on: OnMachine,
  path: string,
  configured: DecryptionSecrets,
  run: (secrets: DecryptionSecrets) => Promise<T>,
): Promise<T> {
  let secrets = configured;
  for (let isRetry = false; ; isRetry = true) {
    try {
      return await run(secrets);
    } catch (error) {
      const { code } = toErrorInfo(error);
      const isWrongPassphrase = code === 'openpgp.wrongPassphrase';
      const needsKey = code === 'core.needsKey';
      if (!isWrongPassphrase && !needsKey && code !== 'core.needsPassphrase') throw error;
      const kind: 'openpgp' | 'passphrase' =
        needsKey || (isWrongPassphrase && secrets.privateKeys !== undefined)
          ? 'openpgp'
          : 'passphrase';
      secrets = await askDecryption(services, on, path, kind, isRetry || isWrongPassphrase);
    }
  }
}

/** Returns the secrets that free the space of deleted incremental backups. */
export async function decryptionToFreeSpace(
  services: Services,
  entry: ClusterEntry,
): Promise<DecryptionSecrets> {
  return entry.definition.capabilities.incremental ? configuredDecryption(services, entry) : {};
}
