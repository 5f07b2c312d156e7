import type { BackupFile, HostedBackup, HostedListing } from '../model/model';
import type { RecordedBackup } from '../ports/folderRecords';
import { defined } from '../util/defined';
import { hostedPolicyBackup, originOf } from './hostedPolicy';
import { isUsableFile, type PlatformBackup, type StoredBackup } from './backup';

/** A platform may queue a backup for this long. */
const AWAITED_MS = 3_600_000;

function mayBeAwaited(
  { id, group, automated, created }: HostedBackup,
  { awaited, at = 0 }: RecordedBackup,
): boolean {
  if (awaited === undefined || automated === true || awaited.listedBefore.includes(id))
    return false;
  const isInTime = created === undefined || Date.parse(created) < at + AWAITED_MS;
  return isInTime && (awaited.group === undefined || awaited.group === group);
}

/** Adds what the backup folder has recorded about a backup. */
export function withRecord(backup: HostedBackup, record: readonly RecordedBackup[]): HostedBackup {
  const awaited = record.some((entry) => mayBeAwaited(backup, entry)) ? 'safety' : undefined;
  const {
    origin = awaited,
    at,
    pinned,
    restoredAt,
  } = record.find(({ id }) => id === backup.id) ?? {};
  const scheduledAt = origin === 'schedule' ? at : undefined;
  return { ...backup, ...defined({ origin, scheduledAt, restoredAt }), ...(pinned && { pinned }) };
}

/** Returns the backups on a platform, with what the platform's states mean for a restore. */
export function platformBackupsOf({
  backups = [],
  mainGroup,
}: Partial<HostedListing>): PlatformBackup[] {
  return backups.map((onPlatform): PlatformBackup => {
    const { group, state, origin } = onPlatform;
    const isOtherGroup = mainGroup !== undefined && group !== mainGroup.id;
    return {
      ...hostedPolicyBackup(onPlatform),
      ...(isBeingRestored(onPlatform)
        ? { check: 'ok' }
        : isRefused(onPlatform) && { check: 'damaged' }),
      ...(state === 'deleting' && { failed: true }),
      ...(isOtherGroup && { part: true, singleObjects: true }),
      // Schedules apply to the main group only, also if another one was that before.
      ...(isOtherGroup && origin === 'schedule' && { scheduled: false, foreign: true }),
      onPlatform,
    };
  });
}

/** Returns the file that an earlier download of a backup has left. */
export function earlierDownload(
  backups: readonly StoredBackup[],
  { id }: HostedBackup,
): BackupFile | undefined {
  return backups
    .flatMap(({ files }) => files)
    .find((file) => isUsableFile(file) && file.manifest.source?.['hostedId'] === id);
}

/** Whether a backup has a state to restore its group to. */
export function isGoodOnPlatform(backup: HostedBackup): boolean {
  return backup.restore === true && !backup.halfRestored && originOf(backup) !== 'safety';
}

/** Whether a backup may be deleted, so that a platform's limit spares another one. */
export function canMakeRoom({ state, pinned, isNeeded }: HostedBackup): boolean {
  return state === 'ready' && !pinned && !isNeeded;
}

/** Whether a backup is finished, but the platform would not restore it. */
export function isRefused(backup: HostedBackup): boolean {
  return backup.state === 'ready' && typeof backup.restore === 'string' && !isBeingRestored(backup);
}

function isBeingRestored({ state, restores = [] }: HostedBackup): boolean {
  const isRunning = restores.some((one) => one.state === 'inProgress' || one.state === 'restoring');
  return state === 'restoring' || (state === 'ready' && isRunning);
}
