import type { PolicyLocation } from '../../runtime/calls/policyOperations';
import { isHostedMode } from '../../core/backups/hostedPolicy';
import type { HostedListingState } from './onDemandStore';
import type { ClusterEntry, ClusterStore, SecretSource } from './clusterStore';
import { deletableStorages } from '../../core/policy/prunedStorages';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import type { PlatformBackup } from '../../core/backups/backup';

type ClusterInfo = Pick<ClusterEntry, 'definition' | 'config'>;

/** Whether a cluster's policy applies to backups on the platform instead of the backup folder. */
export function prunesOnPlatform({ definition, config }: ClusterInfo): boolean {
  return isHostedMode({ definition }, config.policy?.mode);
}

/** Whether the policy may delete any backups of a cluster. Some platforms do not allow that. */
export function canPrune({ definition, config }: ClusterInfo): boolean {
  return config.policy !== undefined && deletableStorages(definition, config.policy).length > 0;
}

/**
 * Returns where the policy's backups are. A platform may need secrets for this; a backup folder does not.
 *
 * @throws `config.secretMissing`
 */
export async function resolvePruneTarget(
  store: Pick<ClusterStore, 'resolve'>,
  entry: ClusterEntry,
  secrets: SecretSource,
  { isHosted, mode } = { isHosted: prunesOnPlatform(entry), mode: entry.config.policy?.mode },
): Promise<PolicyLocation> {
  const { name, backupFolder } = entry.config;
  if (!isHosted) return { backupFolder, cluster: name };
  return { cluster: await store.resolve(entry, secrets), mode };
}

/** An older listing can't predict what the next prune deletes. */
const MAX_LISTING_AGE_MS = 15 * 60_000;

/** Returns the backups that a platform has listed last. */
export function lastListedOnPlatform(
  listing: Partial<HostedListingState>,
): PlatformBackup[] | undefined {
  const { backups, mainGroup, warnings = [] } = listing;
  if (backups === undefined || mainGroup?.error) return undefined;
  return platformBackupsOf({ ...listing, backups, warnings });
}

/** Like `lastListedOnPlatform`, unless the listing may be outdated. */
export function listedOnPlatform(
  listing: Partial<HostedListingState>,
  now = new Date(),
): PlatformBackup[] | undefined {
  const age = Math.abs(now.getTime() - (listing.answered ?? 0));
  return listing.error || age > MAX_LISTING_AGE_MS ? undefined : lastListedOnPlatform(listing);
}
