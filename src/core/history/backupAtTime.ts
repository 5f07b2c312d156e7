import { counted, spanText, truncatedListText } from '../../text/figures';
import type { BackupFile, HostedBackup } from '../model';
import { isPartialScope } from '../policy/policyBackup';
import { wallTimeText, zonedTimeText } from './pastTime';
import type { TimeProblem } from './pastTime';

/**
 * Why a backup does not show the whole cluster at a time. `undated`: it was imported, and the time of its content is
 * not known. `unavailable`: the platform is still making it, or is deleting it.
 */
export type SkipReason =
  'missing' | 'damaged' | 'incomplete' | 'partial' | 'undated' | 'failed' | 'unavailable';

/** A backup in a backup folder or on a platform, with the facts that the choice needs. */
export interface Candidate<T> {
  backup: T;
  id: string;
  /** When the backup started, in milliseconds since 1970. */
  created: number;
  skip: SkipReason | undefined;
}

/** The backup that shows a cluster at a time. */
export interface BackupAtTime<T> {
  used: Candidate<T>;
  /** How much older the backup is than the time. */
  olderBySeconds: number;
  /** The backups between the used one and the time, newest first. */
  skipped: Candidate<T>[];
  /** Which backup is used, and how much older it is. */
  message: string;
  /** Which backups were skipped, and why. */
  warning: string | undefined;
}

export function backupFolderCandidate(backup: BackupFile): Candidate<BackupFile> {
  const { id, created, origin, snapshot } = backup.manifest;
  // For an encrypted file, `created` is the time of its import. A verification adds the time of its content.
  const time = (origin.kind === 'adopted' ? snapshot?.time : undefined) ?? created;
  return { backup, id, created: Date.parse(time), skip: backupFolderSkipReason(backup) };
}

function backupFolderSkipReason({ manifest, state }: BackupFile): SkipReason | undefined {
  if (state === 'missing') return 'missing';
  if (manifest.verification?.result === 'damaged') return 'damaged';
  if (manifest.incomplete !== undefined) return 'incomplete';
  if (manifest.origin.kind === 'adopted' && manifest.snapshot?.time === undefined) return 'undated';
  return isPartialScope(manifest.scope) ? 'partial' : undefined;
}

/** `created` is NaN if the platform reports no time. Such a backup is never chosen. */
export function hostedCandidate(backup: HostedBackup): Candidate<HostedBackup> {
  const { id, state, created, finished } = backup;
  const isReady = state === 'ready' || state === 'restoring';
  const skip = isReady ? undefined : state === 'failed' ? 'failed' : 'unavailable';
  return { backup, id, created: Date.parse(created ?? finished ?? ''), skip };
}

/**
 * Chooses the newest usable backup that was started at or before a time. Times are compared to the second, so that a
 * time from a listing selects its backup.
 *
 * @param at.zone for the times in texts
 */
export function chooseBackupAtTime<T>(
  candidates: readonly Candidate<T>[],
  { cluster, time, zone }: { cluster: string; time: number; zone: string },
): BackupAtTime<T> | TimeProblem {
  const secondsBefore = ({ created }: Candidate<T>) =>
    Math.floor(time / 1000) - Math.floor(created / 1000);
  const newestFirst = candidates
    .filter(({ created }) => !Number.isNaN(created))
    .sort((a, b) => b.created - a.created || (a.id < b.id ? 1 : -1));
  const earlier = newestFirst.filter((one) => secondsBefore(one) >= 0);
  const used = earlier.find(({ skip }) => skip === undefined);
  const skipped = used === undefined ? earlier : earlier.slice(0, earlier.indexOf(used));
  const next = newestFirst.findLast((one) => one.skip === undefined && secondsBefore(one) < 0);
  const warning = skipped.length === 0 ? undefined : skippedText(skipped);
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
            : `Use ${wallTimeText(next.created, zone)} or later: that is the time of the oldest ${what}.`,
      },
    };
  }
  const olderBySeconds = secondsBefore(used);
  const when =
    olderBySeconds === 0
      ? asked
      : `${wallTimeText(used.created, zone)}, ${spanText(olderBySeconds)} before ${asked}`;
  // A backup that is scheduled for 14:00 starts a little later, and may be the one that the person wants.
  const hint =
    next !== undefined && -secondsBefore(next) < olderBySeconds
      ? ` The next backup is from ${wallTimeText(next.created, zone)}.`
      : '';
  const message = `Using backup ${used.id} of "${cluster}" from ${when}.${hint}`;
  return { used, olderBySeconds, skipped, message, warning };
}

function skippedText(skipped: readonly Candidate<unknown>[]): string {
  const names = skipped.map(({ id, skip }) => `${id} (${skip})`);
  return `Skipped ${counted(skipped.length, 'backup')}: ${truncatedListText(names)}.`;
}
