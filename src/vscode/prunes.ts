import type { PolicyPlace } from '../app/policyOperations';
import type { SecretLookup } from '../core/config/secrets';
import type { HostedBackup } from '../core/model';
import { decideHosted, isHostedMode, whyNothingGoesThere } from '../core/policy/hosted';
import type { RetentionDecision } from '../core/retention/decide';
import type { Hosted } from './store/askedStore';
import type { ClusterEntry, ClusterStore } from './store/clusterStore';

type Pruned = Pick<ClusterEntry, 'definition' | 'config'>;

/** Whether a cluster's policy applies to backups on the platform instead of the vault. */
export function prunesOnPlatform({ definition, config }: Pruned): boolean {
  return isHostedMode({ definition }, config.policy?.mode);
}

/** Whether the policy may delete any backups of a cluster. Some platforms do not allow that. */
export function prunes({ definition, config }: Pruned): boolean {
  if (config.policy === undefined) return false;
  return !prunesOnPlatform({ definition, config }) || whyNothingGoesThere(definition) === undefined;
}

/**
 * Returns where the policy's backups are. A platform may need secrets for this; a vault does not.
 *
 * @throws `config.secretMissing`
 */
export async function prunePlace(
  store: Pick<ClusterStore, 'resolve'>,
  entry: ClusterEntry,
  lookup: SecretLookup,
): Promise<PolicyPlace> {
  const { name, vault, policy } = entry.config;
  if (!prunesOnPlatform(entry)) return { vault, cluster: name };
  return { cluster: await store.resolve(entry, lookup), mode: policy?.mode };
}

/** An older listing can't predict what the next prune deletes. */
const FRESH_MS = 15 * 60_000;
const MINUTE_MS = 60_000;

type Listed = Pick<Hosted, 'answered' | 'backups' | 'error'>;

interface Known {
  facts: readonly unknown[];
  byId: ReadonlyMap<string, RetentionDecision>;
}

/**
 * Caches the retention decisions for backups on platforms, so that they are computed once for each listing, not for
 * each row.
 */
export class HostedDecisions {
  readonly #known = new WeakMap<readonly HostedBackup[], Known>();

  /**
   * Returns the policy's current decision for a backup. Undefined if the policy does not apply to the platform, if the
   * platform deletes backups itself or forbids deletion, or if the listing may be outdated.
   */
  of(
    { definition, config }: Pick<ClusterEntry, 'definition' | 'config'>,
    { answered, backups, error }: Listed,
    id: string,
    now: Date,
  ): RetentionDecision | undefined {
    const { policy } = config;
    if (policy === undefined || !prunesOnPlatform({ definition, config })) return undefined;
    if (!prunes({ definition, config })) return undefined;
    if (backups === undefined || error !== undefined || answered === undefined) return undefined;
    if (Math.abs(now.getTime() - answered) > FRESH_MS) return undefined;
    const facts = [policy, definition, Math.floor(now.getTime() / MINUTE_MS)];
    let known = this.#known.get(backups);
    if (known?.facts.every((fact, at) => fact === facts[at]) !== true) {
      const { decisions } = decideHosted(definition, policy, backups, now);
      known = { facts, byId: new Map(decisions.map((one) => [one.id, one])) };
      this.#known.set(backups, known);
    }
    return known.byId.get(id);
  }
}
