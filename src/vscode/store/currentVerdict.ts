import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { type Backup, factsOfBackup, newerFirst } from '../../core/backups/backup';
import { fallsBackToPlatform } from '../../core/backups/hostedPolicy';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import type { BackupList } from '../../core/backups/backupList';
import { withGoneCopies } from '../../core/verdict/goneCopies';
import { type Verdict, verdictOf } from '../../core/verdict/verdict';
import type { ErrorInfo } from '../../core/errors';
import type { HostedListingState } from './onDemandStore';

/** A health check lists a platform again after this time. */
const LISTING_INTERVAL_MS = 5 * 60_000;
/** No platform is asked while the view is hidden. An older listing would make its backups look overdue. */
const MAX_LISTING_AGE_MS = 15 * 60_000;

type Cluster = Omit<ClusterEntry, 'key' | 'server' | 'health' | 'warnings'>;

/**
 * Returns a cluster's verdict, or undefined while a list that it depends on is not known.
 *
 * @param hasRunner the schedules are known to run, whatever the backup folder has recorded so far
 */
export function currentVerdict(
  entry: Cluster,
  platform: HostedListingState,
  now: Date,
  hasRunner = false,
): Verdict | undefined {
  if (!entry.listed) return undefined;
  const isFallback = fallsBackToPlatform(entry.definition, entry) && !!platform.backups?.length;
  const list = entry.dependsOnPlatform || isFallback ? withPlatform(entry, platform, now) : entry;
  if (list === undefined) return undefined;
  const { unopened } = entry;
  const observed = { ...entry.observed, unopened, ...(hasRunner && { runners: undefined }) };
  const recorded = verdictOf<Backup>({ ...list, observed }, entry.judged, now);
  const verdict = withGoneCopies(recorded, (at) => entry.goneCopies?.get(at), entry.config.name);
  if (verdict.state === 'notRestorable' && entry.awaitsCopies) return undefined;
  return verdict.backup ? { ...verdict, backup: factsOfBackup(verdict.backup) } : verdict;
}

/** Whether the verdict needs a new list of the backups on the platform. */
export function needsListing(entry: Cluster, platform: HostedListingState, now: Date): boolean {
  return (
    (entry.dependsOnPlatform || fallsBackToPlatform(entry.definition, entry)) &&
    (platform.error !== undefined || ageOf(platform, now) > LISTING_INTERVAL_MS)
  );
}

function withPlatform(
  { backups, vanished, undelivered, unknown, config, clockOffsetMs = 0 }: Cluster,
  platform: HostedListingState,
  now: Date,
): BackupList | undefined {
  const { error, backups: hosted, warnings = [] } = platform;
  const withError = (cause: ErrorInfo): BackupList['unknown'] => [
    ...unknown,
    { what: 'platform', where: config.name, error: cause },
  ];
  if (error !== undefined) return { backups, vanished, undelivered, unknown: withError(error) };
  // This machine has dated the listing.
  const age = ageOf(platform, new Date(now.getTime() - clockOffsetMs));
  if (hosted === undefined || age > MAX_LISTING_AGE_MS) return undefined;
  const onPlatform = platformBackupsOf({ ...platform, backups: hosted, warnings });
  return {
    backups: [...backups, ...onPlatform].sort(newerFirst),
    vanished,
    undelivered,
    ...(platform.mainGroup?.schedule && { platformSchedule: platform.mainGroup.schedule }),
    unknown: platform.mainGroup?.error ? withError(platform.mainGroup.error) : unknown,
  };
}

function ageOf({ answered = 0 }: HostedListingState, now: Date): number {
  return Math.abs(now.getTime() - answered);
}
