import type { CopyTarget, FolderRetention } from '../config/policy';
import {
  forecastBackupFolder,
  presentInBackupFolder,
  storageDuringPeriod,
} from '../retention/forecastBackupFolder';
import type { ScheduleSettings } from '../schedule/scheduledTimes';
import { isUsable, type PolicyBackup } from '../backups/policyBackup';

/** The current and future copies at a location, according to the backup folder's records. */
export interface CopyForecast {
  to: string;
  /** The location has its own retention. */
  own: boolean;
  /** Includes the copies that are still missing. */
  count: number;
  bytes: number;
  /** The highest total size during the forecast, in bytes. */
  most: number;
}

/**
 * Forecasts the copies at each location with `forecastBackupFolder`, using the location's own retention or else the
 * policy's. The locations are not contacted, so copies of backups that are no longer in the backup folder are not
 * included.
 */
export function forecastCopies(
  copies: readonly CopyTarget[],
  policy: FolderRetention & ScheduleSettings,
  backups: readonly PolicyBackup[],
  { from, until, key }: { from: Date; until: Date; key: string },
): CopyForecast[] {
  return copies.map(({ to, keep }) => {
    const copied = backups.flatMap((one): PolicyBackup[] => {
      if (isUsable(one)) return [one];
      // A copy is not affected by damage to, or loss of, the backup folder's file.
      return one.copies?.includes(to) === true ? [{ ...one, missing: false, check: 'ok' }] : [];
    });
    const forecasted = forecastBackupFolder(policy, copied, from, until, { key, keep }).backups;
    const now = presentInBackupFolder(forecasted, from).filter(({ existing }) => existing);
    const bytes = now.reduce((sum, one) => sum + one.bytes, 0);
    const most = storageDuringPeriod(forecasted, { from, until }).highest.bytes;
    return { to, own: keep !== undefined, count: now.length, bytes, most };
  });
}
