import type { PolicyBackup } from '../core/backups/policyBackup';
import type { ClusterConfig } from '../core/config/parse';
import type { RetentionDecision } from '../core/retention/decide';
import { forecastBackupFolder } from '../core/retention/forecastBackupFolder';
import { type Section, applicableEntries } from '../core/model/sheet';
import { capitalised, counted } from '../text/figures';
import { dayText } from '../text/localTime';
import { keepManualText, schedulesText } from './retention';
import { SCHEDULE_NAMES } from '../core/time/dateText';
import { newestRestorable } from '../core/backups/restorable';

const DAY_MS = 86_400_000;
/** The forecast looks further only while it has to, and while that is quick. */
const FORECAST_DAYS = [1, 8, 64, 400, 4000];
const MAX_FORECAST_BACKUPS = 1600;

/** By a reason that outlasts the schedules: what ends it. */
const GUARD_ENDS: Readonly<Record<string, string>> = {
  restored: 'at least until another backup is restored',
  unfinishedRestore: 'at least until the unfinished restore has ended',
  lastOfPlace: 'at least while it is the last backup with data that is gone',
};

const PLATFORM_IGNORES_PIN =
  'The pin only stops Cluster Backup from deleting or replacing this backup. The platform ignores the pin, and can still delete it.';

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
      [
        'Kept',
        keptText(backup, decision, cluster, now),
        { detail: conditionText(backup, decision, cluster, now) },
      ],
      ['Policy', settingsText(backup, cluster.policy)],
    ],
    actions: [
      backup.copyOnly === undefined &&
        (backup.pinned
          ? { id: 'unpin', title: 'Unpin', icon: 'pinned' }
          : {
              id: 'pin',
              title: 'Pin',
              icon: 'pin',
              hint: backup.hosted ? PLATFORM_IGNORES_PIN : 'Keeps this backup until you unpin it.',
            }),
      { id: 'editPolicy', title: 'Edit Retention…', icon: 'calendar' },
    ],
  };
}

/** Names whatever ends a backup first: the policy, its expiry date, or its platform's limit. */
export function keptText(
  backup: PolicyBackup,
  decision: RetentionDecision | undefined,
  cluster: Cluster,
  now: Date,
): string {
  if (backup.copyOnly !== undefined && !backup.pinned) return 'By the retention of its location';
  if (decision?.keep === false) return `Until the next prune: ${decision.why}`;
  const scheduled = decision && scheduledEnd(backup, decision, cluster, now);
  const date = Math.min(decision?.endsAt ?? Infinity, backup.expires ?? Infinity);
  const count = Math.min(decision?.endsAfter ?? Infinity, backup.pushedOutAfter ?? Infinity);
  const ends = applicableEntries([
    scheduled && scheduled.at < date
      ? scheduled.text
      : date < Infinity && `until ${dayText(date, now)}`,
    count < Infinity && `until ${moreBackupsText(count, backup)}`,
    backup.isLimitUnknown &&
      'until newer manual backups reach a limit that the platform does not report',
  ]);
  const { maxBackups } = cluster.policy ?? {};
  if (maxBackups && (decision?.endsAt ?? decision?.endsAfter))
    ends.push(`until it is the oldest of more than ${counted(maxBackups, 'backup')}`);
  if (ends.length > 0) return capitalised(ends.join(', or '));
  if (decision?.keptBy.includes('platform'))
    return `Until you delete it on the platform: ${decision.why}`;
  if (backup.pinned) return 'Until you unpin it';
  if (decision && !['manual', 'scheduled'].includes(decision.keptBy.join()))
    return capitalised(decision.why);
  if (backup.hosted) return 'Until you or the platform delete it';
  return decision && maxBackups
    ? `At least until there are more than ${counted(maxBackups, 'backup')}`
    : 'Until you delete it';
}

/** `2 more manual backups are made`. */
export function moreBackupsText(count: number, { safety, imported }: PolicyBackup): string {
  const noun = imported ? 'file' : `manual ${safety ? 'or safety ' : ''}backup`;
  return `${counted(count, `more ${noun}`)} ${count === 1 ? 'is' : 'are'} ${imported ? 'imported' : 'made'}`;
}

function conditionText(
  backup: PolicyBackup,
  decision: RetentionDecision | undefined,
  cluster: Cluster,
  now: Date,
): string | undefined {
  if (
    backup.pinned &&
    (backup.expires ?? backup.pushedOutAfter ?? backup.isLimitUnknown) !== undefined
  )
    return PLATFORM_IGNORES_PIN;
  if (decision?.staysBecause)
    return `For now, the policy does not delete it: ${decision.staysBecause}.`;
  if (decision?.endsAt === undefined || decision.endsAt > (backup.expires ?? Infinity))
    return undefined;
  return newestRestorable(cluster.backups, cluster, now)?.id === backup.id
    ? 'It stays longer if it is still the newest restorable backup.'
    : 'The first backup or prune after that deletes it.';
}

/** Forecasts the end of a backup that only schedules keep. */
function scheduledEnd(
  backup: PolicyBackup,
  { keptBy }: RetentionDecision,
  { policy = {}, backups, key }: Cluster,
  now: Date,
): { at: number; text: string } | undefined {
  const intervals = policy.schedules?.map(({ interval }) => interval) ?? [];
  if (!keptBy.every((reason) => intervals.includes(reason))) return undefined;
  const inStorage = backups.filter(({ hosted }) => hosted === backup.hosted);
  let end = now;
  for (const days of FORECAST_DAYS) {
    end = new Date(now.getTime() + days * DAY_MS);
    const forecast = forecastBackupFolder(policy, inStorage, now, end, { key }).backups;
    const { until, keepReasons = [] } = forecast.find(({ id }) => id === backup.id) ?? {};
    const last = keepReasons.findLast(
      (reason) => intervals.includes(reason.by) && reason.until?.getTime() === until?.getTime(),
    )?.by;
    const cause = last ? `, by the ${SCHEDULE_NAMES[last] ?? last} schedule` : '';
    if (until) return { at: until.getTime(), text: `until about ${dayText(until, now)}${cause}` };
    const guard = keepReasons.find(({ by, until: ends }) => !ends && by in GUARD_ENDS)?.by;
    if (guard !== undefined) return { at: Number.MAX_SAFE_INTEGER, text: GUARD_ENDS[guard] ?? '' };
    if (forecast.length > MAX_FORECAST_BACKUPS) break;
  }
  return { at: end.getTime(), text: `at least until ${dayText(end, now)}` };
}

function settingsText(
  { hosted, foreign, pushedOutAfter, isLimitUnknown }: PolicyBackup,
  policy: Cluster['policy'] = {},
): string {
  if (foreign) return 'Does not apply, because Cluster Backup did not make this backup';
  const limits = applicableEntries([
    ...policyLimits(policy, hosted),
    (pushedOutAfter ?? isLimitUnknown) !== undefined &&
      'The platform keeps a limited number of backups, so new ones replace old ones',
  ]);
  return limits.join(' · ') || 'No limit is set';
}

/** Returns a text for each limit of a policy. @param isHosted whether the backups are on a platform */
export function policyLimits(policy: Cluster['policy'] = {}, isHosted = false): string[] {
  const { schedules = [], keepManual, manualCount, maxBackups } = policy;
  const manual = keepManual ?? (isHosted ? undefined : manualCount);
  return applicableEntries([
    manual !== undefined && `Manual backups: ${keepManualText(manual)}`,
    schedules.length > 0 && `Scheduled backups: ${schedulesText(schedules)}`,
    maxBackups !== undefined && `In total: up to ${maxBackups}`,
  ]);
}
