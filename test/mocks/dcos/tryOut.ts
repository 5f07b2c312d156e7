import type { BackupService } from './backupService';
import type { DcosSettings } from './contract';
import { nanosecondTimestamp } from './apiSchemas';

const SECONDS = 1000;
const DAY = 24 * 3600 * SECONDS;

/** Slow enough for a user to watch the progress. */
export const TRY_OUT: Partial<DcosSettings> = {
  backup: { looks: 0, milliseconds: 5 * SECONDS },
  restore: { looks: 0, milliseconds: 5 * SECONDS },
  away: { requests: 0, milliseconds: 2 * SECONDS, service: true },
};

/** Adds weeks of intact backups, a failed one and a restored one. The newest is intact, so the cluster shows no problem. */
export function fillForTryOut(service: BackupService): void {
  const before = (days: number) => ({
    timestamp: nanosecondTimestamp(new Date(Date.now() - days * DAY), 197_172),
  });
  for (const days of [30, 23, 16]) service.keep('weekly', before(days), 0);
  service.keep('before-upgrade', before(13), 0);
  service.keep(
    'weekly',
    {
      ...before(9),
      status: 'STATUS_ERROR',
      component_status: {
        marathon: { status: 'STATUS_ERROR', error: 'no space left on device' },
      },
    },
    0,
  );
  service.keep(
    'weekly',
    {
      ...before(2),
      restores: { component_status: { marathon: { status: 'STATUS_READY' } } },
    },
    0,
  );
}
