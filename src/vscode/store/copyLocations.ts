import { backupsInFolder } from '../../runtime/cluster/clusterEntry';
import { locationText } from '../../core/copies/copyAddress';
import type { CopyTarget } from '../../core/config/policy';
import { noCopiesReason } from '../../core/backups/hostedPolicy';
import { listText } from '../../text/figures';
import type { ClusterEntry } from './clusterStore';
import { backupFolderLabels } from '../../sheets/backupFolder';
import { bucketIdOf } from '../../core/copies/bucketKeys';

type ClusterInfo = Pick<ClusterEntry, 'config' | 'definition'>;

/**
 * Returns the locations that a cluster's backups are copied to. Empty if the platform stores all of them, even if the
 * configuration names locations for all clusters.
 */
export function copyTargets({ config, definition }: ClusterInfo): readonly CopyTarget[] {
  return backupFolderLabels(definition) === undefined ? [] : (config.policy?.copies ?? []);
}

/** Returns the addresses of the buckets whose keys can be entered in the editor. */
export function bucketsOf(entry: ClusterInfo): string[] {
  return copyTargets(entry)
    .map(({ to }) => to)
    .filter((to) => bucketIdOf(to) !== undefined);
}

/**
 * Describes what was copied, and what can't be copied.
 *
 * @param locations the addresses that the whole backup folder was copied to
 */
export function copiedText(
  { config, definition, backups }: ClusterInfo & Pick<ClusterEntry, 'backups'>,
  locations: readonly string[],
): string {
  const noun = backupFolderLabels(definition)?.plural.toLowerCase() ?? 'backups';
  const done =
    backupsInFolder({ backups }).length === 0
      ? `Nothing was copied: there are no ${noun} of ${config.name} in the backup folder.`
      : `The ${noun} of ${config.name} in the backup folder are also stored at ${listText(locations.map(locationText))}.`;
  const onPlatform = noCopiesReason(definition, config.policy?.mode);
  return onPlatform === undefined ? done : `${done} ${onPlatform}`;
}
