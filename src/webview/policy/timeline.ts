import type { EditedPolicy } from '../../core/config/editPolicy';
import type { ForecastBackup } from '../../core/retention/lifetimes';
import { addInterval, formatIntervalText } from '../../core/retention/interval';
import type { Interval } from '../../core/retention/interval';
import { validSchedules } from '../../core/retention/scheduleRule';
import type { RetentionPolicy } from '../../core/retention/settings';
import { capitalized } from '../../sheets/retention';
import { counted } from '../../text/figures';
import { timeText } from '../../text/localTime';

const HOUR_MS = 3_600_000;
/** Enough for one backup per minute for a week. */
const MAX_BARS = 10_500;

/** The lengths of a forecast. The slider moves by `step` milliseconds, and a page key by `page` steps. */
export const SPANS = [
  { id: 'year', name: 'year', length: { number: 1, unit: 'y' }, step: 24 * HOUR_MS, page: 30 },
  {
    id: 'quarter',
    name: '3 months',
    length: { number: 3, unit: 'M' },
    step: 24 * HOUR_MS,
    page: 7,
  },
  { id: 'month', name: 'month', length: { number: 1, unit: 'M' }, step: 6 * HOUR_MS, page: 28 },
  { id: 'week', name: 'week', length: { number: 1, unit: 'w' }, step: HOUR_MS, page: 24 },
] as const;

export type Span = (typeof SPANS)[number];

/** The spans in which the policies make few enough backups to draw; longest first. */
export function spansFor(policies: readonly (EditedPolicy | undefined)[], from: Date): Span[] {
  const ms = (interval: Interval) => addInterval(from, interval).getTime() - from.getTime();
  const schedules = policies.flatMap((policy) => policy?.schedules ?? []);
  const lengths = validSchedules({ schedules }, 'backupFolder').map(({ parsedInterval }) =>
    ms(parsedInterval),
  );
  return SPANS.filter(({ length }) => ms(length) / Math.min(...lengths) <= MAX_BARS);
}

/** The time range that is drawn. */
export interface TimeRange {
  from: Date;
  until: Date;
}

export function timeRangeOf(from: Date, { length }: Span): TimeRange {
  return { from, until: addInterval(from, length) };
}

export type Lane = ReturnType<typeof lanesOf>[number];

/** Puts each backup in the lane of the rule that keeps it longest. Only the lane of a schedule can be empty. */
export function lanesOf(
  backups: readonly ForecastBackup[],
  policy: RetentionPolicy,
  range: TimeRange,
) {
  const kept = (count?: number) => (count === undefined ? '' : `, the newest ${count} kept`);
  const titles = new Map<string, string>();
  for (const { interval, count } of policy.schedules) {
    titles.set(interval, capitalized(formatIntervalText(interval)) + kept(count));
  }
  titles.set('manual', `By hand${kept(policy.manualCount)}`);
  titles.set('pin', 'Pinned, kept permanently');
  titles.set('notCounted', 'Not counted: damaged, missing or dated in the future');
  titles.set('none', 'Automatic, kept by no schedule');
  const rules = backups.map(longestKeepingRule).map((rule) => (titles.has(rule) ? rule : 'none'));
  return [...titles].flatMap(([id, title], index) => {
    const laneBackups = backups.filter((_, at) => rules[at] === id);
    const isShown = laneBackups.length > 0 || index < policy.schedules.length;
    return isShown ? { id, title, ...barsOf(laneBackups, range) } : [];
  });
}

function longestKeepingRule({ automated, keptBy, keepReasons }: ForecastBackup): string {
  if (keptBy.includes('pin')) return 'pin';
  if (keptBy.some((by) => ['damaged', 'missing', 'future', 'undated'].includes(by)))
    return 'notCounted';
  if (!automated) return 'manual';
  const rules = keepReasons.filter(({ by }) => keptBy.includes(by));
  const ends = rules.map(({ until }) => until?.getTime() ?? Infinity);
  return rules[ends.lastIndexOf(Math.max(...ends))]?.by ?? 'none';
}

/** Backups that exist at the same time get separate lines. Times are milliseconds since 1970. */
function barsOf(backups: readonly ForecastBackup[], range: TimeRange) {
  const freeFrom: number[] = [];
  const bars = backups.map(({ made, until, existing }) => {
    const from = Math.max(made.getTime(), range.from.getTime());
    const to = Math.min(until?.getTime() ?? Infinity, range.until.getTime());
    const free = freeFrom.findIndex((time) => time <= from);
    const line = free < 0 ? freeFrom.length : free;
    freeFrom[line] = to;
    return { from, to, line, existing };
  });
  return { bars, lines: Math.max(1, freeFrom.length) };
}

/** The chart in words, for screen readers. */
export function chartText(
  name: string,
  lanes: readonly Lane[],
  { from, until }: TimeRange,
): string {
  const texts = lanes.map(({ title, bars: { length }, lines }) =>
    length
      ? `${title}: ${counted(length, 'backup')}, at most ${lines} at a time.`
      : `${title}: none.`,
  );
  const range = `from ${timeText(from)} to ${timeText(until)}`;
  return `${name}: which backups there are ${range}. ${texts.join(' ') || 'None.'}`;
}

/** Returns the axis ticks: months, Mondays or days, each at midnight in the user's time zone. */
export function ticksOf({ from, until }: TimeRange, span: Span['id']): Date[] {
  const ticks: Date[] = [];
  const tick = new Date(from);
  tick.setHours(0, 0, 0, 0);
  for (; tick <= until; tick.setDate(tick.getDate() + 1)) {
    const isMarked = span === 'week' || (span === 'month' ? tick.getDay() : tick.getDate()) === 1;
    if (tick >= from && isMarked) ticks.push(new Date(tick));
  }
  return ticks;
}

/** Returns the label of a tick. January is labeled with the year, because both would not fit. */
export function tickText(tick: Date, span: Span['id']): string {
  const day = span === 'month' || span === 'week' ? 'numeric' : undefined;
  if (!day && tick.getMonth() === 0) return String(tick.getFullYear());
  const locale = document.documentElement.lang || undefined;
  return tick.toLocaleDateString(locale, { day, month: 'short' });
}
