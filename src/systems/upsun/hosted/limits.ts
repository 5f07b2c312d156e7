/* At a limit, the platform deletes the oldest backup. To spare that backup, we delete another one first. */
import { canMakeRoom, isGoodOnPlatform } from '../../../core/backups/platformBackups';
import type { HostedBackup } from '../../../core/model/model';
import { displacedByNewBackup } from '../../../core/retention/limits';
import type { Environment, ProjectSettings } from '../api/apiSchemas';
import { newestFirst } from './backupState';

export interface Limits {
  manualCount: number | undefined;
  maxBackups: number | undefined;
  /** The settings could not be read, so they may have any limit. */
  areUnread?: boolean;
}

/** @param settings undefined if they could not be read */
export function limitsOf(
  settings: ProjectSettings | undefined,
  { type }: Pick<Environment, 'type'>,
): Limits {
  const policy = type === undefined ? undefined : settings?.data_retention?.[type];
  // The meaning of a `max_backups` of 0 is not documented.
  return {
    manualCount: policy?.default_config?.manual_count,
    maxBackups: policy?.max_backups || undefined,
    areUnread: settings === undefined,
  };
}

export const isManual = ({ automated }: HostedBackup) => automated !== true;
export const isProtected = ({ pinned, isNeeded }: HostedBackup) => (pinned ?? isNeeded) === true;
const isSafety = ({ origin }: HostedBackup) => origin === 'safety';

/** As in the policy, the restore of a scheduled backup does not count. */
function lastRestored(backups: readonly HostedBackup[]): HostedBackup | undefined {
  return backups
    .filter(({ restoredAt, scheduledAt }) => restoredAt !== undefined && scheduledAt === undefined)
    .sort((a, b) => (b.restoredAt ?? 0) - (a.restoredAt ?? 0))[0];
}

/** Returns the backups that count for the limits, oldest first. */
export function countedBackups(backups: readonly HostedBackup[]): HostedBackup[] {
  return newestFirst(backups.filter(({ state }) => state !== 'deleting')).reverse();
}

/** Returns what the platform deletes by itself for one more manual backup. */
export function overLimit(backups: readonly HostedBackup[], limits: Limits) {
  const dated = backups.map((backup) => ({
    backup,
    created: backup.created ?? '',
    automated: !isManual(backup),
  }));
  return displacedByNewBackup(dated, limits).map(({ backup: { backup }, by }) => ({ backup, by }));
}

/**
 * Returns how an environment gets room for one more manual backup: a safety backup is deleted instead of any other, and
 * a manual backup instead of a pinned one, or of the one that was restored last.
 *
 * @param backups oldest first
 * @param restoring the ID of a backup that we must not delete
 */
export function planRoom(
  backups: readonly HostedBackup[],
  limits: Limits,
  restoring?: string,
): { deletedFirst: HostedBackup[]; pushedOut: HostedBackup[] } {
  const deletedFirst: HostedBackup[] = [];
  // The new backup may fail.
  const newestGood = backups.findLast(isGoodOnPlatform);
  const restored = restoring === undefined ? lastRestored(backups) : undefined;
  for (;;) {
    const left = backups.filter((backup) => !deletedFirst.includes(backup));
    const pushedOut = overLimit(left, limits).map(({ backup }) => backup);
    const spare = left
      .filter((backup) => isManual(backup) && canMakeRoom(backup))
      .filter((backup) => backup !== newestGood && backup.id !== restoring);
    const others = spare.filter((backup) => backup !== restored);
    const safety = others.filter(isSafety);
    const next =
      safety[0] ??
      (pushedOut.some(isProtected) ? (others[0] ?? spare[0]) : undefined) ??
      (pushedOut.some((backup) => backup === restored) ? others[0] : undefined);
    if (next === undefined || pushedOut.every((backup) => safety.includes(backup)))
      return { deletedFirst, pushedOut };
    deletedFirst.push(next);
  }
}

/** Adds to the backups of an environment when the limits delete them. */
export function withLifetimes(backups: readonly HostedBackup[], limits: Limits): HostedBackup[] {
  const counted = countedBackups(backups);
  const { deletedFirst, pushedOut } = planRoom(counted, limits);
  const manual = counted.filter(isManual);
  const restored = lastRestored(counted);
  const isSpared = (backup: HostedBackup) => isProtected(backup) || backup === restored;
  const queue = manual
    .filter((backup) => !isSpared(backup))
    .sort((a, b) => Number(isSafety(b)) - Number(isSafety(a)));
  return backups.map((backup): HostedBackup => {
    if (deletedFirst.includes(backup) || pushedOut.includes(backup))
      return { ...backup, pushedOutAfter: 1 };
    if (!manual.includes(backup)) return backup;
    if (limits.manualCount === undefined) return { ...backup, isLimitUnknown: true };
    // Only backups that others make can push out a pinned one, and the platform goes by age.
    const ahead = (isSpared(backup) ? manual : queue).indexOf(backup);
    const free = limits.manualCount - manual.length;
    return { ...backup, pushedOutAfter: Math.max(1, free + ahead + 1) };
  });
}
