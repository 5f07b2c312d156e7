import type { PolicyBackup } from '../core/backups/policyBackup';
import type { ClusterConfig } from '../core/config/parse';
import type { RetentionDecision } from '../core/retention/decide';
import { forecastBackupFolder } from '../core/retention/forecastBackupFolder';
import { type Section, applicableEntries } from '../core/sheet';
import { formatIntervalText } from '../core/time/interval';
import { capitalised, counted } from '../text/figures';
import { dayText } from '../text/localTime';

const DAY_MS = 86_400_000;
/** The forecast looks further only while it has to, and while that is quick. */
const FORECAST_DAYS = [1, 8, 64, 400, 4000];
const MAX_FORECAST_BACKUPS = 1600;
const SCHEDULE_NAMES: Readonly<Record<string, string>> = {
  '1h': 'hourly',
  '1d': 'daily',
  '1w': 'weekly',
  '1M': 'monthly',
  '1y': 'yearly',
};

interface Cluster {
  policy: ClusterConfig['policy'];
  backups: readonly PolicyBackup[];
  /** See `backupDueOf`. */
  key: string;
}

/** Says how long a backup is kept, with the settings that decide that. @param decision undefined without a policy */
export function retentionSection(
  backup: PolicyBackup,
  decision: RetentionDecision | undefined,
  cluster: Cluster,
  now: Date,
): Section {
  return {
    id: 'retention',
    title: 'Retention',
    facts: [
      ['Kept', keptText(backup, decision, cluster, now)],
      ['Policy', settingsText(cluster.policy)],
    ],
    actions: [
      backup.copyOnly === undefined &&
        (backup.pinned
          ? { id: 'unpin', title: 'Unpin', icon: 'pinned' }
          : { id: 'pin', title: 'Pin', icon: 'pin' }),
      { id: 'editPolicy', title: 'Edit Retention…', icon: 'calendar' },
    ],
  };
}

function keptText(
  backup: PolicyBackup,
  decision: RetentionDecision | undefined,
  cluster: Cluster,
  now: Date,
): string {
  const { policy, backups, key } = cluster;
  if (backup.pinned) return 'Until you unpin it';
  if (backup.copyOnly !== undefined) return 'By the retention of its location';
  if (policy === undefined || decision === undefined) return 'Until you delete it';
  if (!decision.keep) return `Until the next prune: ${decision.why}`;
  if (decision.keptBy.join() === 'manual') return manualKeptText(policy, decision);
  const intervals = policy.schedules?.map(({ interval }) => interval) ?? [];
  // Only schedules have a known future.
  if (!decision.keptBy.every((reason) => intervals.includes(reason)))
    return capitalised(decision.why);
  let end = now;
  for (const days of FORECAST_DAYS) {
    end = new Date(now.getTime() + days * DAY_MS);
    const forecast = forecastBackupFolder(policy, backups, now, end, { key }).backups;
    const { until, keepReasons = [] } = forecast.find(({ id }) => id === backup.id) ?? {};
    const last = keepReasons.findLast(
      (reason) => intervals.includes(reason.by) && reason.until?.getTime() === until?.getTime(),
    )?.by;
    if (until !== undefined)
      return `Until about ${dayText(until, now)}${last ? `, by the ${SCHEDULE_NAMES[last] ?? last} schedule` : ''}`;
    if (forecast.length > MAX_FORECAST_BACKUPS) break;
  }
  return `At least until ${dayText(end, now)}`;
}

function manualKeptText(
  { manualCount, maxBackups }: NonNullable<Cluster['policy']>,
  { why }: RetentionDecision,
): string {
  if (manualCount !== undefined) return `Until newer backups replace it: ${why}`;
  return maxBackups === undefined
    ? 'Until you delete it'
    : `At least until there are more than ${counted(maxBackups, 'backup')}`;
}

function settingsText({ schedules = [], manualCount, maxBackups }: Cluster['policy'] = {}): string {
  const limits = applicableEntries([
    ...schedules.map(
      ({ count, interval }) =>
        `${count} ${SCHEDULE_NAMES[interval] ?? formatIntervalText(interval).toLowerCase()}`,
    ),
    manualCount !== undefined && `${manualCount} manual`,
    maxBackups !== undefined && `up to ${maxBackups} in all`,
  ]);
  return limits.length > 0 ? `Keeps ${limits.join(', ')}` : 'No schedule or count is set';
}
