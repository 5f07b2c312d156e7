import { utcTimeText } from '../../text/terminal';
import { advise, type Advice, fixedBy, commandPart } from '../advice';
import type { BackupList } from '../backups/backupList';
import type { PolicyBackup } from '../backups/policyBackup';
import { hasIntactFile, isProtection, newestRestorable } from '../backups/restorable';
import { protectionOf, type Protection } from '../protection/protection';
import { CHECK_RUNNER } from '../schedule/scheduleRunner';
import { addInterval, formatInterval, parseInterval, type StorageKind } from '../time/interval';

type List = BackupList<PolicyBackup>;

/** A platform does not report when in an interval it makes its backup. */
const OVERDUE_AFTER_INTERVALS = 1.5;

export function backupsIn<B extends PolicyBackup>(
  storage: StorageKind,
  backups: readonly B[],
): B[] {
  return backups.filter(({ hosted = false }) => hosted === (storage === 'platform'));
}

export function isListed(storage: StorageKind, { unknown }: List): boolean {
  return !unknown.some(({ what }) => what === storage);
}

/** Whether all that is left of a cluster would be lost with its platform. */
export function isOnlyOnPlatform(list: List): boolean {
  const files = backupsIn('backupFolder', list.backups);
  return (
    isListed('backupFolder', list) &&
    !files.some((one) => hasIntactFile(one) && !one.safety && !one.singleObjects)
  );
}

/** What the newest export lacks while the platform's backups protect it. It is no reason, but can be acknowledged. */
export function extraExportPlaces(list: List, name: string, now: Date): Protection[] {
  const files = backupsIn('backupFolder', list.backups);
  const backup = newestRestorable(files, {}, now);
  if (backup === undefined) return [];
  const newer = files.find(isProtection);
  return protectionOf(files, { name }, { backup, newer, backUp: [] })
    .filter(({ cause, reason }) => cause !== undefined || reason?.code === 'incomplete')
    .map(({ reason, ...place }) => ({
      ...place,
      state: 'protected',
      ...(place.isAcknowledged && { exportFlaw: 'you accepted what it lacks' }),
      ...(reason && { exportFlaw: reason.label }),
    }));
}

/** It names the mode, because the policy can make an export the default. */
const BACK_UP_ON_PLATFORM = { type: 'backUpOnPlatform', mode: 'consistent' } as const;

/** The verdict's reason if the platform does not follow its own schedule. */
export function platformOverdueReason(list: List, cluster: string, now: Date) {
  const interval = parseInterval(list.platformSchedule ?? '', 'platform');
  if (interval === undefined || !isListed('platform', list)) return undefined;
  const good = backupsIn('platform', list.backups).filter((one) => !one.halfRestored);
  const newest = newestRestorable(good, {}, now);
  if (newest !== undefined) {
    const { created, undated } = newest;
    const length = addInterval(new Date(created), interval).getTime() - created;
    if (undated || now.getTime() < created + OVERDUE_AFTER_INTERVALS * length) return undefined;
  }
  const found = newest
    ? `its newest restorable backup was made ${utcTimeText(newest.created)}`
    : 'it has no restorable backup';
  return {
    code: 'platformOverdue' as const,
    label: 'overdue on the platform',
    text: `The platform should make a backup ${formatInterval(interval)}, but ${found}.`,
    ...fixedBy(
      advise`Make a backup on the platform with ${commandPart(BACK_UP_ON_PLATFORM, cluster)}. Then check the platform's schedule and its failed activities.`,
      BACK_UP_ON_PLATFORM,
    ),
  };
}

/** The verdict's reason if an encrypted cluster has a file on its platform that anyone with access can read. */
export function plainOnPlatformReason({ backups }: List, backUp: Advice) {
  const name = backups.find(({ plainFile }) => plainFile !== undefined)?.plainFile;
  if (name === undefined) return undefined;
  return {
    code: 'plainOnPlatform' as const,
    label: 'unencrypted on the platform',
    text: `The cluster is encrypted, but the file ${name} on the platform is not.`,
    ...fixedBy(
      advise`${backUp} Then delete that file and all older unencrypted ones on the platform.`,
      'backUp',
    ),
  };
}

/** The verdict's reason if the only restorable backups are not where our schedules store theirs. */
export function noneScheduledReason(list: List, storage: StorageKind, backUp: Advice) {
  if (!isListed(storage, list)) return undefined;
  const where = storage === 'platform' ? 'on the platform' : 'in the backup folder';
  return {
    code: 'overdue' as const,
    label: 'backup overdue',
    text: `The schedules require a backup ${where}, but there is none that can be restored.`,
    ...fixedBy(advise`${backUp} ${CHECK_RUNNER}`, 'backUp'),
  };
}
