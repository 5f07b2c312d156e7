import { backupsOf, isUsableFile, type StoredBackup } from '../../backups/backup';
import { type PolicyBackup, toPolicyBackup } from '../../backups/policyBackup';
import type { FolderRetention } from '../../config/policy';
import type { RunTimes } from '../../ports/folderRecords';
import { decideWithRealDates, waitingForTime } from '../../retention/decideDeletions';
import { lastRestored } from '../../retention/guards';
import { addInterval, parseInterval } from '../../time/interval';
import { defined } from '../../util/defined';

export interface CopyRetention {
  /** That of the backup folder. */
  policy: FolderRetention | undefined;
  /** The location's own. Default: `policy`. */
  keep: FolderRetention | undefined;
}

/** What retention needs of a `LocatedBackup`. */
interface Candidate {
  backup: StoredBackup;
  /** Undefined if the backup folder has no usable file of the backup. */
  source: unknown;
  /** Those at this location. */
  copies: readonly unknown[];
}

interface KeptBackups<T> {
  /** The copies of all other backups may be deleted. */
  all: Set<T>;
  /** Without those that are only kept because deleting has stopped for now. */
  byPolicy: Set<T>;
}

/**
 * Returns the backups that a location keeps, for one of three reasons:
 *
 * 1. Its retention keeps them.
 * 2. They are recent, and the backup folder keeps them. Otherwise a location that keeps monthly backups would have only
 *    one copy of the whole last month. These fill what the first reason leaves of `maxBackups`.
 * 3. Deleting has stopped for now, because of a guard or a jump of the clock.
 *
 * @param backups newest first
 * @param times from `trustedTime`
 */
export function keptAtLocation<T extends Candidate>(
  { policy, keep }: CopyRetention,
  backups: readonly T[],
  times: RunTimes,
): KeptBackups<T> {
  const inFolder = backups.filter(({ source }) => source !== undefined);
  const amongAll = keptBy(keep ?? policy, backups, times);
  // Anyone with access to the location can add copies. Those must not displace the backups of the backup folder.
  const amongInFolder = keptBy(keep ?? policy, inFolder, times);
  const retained = new Set([...amongAll.byPolicy, ...amongInFolder.byPolicy]);
  const retainedOrStopped = new Set([...amongAll.all, ...retained]);

  const recentSince = startOfShortestInterval(keep, times.trusted);
  if (recentSince === undefined) return { all: retainedOrStopped, byPolicy: retained };

  const room = Math.max(0, (keep?.maxBackups ?? Infinity) - retained.size);
  const recent = [...keptBy(policy, inFolder, times).byPolicy]
    .filter(({ backup }) => backup.scheduled && backup.created > recentSince)
    .filter((candidate) => !retained.has(candidate))
    .slice(0, room);
  // After a jump of the clock, any existing copy could be a recent one.
  const maybeRecent = times.jump ? inFolder.filter(({ copies }) => copies.length > 0) : [];
  return {
    all: new Set([...retainedOrStopped, ...maybeRecent, ...recent]),
    byPolicy: new Set([...retained, ...recent]),
  };
}

/** With a monthly and a yearly schedule, that is a month before `now`. Undefined without a schedule. */
function startOfShortestInterval(
  retention: FolderRetention | undefined,
  now: number,
): number | undefined {
  const starts = (retention?.schedules ?? []).flatMap(({ interval }) => {
    const length = parseInterval(interval, 'backupFolder');
    return length === undefined ? [] : addInterval(new Date(now), length, -1).getTime();
  });
  return starts.length === 0 ? undefined : Math.max(...starts);
}

/** Applies one retention, as if there were no other backups. */
function keptBy<T extends Candidate>(
  retention: FolderRetention | undefined,
  candidates: readonly T[],
  times: RunTimes,
): KeptBackups<T> {
  const facts = candidates.map(({ backup }) => factsForRetention(backup));
  const now = times.jump?.last ?? times.trusted;
  const { decisions } = decideWithRealDates(retention, facts, times, now);
  const waitingIds = waitingForTime(retention, facts, times);
  // The decisions are in the order of the candidates.
  const isKept = decisions.map(({ id, keep }) => keep || waitingIds.has(id));
  const isKeptByPolicy = decisions.map(({ keptBy }) => keptBy.some((rule) => rule !== 'guard'));
  return {
    all: new Set(candidates.filter((_, at) => isKept[at])),
    byPolicy: new Set(candidates.filter((_, at) => isKeptByPolicy[at])),
  };
}

/** A backup is judged by its usable files, but a pin and a restore may be recorded only in a damaged one. */
function factsForRetention(backup: StoredBackup): PolicyBackup {
  const [usable = backup] = backupsOf(backup.files.filter(isUsableFile));
  const pinned = backup.files.some(({ manifest }) => manifest.pin === true);
  const restored = lastRestored(backup.files.map((file) => toPolicyBackup(file)))?.restored;
  return { ...usable, pinned, ...defined({ restored }) };
}
