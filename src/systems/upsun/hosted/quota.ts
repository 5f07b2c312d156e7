import { defined } from '../../../core/util/defined';
import type { PlanLine } from '../../../core/model/plan';
import { blocker, warning, info } from '../../../core/model/planLines';
import type { HostedBackup } from '../../../core/model/model';
import {
  countedBackups,
  isManual,
  isProtected,
  limitsOf,
  overLimit,
  planRoom,
  type Limits,
} from './limits';
import { utcMinuteText } from '../timeText';
import type { BackupPlan } from '../../../core/ports';
import type { Environment, ProjectSettings } from '../api/apiSchemas';

/** The number of manual backups that the smallest plan keeps ("fixed" projects of Platform.sh: Basic). */
const SMALLEST_PLAN_LIMIT = 2;

/** The answer with which a user lets a new backup replace others. */
export const ROOM_ANSWER = 'platformBackup';

/** The value of `ROOM_ANSWER` names the backups, so that it allows no others to be replaced. */
export const replacingAnswer = (ids: readonly string[]) => `replace:${ids.join('+')}`;

/** The effect of another manual backup on the existing ones. */
export type QuotaForecast =
  /** Nothing is deleted. */
  | { kind: 'fits'; manual: number; limit: number }
  /** These are deleted. There are several if a limit was lowered. */
  | { kind: 'evicts'; evicted: HostedBackup[]; limitsText: string }
  /** The limit is unknown. `oldest` is set if it may be reached, and is then deleted. */
  | { kind: 'unknown'; manual: number; oldest?: HostedBackup }
  /** No manual backups are kept. */
  | { kind: 'keepsNone' };

/**
 * Predicts which backups another manual backup replaces.
 *
 * @param backups all backups of the environment, with their marks
 * @param restoring as in `planRoom`
 */
export function forecastQuota(
  backups: readonly HostedBackup[],
  limits: Limits,
  restoring?: string,
): QuotaForecast {
  const { manualCount } = limits;
  if (manualCount === 0) return { kind: 'keepsNone' };
  const counted = countedBackups(backups);
  const { deletedFirst, pushedOut } = planRoom(counted, limits, restoring);
  const evicted = [...deletedFirst, ...pushedOut];
  if (evicted.length > 0)
    return { kind: 'evicts', evicted, limitsText: limitsText(counted, limits) };
  const manual = counted.filter(isManual);
  if (manualCount !== undefined) return { kind: 'fits', manual: manual.length, limit: manualCount };
  const mayBeFull = limits.areUnread === true || manual.length >= SMALLEST_PLAN_LIMIT;
  return {
    kind: 'unknown',
    manual: manual.length,
    ...(mayBeFull && defined({ oldest: manual[0] })),
  };
}

/** Returns the backups that another one will or may replace, oldest first. */
export function backupsAtRisk(quota: QuotaForecast): HostedBackup[] {
  if (quota.kind === 'evicts') return quota.evicted;
  return quota.kind === 'unknown' && quota.oldest !== undefined ? [quota.oldest] : [];
}

/** Returns what another manual backup replaces: as a line for people, and as data for schedules. */
export function planQuota(
  backups: readonly HostedBackup[],
  settings: ProjectSettings | undefined,
  environment: Environment,
): { line: PlanLine } & Pick<BackupPlan, 'displaces'> {
  const quota = forecastQuota(backups, limitsOf(settings, environment));
  const line = quotaLine(quota, environment.id);
  const displaces = { code: line.code, isLimitKnown: quota.kind === 'evicts' };
  if (quota.kind === 'keepsNone') return { line, displaces };
  // Settings that could not be read may have any limit.
  const atRisk =
    settings === undefined ? countedBackups(backups).filter(isManual) : backupsAtRisk(quota);
  const ids = atRisk.map((one) => one.id);
  return ids.length === 0 ? { line } : { line, displaces: { ...displaces, ids } };
}

/** Returns the plan line for a forecast. */
export function quotaLine(
  quota: QuotaForecast,
  environment: string,
  subject = 'This backup',
): PlanLine {
  const needed = backupsAtRisk(quota).find(isProtected);
  if (needed !== undefined) {
    const [why, next] = needed.pinned
      ? ['is pinned', 'Unpin it']
      : ['an unfinished restore needs', 'End that restore'];
    return blocker(
      'upsun.evictsProtected',
      `${subject} ${quota.kind === 'evicts' ? 'would' : 'might'} replace ${backupLabel(needed)} in ${environment}, which ${why}`,
      `${next}, delete another backup, or set a higher number of manual backups in the retention settings.`,
    );
  }
  switch (quota.kind) {
    case 'evicts': {
      const [first = '', ...more] = backupsAtRisk(quota).map(backupLabel);
      const also = more.length === 0 ? '' : ` These will also be deleted: ${more.join(', ')}.`;
      return warning(
        'upsun.evicts',
        `${subject} replaces ${first}${more.length === 0 ? '' : ` and ${more.length} more`} in ${environment}`,
        `${quota.limitsText}${also} ${CHANGE_LIMIT_HINT}`,
        { destructive: true },
      );
    }
    case 'keepsNone':
      return warning(
        'upsun.keepsNone',
        `The retention settings keep no manual backups of ${environment}`,
        `The documentation does not say what happens to a manual backup in that case. ${CHANGE_LIMIT_HINT}`,
      );
    case 'unknown': {
      const [oldest] = backupsAtRisk(quota);
      const countPhrase =
        quota.manual === 1 ? 'is 1 manual backup' : `are ${quota.manual} manual backups`;
      return (oldest === undefined ? info : warning)(
        'upsun.limitUnknown',
        oldest === undefined
          ? `The platform does not report how many manual backups of ${environment} it keeps`
          : `${subject} may replace ${backupLabel(oldest)} in ${environment}: the platform does not report how many it keeps`,
        `No retention policy is set, or it can't be read, so the platform's own limit applies. There ${countPhrase}. At the limit, the oldest is deleted without confirmation.`,
      );
    }
    case 'fits':
      return info(
        'upsun.quota',
        `No other backup of ${environment} will be deleted`,
        `It has ${quota.manual} of ${quota.limit} manual backups.`,
      );
  }
}

/** Describes which limit is reached, and what the platform does then. */
function limitsText(backups: readonly HostedBackup[], limits: Limits): string {
  const { manualCount, maxBackups } = limits;
  const manual = backups.filter(isManual).length;
  const all = backups.length;
  const reached = (limit: keyof Limits) =>
    overLimit(backups, limits).some(({ by }) => by === limit);
  return [
    ...(reached('manualCount')
      ? [`The platform keeps ${manualCount} manual backups of this environment, and has ${manual}.`]
      : []),
    ...(reached('maxBackups')
      ? [
          `The platform keeps ${maxBackups} backups of this environment, manual and automatic, and has ${all}. We expect it to delete the oldest one, automatic or manual.`,
        ]
      : []),
  ].join(' ');
}

const CHANGE_LIMIT_HINT = 'You can change the number in the retention settings.';

/** Names a backup by its time, because its ID is 26 random characters. */
export function backupLabel({
  id,
  created,
  origin,
}: Pick<HostedBackup, 'id' | 'created' | 'origin'>): string {
  const noun = origin === 'safety' ? 'safety backup' : 'backup';
  return created === undefined ? `${noun} ${id}` : `the ${noun} of ${utcMinuteText(created)}`;
}
