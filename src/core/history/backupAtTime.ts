import { counted, spanText, truncatedListText } from '../../text/figures';
import { utcTimeText } from '../../text/terminal';
import { type Backup, isStored, isUsableFile } from '../backups/backup';
import { covers } from '../backups/covers';
import { secondsBefore } from '../backups/order';
import { lacksParts, type Requirement } from '../backups/restorable';
import type { SystemDefinition } from '../ports';
import { type TimeProblem, zonedTimeText } from '../time/zonedTime';

/**
 * Why a backup does not show what is asked for. `undated`: the time of its state is not known. `unavailable`: the
 * platform is still making it, or is deleting it.
 */
export type SkipReason =
  | 'missing'
  | 'damaged'
  | 'incomplete'
  | 'partial'
  | 'undated'
  | 'failed'
  | 'unavailable'
  | 'unverified';

export interface SkippedBackup {
  id: string;
  /** In milliseconds since 1970. */
  created: number;
  reason: SkipReason;
}

/** What a backup must contain: these paths, or without any, what the policy asks for. */
export interface Wanted extends Requirement {
  definition?: SystemDefinition | undefined;
  paths?: readonly string[];
}

/** The backup that shows a cluster at a time. */
export interface BackupAtTime<B extends Backup = Backup> {
  used: B;
  /** How much older the backup is than the time. */
  olderBySeconds: number;
  /** The backups between the used one and the time. */
  skipped: SkippedBackup[];
  /** Which backup is used, and how much older it is. */
  message: string;
  /** Which backups were skipped, and why. */
  warning: string | undefined;
}

/** Returns why a backup can't show what is wanted, or undefined if it can. */
export function skipReasonOf(backup: Backup, wanted: Wanted): SkipReason | undefined {
  if (!isStored(backup)) {
    const { state } = backup.onPlatform;
    if (state === 'failed') return 'failed';
    if (state !== 'ready' && state !== 'restoring') return 'unavailable';
    if (backup.incomplete) return 'incomplete';
    return backup.undated ? 'undated' : undefined;
  }
  if (!backup.files.some(isUsableFile)) return backup.missing ? 'missing' : 'damaged';
  const { paths = [], definition } = wanted;
  const hasWanted =
    paths.length === 0
      ? backup.incomplete === undefined && !backup.singleObjects && !lacksParts(backup, wanted)
      : backup.files.every(({ manifest }) => paths.every((at) => covers(manifest, definition, at)));
  if (!hasWanted) return backup.incomplete === undefined ? 'partial' : 'incomplete';
  return backup.undated ? 'undated' : undefined;
}

/**
 * Chooses the newest backup whose state is from a time or earlier, and that has what is wanted.
 *
 * @param backups in the order of a `BackupList`
 * @param request.zone in which the time was typed
 */
export function chooseBackupAtTime<B extends Backup>(
  backups: readonly B[],
  request: Wanted & { cluster: string; time: number; zone: string },
): BackupAtTime<B> | TimeProblem {
  const { cluster, time, zone } = request;
  const isEarlier = (backup: B) => secondsBefore(backup, time) >= 0;
  const fitting = backups.filter((backup) => skipReasonOf(backup, request) === undefined);
  const used = fitting.find(isEarlier);
  const next = fitting.findLast((backup) => !isEarlier(backup));
  const skipped = backups.filter(isEarlier).flatMap((backup) => {
    const { id, created } = backup;
    const reason = created >= (used?.created ?? 0) ? skipReasonOf(backup, request) : undefined;
    return reason === undefined ? [] : { id, created, reason };
  });
  const warning = skippedText(skipped);
  const asked = zonedTimeText(time, zone);
  if (used === undefined) {
    const what = warning === undefined ? 'backup' : 'usable backup';
    const message = `There is no ${what} of "${cluster}" at or before ${asked}.`;
    const withoutLater =
      warning === undefined
        ? 'Make a backup, or choose another cluster.'
        : 'To use a skipped backup anyway, select it by its ID.';
    return {
      problem: {
        message: warning === undefined ? message : `${message} ${warning}`,
        next:
          next === undefined
            ? withoutLater
            : `Use ${createdText(next)} or later: that is the time of the oldest ${what}.`,
      },
    };
  }
  const olderBySeconds = secondsBefore(used, time);
  const gap = olderBySeconds === 0 ? '' : `, ${spanText(olderBySeconds)} before ${asked}`;
  // A backup that is scheduled for 14:00 starts a little later, and may be the one that the person wants.
  const hint =
    next !== undefined && -secondsBefore(next, time) < olderBySeconds
      ? ` The next backup is from ${createdText(next)}.`
      : '';
  const message = `Using backup ${used.id} of "${cluster}" from ${createdText(used)}${gap}.${hint}`;
  return { used, olderBySeconds, skipped, message, warning };
}

/** The time of a backup, as lists and plans show it. */
export function createdText({ created, undated }: Backup): string {
  return undated ? 'an unknown time' : utcTimeText(new Date(created).toISOString());
}

/** Returns undefined if no backup was skipped. */
export function skippedText(skipped: readonly SkippedBackup[]): string | undefined {
  if (skipped.length === 0) return undefined;
  const names = skipped.map(({ id, reason }) => `${id} (${reason})`);
  return `Skipped ${counted(skipped.length, 'backup')}: ${truncatedListText(names)}.`;
}
