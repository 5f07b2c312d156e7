import { placeText } from '../core/copyAddress';
import type { CopyTarget } from '../core/config/policy';
import { whyNotCopied } from '../core/policy/hosted';
import { listText } from '../text/figures';
import type { ClusterEntry } from './store/clusterStore';
import { vaultWords } from '../sheets/vault';

type Copied = Pick<ClusterEntry, 'config' | 'definition'>;

/**
 * Returns the locations that a cluster's backups are copied to. Empty if the platform stores all of them, even if the
 * configuration names locations for all clusters.
 */
export function copyTargets({ config, definition }: Copied): readonly CopyTarget[] {
  return vaultWords(definition) === undefined ? [] : (config.policy?.copies ?? []);
}

/**
 * Describes what was copied, and what can't be copied.
 *
 * @param locations the addresses that the whole vault was copied to
 */
export function copiedText(
  { config, definition, backups }: Copied & Pick<ClusterEntry, 'backups'>,
  places: readonly string[],
): string {
  const things = vaultWords(definition)?.plural.toLowerCase() ?? 'backups';
  const done =
    backups.length === 0
      ? `Nothing was copied: there are no ${things} of ${config.name} in the vault.`
      : `The ${things} of ${config.name} in the vault are also stored at ${listText(places.map(placeText))}.`;
  const onPlatform = whyNotCopied(definition, config.policy?.mode);
  return onPlatform === undefined ? done : `${done} ${onPlatform}`;
}
