import { type Backup, isStored, newerFirst } from '../../core/backups/backup';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import { newestRestorable } from '../../core/backups/restorable';
import type { ErrorInfo } from '../../core/errors';
import type { HostedListing } from '../../core/model/model';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { markSharedMinutes } from '../../sheets/rows/backupTime';

/** A backup, wherever it is stored, and its cluster. */
export interface ClusterBackup {
  entry: ClusterEntry;
  backup: Backup;
}

/** Returns a cluster's backups in the backup folder, at its locations and on its platform, newest first. */
export function allBackups(
  entry: ClusterEntry,
  listing: Partial<HostedListing>,
): readonly Backup[] {
  if (!listing.backups?.length) return entry.backups;
  // A backup that is being made may have no time yet.
  const isStarting = ({ undated, busy }: Backup) => Number(undated === true && busy === true);
  const all = [...entry.backups, ...platformBackupsOf(listing)];
  return [...groupBackups(entry, all, listing).values()]
    .flatMap(markSharedMinutes)
    .sort((a, b) => isStarting(b) - isStarting(a) || newerFirst(a, b));
}

/** Sorts backups by the part of the cluster that they are of, such as an environment. The main part comes first. */
export function groupBackups(
  { definition }: ClusterEntry,
  backups: readonly Backup[],
  { groups = [], mainGroup }: Partial<HostedListing>,
): Map<string | undefined, Backup[]> {
  const { hosted, takenOn } = definition.capabilities;
  if (hosted?.group === undefined) return new Map([[undefined, [...backups]]]);
  const groupOf = (backup: Backup) =>
    isStored(backup)
      ? takenOn && backup.files[0].manifest.source?.[takenOn.kind]
      : backup.onPlatform.group;
  const rank = (name: string | undefined) => (name === mainGroup?.id ? 0 : 1);
  const names = [...new Set([...groups.map(({ id }) => id), ...backups.map(groupOf)])];
  names.sort((a = '', b = '') => rank(a) - rank(b) || a.localeCompare(b));
  return new Map(names.map((name) => [name, backups.filter((backup) => groupOf(backup) === name)]));
}

/** Returns the backup to restore a group from. For the cluster, those of other groups than the main one are partial. */
export function newestOfGroup({ config }: ClusterEntry, backups: readonly Backup[], now: Date) {
  const whole = backups.map(({ singleObjects: _, ...backup }): Backup => backup);
  return newestRestorable(whole, config, now);
}

/**
 * Whether the configuration or version simply has no backups on a platform, which is not a failure. A refused login is a
 * failure that can be retried.
 */
export function isUnavailable({ category, code }: ErrorInfo): boolean {
  const isLogin = /(denied|login|token|expired|refused|secretMissing)$/i.test(code);
  return category === 'usage' || (category === 'refused' && !isLogin);
}

/** A platform that fails its health check is not listed again, so its listing has no error. */
export function platformErrorOf({ health }: ClusterEntry, { error }: { error?: ErrorInfo }) {
  return error ?? (health.state === 'unreachable' ? health.error : undefined);
}
