import type { EditedPolicy } from '../../core/config/editPolicy';
import { addInterval, type Interval } from '../../core/time/interval';
import { validSchedules } from '../../core/retention/scheduleRule';

const HOUR_MS = 3_600_000;
/** Enough for one backup per minute for a week. */
const MAX_BACKUPS = 10_500;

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

/** The spans in which the policies make few enough backups to compute while the user types; longest first. */
export function spansFor(policies: readonly (EditedPolicy | undefined)[], from: Date): Span[] {
  const ms = (interval: Interval) => addInterval(from, interval).getTime() - from.getTime();
  const schedules = policies.flatMap((policy) => policy?.schedules ?? []);
  const lengths = validSchedules({ schedules }, 'backupFolder').map(({ parsedInterval }) =>
    ms(parsedInterval),
  );
  return SPANS.filter(({ length }) => ms(length) / Math.min(...lengths) <= MAX_BACKUPS);
}

/** The time range of a forecast. */
export interface TimeRange {
  from: Date;
  until: Date;
}

export function timeRangeOf(from: Date, { length }: Span): TimeRange {
  return { from, until: addInterval(from, length) };
}
