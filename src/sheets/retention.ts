import type { ForecastBackup } from '../core/retention/lifetimes';
import { keepReasonsAt, backupsPresentAt } from '../core/retention/forecast';
import { formatIntervalText, parseInterval } from '../core/time/interval';
import { applicableEntries, type Cell, type Table } from '../core/model/sheet';
import { capitalised, counted, spanText } from '../text/figures';
import { timeText } from '../text/localTime';
import type { RetentionPolicy, RetentionSettings } from '../core/ports';
import { durationText, SCHEDULE_NAMES } from '../core/time/dateText';
import { KEEP_REASON_LABELS } from './keepReasons';

type Backups = readonly ForecastBackup[];

/** Formats a date in UTC. */
export const dayText = (date: Date) => date.toISOString().slice(0, 10);

const ageAt = (made: Date, at: Date) =>
  `${spanText(Math.max(0, at.getTime() - made.getTime()) / 1000)} old`;

/** `7 daily, 4 weekly, 6 made every 2 hours`. */
export function schedulesText(schedules: RetentionPolicy['schedules']): string {
  const nameOf = (interval: string) =>
    SCHEDULE_NAMES[interval] ?? `made ${formatIntervalText(interval)}`;
  return schedules.map(({ interval, count }) => `${count} ${nameOf(interval)}`).join(', ');
}

/** `the last 10`, `for a week`. */
export function keepManualText(limit: string | number): string {
  if (limit === 'all') return 'until you delete them';
  const age = parseInterval(String(limit), 'backupFolder');
  if (age === undefined) return `the last ${limit}`;
  const article = age.unit === 'h' ? 'an ' : 'a ';
  return `for ${age.number === 1 ? article : ''}${durationText(age)}`;
}

/** `7 daily; 2 manual; 20 in total.` */
export function retentionPolicyText({
  schedules,
  manualCount,
  maxBackups,
}: RetentionPolicy): string {
  const parts = applicableEntries([
    schedulesText(schedules) || 'no automatic backups',
    manualCount !== undefined && `${manualCount} manual`,
    maxBackups !== undefined && `${maxBackups} in total`,
  ]);
  return `${capitalised(parts.join('; '))}.`;
}

/** Builds a table of a platform's policy and backups for each kind of environment. */
export function retentionSettingsTable({ kinds }: RetentionSettings): Table {
  const rows = kinds.map(({ id, policy, isDefault, isUnknown, existing }) => {
    const schedules = policy.schedules.map(({ interval, count }) => `${interval}=${count}`);
    const unset = isDefault ? 'default' : '-';
    const automated = existing?.filter((backup) => backup.automated).length ?? 0;
    const cells = [
      id,
      isUnknown ? 'unknown' : schedules.join(' ') || 'none',
      policy.manualCount ?? unset,
      policy.maxBackups ?? unset,
      existing ? `${automated} automated, ${existing.length - automated} manual` : 'unknown',
      isDefault ? 'default' : 'own',
    ];
    return { cells };
  });
  const columns = textColumns('Kind', 'Automated', 'Manual', 'Maximum', 'Existing', 'Policy');
  return { id: 'kinds', title: '', noun: ['kind', 'kinds'], columns, rows };
}

export const textColumns = (...titles: (string | false | undefined)[]) =>
  applicableEntries(titles).map((title) => ({ title }));

/**
 * Describes how many backups there are, and how old they are.
 *
 * @param backups oldest first
 */
export function forecastSummaryText(backups: Backups, at: Date): string {
  const oldest = backups[0];
  const newest = backups.at(-1);
  const made = (one: ForecastBackup) => `made on ${timeText(one.made)} (${ageAt(one.made, at)})`;
  if (!oldest || !newest) return 'no backup';
  if (oldest === newest) return `1 backup, ${made(oldest)}`;
  return `${counted(backups.length, 'backup')}, the oldest ${made(oldest)}, the newest ${made(newest)}`;
}

/**
 * Builds a table of how many backups of a forecast exist on each date. A backup that two schedules keep counts for
 * both.
 */
export function forecastDatesTable(
  title: string,
  forecast: Backups,
  dates: readonly Date[],
  { compact = false } = {},
): Table {
  const dateText = compact ? dayText : timeText;
  const rows = dates.map((at) => {
    const backups = backupsPresentAt(forecast, at);
    const rules = backups.flatMap((backup) => keepReasonsAt(backup, at));
    const count = (rule: string) => `${rule} ${rules.filter((one) => one === rule).length}`;
    const oldest = backups[0]?.made;
    const cells = [
      { text: dateText(at), value: at.getTime() },
      backups.length,
      backups.filter(({ automated }) => !automated).length,
      oldest
        ? {
            text: dateText(oldest),
            value: oldest.getTime(),
            lines: compact ? [] : [ageAt(oldest, at)],
          }
        : '-',
      [...new Set(rules)].map(count).join(', ') || '-',
    ];
    return { cells };
  });
  const columns = textColumns('Date', 'Backups', 'Manual', 'Oldest', 'Kept by');
  return { id: title.replaceAll(' ', '-'), title, noun: ['date', 'dates'], columns, rows };
}

/**
 * Builds a table of the backups that exist at a given time, newest first.
 *
 * @param options.after the backups that would exist with a changed policy
 * @param options.end the end of the forecast; adds details that a terminal has no room for
 */
export function backupsOnDateTable(
  title: string,
  current: Backups,
  at: Date,
  {
    after,
    end,
    maxRows = Infinity,
  }: { after?: Backups | undefined; end?: Date; maxRows?: number } = {},
): Table {
  // The ID of a future backup depends on the policy.
  const keyOf = ({ id, existing, made }: ForecastBackup) => (existing ? id : made.getTime());
  const nowKeys = new Set(current.map(keyOf));
  const afterKeys = new Set(after?.map(keyOf));
  const all = [...current.filter((backup) => !afterKeys.has(keyOf(backup))), ...(after ?? [])];
  all.sort((a, b) => b.made.getTime() - a.made.getTime());
  const change = (key: string | number) => {
    if (!afterKeys.has(key)) return { text: 'only without the change', tone: 'warning' as const };
    return nowKeys.has(key) ? 'no change' : { text: 'only with the change', tone: 'good' as const };
  };
  const rows = all.slice(0, maxRows).map((backup) => {
    const { id, made, existing, automated, until, why } = backup;
    const rules = keepingRules(backup, at);
    const cells = applicableEntries<Cell>([
      { text: made.toISOString(), as: 'time', lines: end && [ageAt(made, at)] },
      { text: existing ? id : 'future', lines: end && [automated ? 'automatic' : 'by hand'] },
      rules.join(', ') || 'nothing',
      end && {
        text: until ? timeText(until) : `after ${timeText(end)}`,
        value: (until ?? end).getTime(),
        lines: applicableEntries([until && why]),
      },
      after && change(keyOf(backup)),
    ]);
    return { cells };
  });
  const about = all.length > maxRows ? `The newest ${maxRows} of ${all.length}.` : undefined;
  const columns = textColumns('Made', 'ID', 'Kept by', end && 'Deleted', after && 'The change');
  return { id: 'on-date', title, about, noun: ['backup', 'backups'], columns, rows };
}

/** Names the rules that keep a backup at a time: "every day", "pin". */
export function keepingRules(backup: ForecastBackup, at: Date): string[] {
  return keepReasonsAt(backup, at).map(
    (rule) => KEEP_REASON_LABELS[rule] ?? formatIntervalText(rule),
  );
}
