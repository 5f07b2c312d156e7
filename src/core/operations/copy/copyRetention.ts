import { backupsOf, isUsableFile } from '../../backups/backup';
import type { FolderRetention } from '../../config/policy';
import { toPolicyBackup } from '../../backups/policyBackup';
import { decideRetention } from '../../retention/decide';
import { lastRestored } from '../../retention/guards';
import { addInterval, parseInterval } from '../../time/interval';
import { defined } from '../../util/defined';
import type { LocatedBackup } from './locationState';

/** The retention of the backup folder, and a location's own. */
export interface CopyRetention {
  policy: FolderRetention | undefined;
  keep: FolderRetention | undefined;
}

export interface KeptBackups {
  all: Set<LocatedBackup>;
  /** Without those that are only kept because deleting has stopped for now. */
  byPolicy: Set<LocatedBackup>;
}

/**
 * Returns the backups that a location keeps. `keep` alone would leave one copy of its shortest interval, e.g. of the
 * whole last month. So the scheduled backups of that time are also kept as in the backup folder, up to `maxBackups`.
 *
 * @param backups newest first
 */
export function keptAtLocation(
  { policy, keep }: CopyRetention,
  backups: readonly LocatedBackup[],
  now: Date,
): KeptBackups {
  const inFolder = backups.filter(({ source }) => source !== undefined);
  const kept = keptBy(keep ?? policy, backups, now);
  // Others can add copies, so those without a backup in the folder displace none that has one.
  for (const one of keptBy(keep ?? policy, inFolder, now).byPolicy) {
    kept.all.add(one);
    kept.byPolicy.add(one);
  }
  const starts = (keep?.schedules ?? []).flatMap(({ interval }) => {
    const length = parseInterval(interval, 'backupFolder');
    return length === undefined ? [] : addInterval(now, length, -1).getTime();
  });
  if (starts.length === 0) return kept;
  for (const one of keptBy(policy, inFolder, now).byPolicy) {
    const isRecent = one.backup.scheduled && one.backup.created > Math.max(...starts);
    if (!isRecent || kept.byPolicy.size >= (keep?.maxBackups ?? Infinity)) continue;
    kept.all.add(one);
    kept.byPolicy.add(one);
  }
  return kept;
}

/** Each backup is judged by its usable files, but a pin and a restore may be recorded only in a damaged one. */
function keptBy(
  policy: FolderRetention | undefined,
  backups: readonly LocatedBackup[],
  now: Date,
): KeptBackups {
  const judged = backups.map(({ backup }) => ({
    ...(backupsOf(backup.files.filter(isUsableFile))[0] ?? backup),
    pinned: backup.files.some(({ manifest }) => manifest.pin === true),
    ...defined({
      restored: lastRestored(backup.files.map((file) => toPolicyBackup(file)))?.restored,
    }),
  }));
  const { decisions } = decideRetention(policy, judged, now);
  const all = backups.filter((_, at) => decisions[at]?.keep);
  const byPolicy = backups.filter((_, at) => decisions[at]?.keptBy.some((by) => by !== 'guard'));
  return { all: new Set(all), byPolicy: new Set(byPolicy) };
}
