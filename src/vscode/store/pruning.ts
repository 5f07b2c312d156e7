import type { PolicyLocation } from '../../runtime/calls/policyOperations';
import type { HostedBackup } from '../../core/model';
import { isHostedMode } from '../../core/backups/hostedPolicy';
import type { RetentionDecision } from '../../core/retention/decide';
import type { HostedListingState } from './onDemandStore';
import type { ClusterEntry, ClusterStore, SecretSource } from './clusterStore';
import { decideHosted, noPruningReason } from '../../core/retention/decideHosted';

type ClusterInfo = Pick<ClusterEntry, 'definition' | 'config'>;

/** Whether a cluster's policy applies to backups on the platform instead of the backup folder. */
export function prunesOnPlatform({ definition, config }: ClusterInfo): boolean {
  return isHostedMode({ definition }, config.policy?.mode);
}

/** Whether the policy may delete any backups of a cluster. Some platforms do not allow that. */
export function canPrune({ definition, config }: ClusterInfo): boolean {
  if (config.policy === undefined) return false;
  return !prunesOnPlatform({ definition, config }) || noPruningReason(definition) === undefined;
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
): Promise<PolicyLocation> {
  const { name, backupFolder, policy } = entry.config;
  if (!prunesOnPlatform(entry)) return { backupFolder, cluster: name };
  return { cluster: await store.resolve(entry, secrets), mode: policy?.mode };
}

/** An older listing can't predict what the next prune deletes. */
const MAX_LISTING_AGE_MS = 15 * 60_000;
const MINUTE_MS = 60_000;

type Listing = Pick<HostedListingState, 'answered' | 'backups' | 'error'>;

interface CachedDecisions {
  inputs: readonly unknown[];
  byId: ReadonlyMap<string, RetentionDecision>;
}

/**
 * Caches the retention decisions for backups on platforms, so that they are computed once for each listing, not for
 * each row.
 */
export class HostedRetentionCache {
  readonly #cache = new WeakMap<readonly HostedBackup[], CachedDecisions>();

  /**
   * Returns the policy's current decision for a backup. Undefined if the policy does not apply to the platform, if the
   * platform deletes backups itself or forbids deletion, or if the listing may be outdated.
   */
  decisionFor(
    { definition, config }: Pick<ClusterEntry, 'definition' | 'config'>,
    { answered, backups, error }: Listing,
    id: string,
    now: Date,
  ): RetentionDecision | undefined {
    const { policy } = config;
    if (policy === undefined || !prunesOnPlatform({ definition, config })) return undefined;
    if (!canPrune({ definition, config })) return undefined;
    if (backups === undefined || error !== undefined || answered === undefined) return undefined;
    if (Math.abs(now.getTime() - answered) > MAX_LISTING_AGE_MS) return undefined;
    const inputs = [policy, definition, Math.floor(now.getTime() / MINUTE_MS)];
    let cached = this.#cache.get(backups);
    if (cached?.inputs.every((input, at) => input === inputs[at]) !== true) {
      const { decisions } = decideHosted(definition, policy, backups, now);
      cached = { inputs, byId: new Map(decisions.map((one) => [one.id, one])) };
      this.#cache.set(backups, cached);
    }
    return cached.byId.get(id);
  }
}
