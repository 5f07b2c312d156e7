import type { StoredSource } from '../storedSource';
import type { ClusterDependencies } from '../../ports';
import { mayBeMistyped } from '../backup/passphraseCheck';
import { blocker, info, unlessAccepted, unlistedCode, warning } from '../../model/planLines';
import type { PlanLine } from '../../model/plan';
import type { Manifest } from '../../model/model';

/**
 * Returns `deps` with the encryption for the safety backup. That is the encryption of `source` if the cluster has none
 * configured, as on a new machine, or if the configured passphrase may be mistyped. Otherwise it returns `deps` itself.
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
  if (!hasSecret || (await keepsOwnEncryption(deps, passphrase))) return deps;
  const encryption = await deps.encryptor.encryptionOf(await source.open(), decryption);
  if (encryption.kind === 'none') return deps;
  const repositories = deps.repositories?.withEncryption(encryption);
  return { ...deps, encryption, decryption, repositories };
}

/** Says that `withSafetyEncryption` has replaced the cluster's own encryption. */
export function encryptedLikeSourceLine(): PlanLine {
  const detail =
    'It opens with the same passphrase or private key as the backup that you selected.';
  return info('core.safetyEncrypted', 'The safety backup is encrypted too', detail);
}

/** @param given the passphrase for the source */
async function keepsOwnEncryption(deps: ClusterDependencies, given: string | undefined) {
  const { encryption } = deps;
  if (encryption.kind !== 'passphrase') return encryption.kind !== 'none';
  return encryption.passphrase === given || !(await mayBeMistyped(deps));
}

/**
 * Returns the lines about the keys or the passphrase that the safety backup is encrypted with.
 *
 * @param source of the backup that is restored. If that is encrypted, `withSafetyEncryption` has tested the passphrase
 */
export async function safetyEncryptionLines(
  deps: ClusterDependencies,
  source: Pick<Manifest, 'encryption'> | undefined,
  accept: readonly string[] | undefined,
): Promise<PlanLine[]> {
  const { encryptor, encryption } = deps;
  if (encryption.kind === 'none') return [];
  if (encryption.kind === 'openpgp') {
    const warnings = (await encryptor.warnings?.({ ...encryption, evenExpired: true })) ?? [];
    return warnings.map(({ code, message, next }) => warning(unlistedCode(code), message, next));
  }
  if ((source?.encryption.kind ?? 'none') !== 'none' || !(await mayBeMistyped(deps))) return [];
  const line = blocker(
    'config.otherPassphrase',
    'The passphrase does not open the newest encrypted backup',
    "The safety backup is encrypted with it, so you can't go back if it is mistyped. Correct it first.",
    { acceptable: true },
  );
  return [unlessAccepted(line, accept)];
}
