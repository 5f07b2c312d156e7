import { configErrors } from '../../config/configErrors';
import { toErrorInfo } from '../../errors';
import type { ClusterParts } from '../clusterParts';

/**
 * Refuses a backup if neither the current nor a previous passphrase opens the newest encrypted backup. The passphrase
 * is then probably mistyped, and nobody could open the new backup.
 *
 * @throws `config.otherPassphrase`
 */
export async function assertPassphraseOpensNewest({
  vault,
  name,
  encryption,
  decryption,
  encryptor,
}: Pick<
  ClusterParts,
  'vault' | 'name' | 'encryption' | 'decryption' | 'encryptor'
>): Promise<void> {
  if (encryption.kind !== 'passphrase') return;
  const newest = (await vault.list(name)).find(
    ({ manifest, state }) => state === 'present' && manifest.encryption.kind === 'passphrase',
  );
  if (newest === undefined) return;
  const stored = await vault.read(newest);
  try {
    const plain = await encryptor.decrypt(stored, decryption);
    plain.on('error', () => undefined).destroy();
  } catch (error) {
    // Other problems of that backup are no reason to refuse a new one.
    if (toErrorInfo(error).code !== 'openpgp.wrongPassphrase') return;
    throw configErrors.otherPassphrase({
      message: `The passphrase does not open the newest encrypted backup, ${newest.manifest.file}. Nothing was backed up.`,
      next: `Correct the passphrase. If you have changed it, also keep the previous one (see "Changing the passphrase" in docs/encryption.md). If the previous one is lost, run "cluster-backup create ${name} --new-passphrase" once.`,
    });
  } finally {
    stored.destroy();
  }
}
