import type { Backup } from '../../core/backups/backup';
import { secondText, timeText } from '../../text/localTime';

/** Sets `sharesMinute` in the backups of one cluster. */
export function markSharedMinutes<B extends Backup>(backups: B[]): B[] {
  const minuteOf = ({ created }: Backup) => Math.floor(created / 60_000);
  const counts = new Map<number, number>();
  for (const minute of backups.map(minuteOf)) counts.set(minute, (counts.get(minute) ?? 0) + 1);
  return backups.map((one) =>
    counts.get(minuteOf(one)) === 1 ? one : { ...one, sharesMinute: true },
  );
}

/** Formats a time of a backup: with seconds, if only they tell it from another backup. */
export function backupTimeText(
  { sharesMinute }: Backup,
  time: string | number,
  now?: Date,
): string {
  return sharesMinute ? secondText(time, now) : timeText(time, now);
}
