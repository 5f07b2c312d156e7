import { backupsOf, isUsableFile } from '../../backups/backup';
import type { FolderRetention } from '../../config/policy';
import { toPolicyBackup } from '../../backups/policyBackup';
import type { RunTimes } from '../../ports/folderRecords';
import { decideWithRealDates, waitingForTime } from '../../retention/decideDeletions';
import { lastRestored } from '../../retention/guards';
import { addInterval, parseInterval } from '../../time/interval';
import { defined } from '../../util/defined';
import type { LocatedBackup } from './locationState';

/** The retention of the backup folder, and a location's own. */
export interface CopyRetention {
  policy: FolderRetention | undefined;
  keep: FolderRetention | undefined;
}

type Judged = Pick<LocatedBackup, 'backup'> & { source: unknown; copies: readonly unknown[] };

export interface KeptBackups<T = LocatedBackup> {
  all: Set<T>;
  /** Without those that are only kept because deleting has stopped for now. */
  byPolicy: Set<T>;
}

/**
 * Returns the backups that a location keeps. `keep` alone would leave one copy of its shortest interval, e.g. of the
 * whole last month. So the scheduled backups of that time are also kept as in the backup folder, up to `maxBackups`.
 *
 * @param backups newest first
 * @param times from `trustedTime`
 */
export function keptAtLocation<T extends Judged>(
  { policy, keep }: CopyRetention,
  backups: readonly T[],
  times: RunTimes,
): KeptBackups<T> {
  const inFolder = backups.filter(({ source }) => source !== undefined);
  const kept = keptBy(keep ?? policy, backups, times);
  // Others can add copies, so those without a backup in the folder displace none that has one.
  for (const located of keptBy(keep ?? policy, inFolder, times).byPolicy) {
    kept.all.add(located);
    kept.byPolicy.add(located);
  }
  const starts = (keep?.schedules ?? []).flatMap(({ interval }) => {
    const length = parseInterval(interval, 'backupFolder');
    return length === undefined ? [] : addInterval(new Date(times.trusted), length, -1).getTime();
  });
  if (starts.length === 0) return kept;
  // The recent copies are kept by the policy of the backup folder, which may wait for the time too.
  for (const located of times.jump ? inFolder : [])
    if (located.copies.length > 0) kept.all.add(located);
  for (const located of keptBy(policy, inFolder, times).byPolicy) {
    const isRecent = located.backup.scheduled && located.backup.created > Math.max(...starts);
    if (!isRecent || kept.byPolicy.size >= (keep?.maxBackups ?? Infinity)) continue;
    kept.all.add(located);
    kept.byPolicy.add(located);
  }
  return kept;
}

/** Each backup is judged by its usable files, but a pin and a restore may be recorded only in a damaged one. */
function keptBy<T extends Judged>(
  policy: FolderRetention | undefined,
  backups: readonly T[],
  times: RunTimes,
): KeptBackups<T> {
  const judged = backups.map(({ backup }) => ({
    ...(backupsOf(backup.files.filter(isUsableFile))[0] ?? backup),
    pinned: backup.files.some(({ manifest }) => manifest.pin === true),
    ...defined({
      restored: lastRestored(backup.files.map((file) => toPolicyBackup(file)))?.restored,
    }),
  }));
  const now = times.jump?.last ?? times.trusted;
  const { decisions } = decideWithRealDates(policy, judged, times, now);
  const waiting = waitingForTime(policy, judged, times);
  const all = backups.filter(
    (_, at) => decisions[at]?.keep === true || waiting.has(judged[at]?.id ?? ''),
  );
  const byPolicy = backups.filter((_, at) => decisions[at]?.keptBy.some((by) => by !== 'guard'));
  return { all: new Set(all), byPolicy: new Set(byPolicy) };
}
