import type { StoredSource } from '../storedSource';
import type { ClusterDependencies } from '../../ports';

/**
 * Returns the cluster as its safety backup needs it. A cluster without encryption, as on a new machine, gets that of the
 * backup that is restored. In all other cases the result is `deps` itself.
 *
 * @param decryption the secrets that open the source
 */
export async function withSafetyEncryption(
  deps: ClusterDependencies,
  source: StoredSource,
  decryption = deps.decryption,
): Promise<ClusterDependencies> {
  const { passphrase, previousPassphrases, privateKeys } = decryption;
  const hasSecret = (passphrase ?? previousPassphrases ?? privateKeys) !== undefined;
  if (deps.encryption.kind !== 'none' || !hasSecret) return deps;
  const encryption = await deps.encryptor.encryptionOf(await source.open(), decryption);
  if (encryption.kind === 'none') return deps;
  const repositories = deps.repositories?.withEncryption(encryption);
  return { ...deps, encryption, decryption, repositories };
}
