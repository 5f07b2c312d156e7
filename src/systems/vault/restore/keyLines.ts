import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, info, warning } from '../../../core/model/planLines';
import type { WholeRestoreRequest } from '../../../core/ports';
import type { SealStatus } from '../api/sys';
import { KEYS_NEED } from '../needs';
import { type VaultFacts, vaultFactsOf } from '../snapshot/facts';

export const FORCE = 'hashicorpVault.force';
const SHAMIR = 'shamir';

export const AUTO_UNSEAL_ADVICE =
  'Recovery keys do not help. Restore into a cluster whose "seal" block names the key that the backup was made with, and check that the key service works.';

export function sourceFacts({ content, manifest }: WholeRestoreRequest): VaultFacts {
  const facts = vaultFactsOf(content);
  return { ...facts, clusterId: facts.clusterId || manifest?.source?.clusterId };
}

/** Only unseal keys can open a forced snapshot. */
export function canForce(source: VaultFacts, target: SealStatus): boolean {
  return source.sealType === SHAMIR && !target.isAutoUnseal;
}

/** A server keeps its share numbers until it restarts, and refuses the right keys until then (hashicorp/vault#24975). */
export function needsRestart({ shares, threshold }: VaultFacts, target: SealStatus): boolean {
  if (target.isAutoUnseal || shares === undefined) return false;
  return shares !== target.shares || threshold !== target.threshold;
}

/** Names can be configured, so equal names prove nothing. */
export function originOf(source: VaultFacts, target: SealStatus): 'same' | 'other' | 'unknown' {
  if (source.clusterId && target.clusterId)
    return source.clusterId === target.clusterId ? 'same' : 'other';
  return source.clusterName && target.clusterName && source.clusterName !== target.clusterName
    ? 'other'
    : 'unknown';
}

function hasOtherSealType({ sealType }: VaultFacts, target: SealStatus): boolean {
  if (sealType === undefined) return false;
  if (!target.isAutoUnseal) return sealType !== SHAMIR;
  // Some versions report the type of the recovery keys instead of the key service.
  return sealType === SHAMIR || (target.sealType !== SHAMIR && sealType !== target.sealType);
}

function sharesText({ threshold, shares }: VaultFacts): string {
  return `${threshold ?? '?'} of ${shares ?? '?'}`;
}

/** Says whose keys and tokens apply after the restore, and whether it may be forced. */
export function keyLines(source: VaultFacts, target: SealStatus, isForced: boolean): PlanLine[] {
  const force = isForced ? forceLines(source, target) : [];
  if (hasOtherSealType(source, target)) {
    const detail = `The seal of the backup is "${source.sealType ?? ''}". ${sealAdvice(source)}`;
    return applicableLines(
      blocker(
        'hashicorpVault.sealType',
        'The backup has another type of seal, so the servers would stay sealed',
        detail,
      ),
      ...force,
    );
  }
  const origin = originOf(source, target);
  return applicableLines(
    ...force,
    target.isAutoUnseal ? autoUnsealLine() : unsealKeysLine(source, target, isForced),
    needsRestart(source, target)
      ? warning(
          'hashicorpVault.restart',
          'Restart each server after the restore, before you unseal it',
          `The backup needs ${sharesText(source)} keys, and the cluster ${sharesText(target)}. Until its restart, a server refuses the right keys, e.g. with "invalid key size".`,
        )
      : !isForced &&
          source.sealType !== undefined &&
          info('hashicorpVault.restart', 'No restart is needed'),
    warning(
      'hashicorpVault.tokens',
      origin === 'other'
        ? "The tokens of the backup's cluster apply afterwards"
        : 'The tokens from the time of the backup apply afterwards',
      'All other tokens and secret IDs stop working, which may include the configured login. Tokens that were revoked since then work again. Leases that have expired since then are revoked, also in databases and cloud accounts.',
    ),
    !isForced &&
      canForce(source, target) &&
      info(
        FORCE,
        'The restore is not forced',
        'If the keys differ, Vault refuses the snapshot and changes nothing. A second plan then offers to force the restore.',
        { offeredAfter: 'hashicorpVault.otherKeys' },
      ),
  );
}

/** For a forced restore. Only a sealed server tests keys, and by then its data is replaced. */
export function givenKeysLine(
  { threshold = 1 }: VaultFacts,
  count: number | undefined,
): PlanLine | undefined {
  if (count === undefined) return undefined;
  return count < threshold
    ? blocker(
        'hashicorpVault.keysNeeded',
        `The backup needs ${threshold} different unseal keys, but got only ${count}`,
        'Give the missing keys too. If several people enter their keys after the restore, leave out --keys-file and --keys-env.',
      )
    : warning(
        'hashicorpVault.keysUntested',
        'The given unseal keys are not tested before the restore is forced',
        'They are used only if the servers seal themselves, so the restore can succeed with wrong keys. To test them, rehearse the backup with the same keys.',
      );
}

function sealAdvice({ sealType }: VaultFacts): string {
  if (sealType === undefined) return 'The backup does not show its type of seal.';
  return sealType === SHAMIR
    ? 'Restore into a cluster without a "seal" block, then migrate the seal.'
    : AUTO_UNSEAL_ADVICE;
}

function autoUnsealLine(): PlanLine {
  return warning(
    KEYS_NEED,
    "The backup must have this cluster's auto-unseal key",
    'If it does, the servers stay unsealed, and the recovery keys from the time of the backup apply. With another key, Vault refuses the snapshot and changes nothing. Recovery keys do not help then.',
  );
}

const AFTER_FORCE = {
  same: 'The cluster may stay unsealed and look fine, but at its next restart only the keys from before the rekey work.',
  other: "The servers seal themselves, and the cluster gets the backup's cluster ID.",
  unknown:
    'If the backup is from another cluster, the servers seal themselves. After a rekey they may stay unsealed, but at their next restart only the earlier keys work.',
};

function unsealKeysLine(source: VaultFacts, target: SealStatus, isForced: boolean): PlanLine {
  const origin = originOf(source, target);
  const whose = origin === 'other' ? "of the backup's cluster" : 'from the time of the backup';
  const title = `The unseal keys ${whose} apply afterwards (${sharesText(source)})`;
  return isForced || origin === 'other' || needsRestart(source, target)
    ? warning(KEYS_NEED, title, AFTER_FORCE[origin])
    : info(KEYS_NEED, title, 'If these are the current keys, the servers stay unsealed.');
}

function forceLines(source: VaultFacts, target: SealStatus): PlanLine[] {
  if (!canForce(source, target)) {
    return [
      blocker(
        'hashicorpVault.otherSeal',
        "The restore can't be forced, because the servers would stay sealed permanently",
        sealAdvice(source),
      ),
      info(FORCE, 'Force was requested', 'With the same keys, the restore works without force.', {
        acceptable: true,
      }),
    ];
  }
  return [
    warning(
      FORCE,
      "The restore is forced: without the backup's unseal keys, the cluster is lost",
      'To test the keys first, rehearse the backup. Keep the current keys too, because the safety backup needs them. The snapshot is sent without force first, and forced only if Vault refuses it.',
      { acceptable: true, destructive: true },
    ),
  ];
}
