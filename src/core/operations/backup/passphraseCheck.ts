import { configErrors } from '../../config/configErrors';
import { newPassphraseProblem } from '../../config/secrets';
import { toErrorInfo } from '../../errors';
import type { Backup } from '../../model';
import type { DecryptionSecrets } from '../../ports';
import type { ClusterParts } from '../clusterParts';

type Parts = Pick<ClusterParts, 'vault' | 'name' | 'encryption' | 'decryption' | 'encryptor'>;

/**
 * Refuses a passphrase if neither it nor a previous one opens the newest encrypted backup. The passphrase is then
 * probably mistyped, and nobody could open what it encrypts.
 *
 * @param outcome a sentence about what was not done
 * @throws `config.otherPassphrase`
 */
export async function assertPassphraseOpensNewest(
  parts: Parts,
  outcome = 'Nothing was backed up.',
): Promise<void> {
  if (parts.encryption.kind !== 'passphrase') return;
  const newest = await newestWithPassphrase(parts);
  if (newest === undefined || !(await isWrongPassphrase(parts, newest, parts.decryption))) return;
  throw configErrors.otherPassphrase({
    message: `The passphrase does not open the newest encrypted backup, ${newest.manifest.file}. ${outcome}`,
    next: `Correct the passphrase. If you have changed it, also keep the previous one (see "Changing the passphrase" in docs/encryption.md). If the previous one is lost, run "cluster-backup create ${parts.name} --new-passphrase" once.`,
  });
}

/**
 * Applies the rule for new passphrases, unless the passphrase opens the newest encrypted backup.
 *
 * @throws `config.weakPassphrase`
 */
export async function assertPassphraseFollowsRule(parts: Parts): Promise<void> {
  if (parts.encryption.kind !== 'passphrase') return;
  const { passphrase } = parts.encryption;
  const problem = newPassphraseProblem(passphrase);
  if (problem === undefined) return;
  const newest = await newestWithPassphrase(parts);
  if (newest !== undefined && !(await isWrongPassphrase(parts, newest, { passphrase }))) return;
  throw configErrors.weakPassphrase({
    message: `The new passphrase of "${parts.name}" can't be used. ${problem}`,
  });
}

async function newestWithPassphrase({ vault, name }: Parts): Promise<Backup | undefined> {
  return (await vault.list(name)).find(
    ({ manifest, state }) => state === 'present' && manifest.encryption.kind === 'passphrase',
  );
}

async function isWrongPassphrase(
  { vault, encryptor }: Parts,
  backup: Backup,
  secrets: DecryptionSecrets,
): Promise<boolean> {
  const stored = await vault.read(backup);
  try {
    const plain = await encryptor.decrypt(stored, secrets);
    plain.on('error', () => undefined).destroy();
    return false;
  } catch (error) {
    // Other problems of that backup are no reason to refuse the passphrase.
    return toErrorInfo(error).code === 'openpgp.wrongPassphrase';
  } finally {
    stored.destroy();
  }
}
