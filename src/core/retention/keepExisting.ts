// A cluster can have backups before it gets a policy, for example because it was removed and added again.
import type { PolicyBackup } from '../backups/policyBackup';
import type { FolderRetention } from '../config/policy';
import { bucketOf, parseInterval } from '../time/interval';
import { decideRetention } from './decide';

const DAY_MS = 86_400_000;
/** The shortest interval also makes the backups, so the longest one that suffices is used. */
const INTERVALS = ['1d', '12h', '6h', '1h', '30m', '15m', '5m'];
/** A backup that is older than `days` was probably kept by such a schedule. */
const LONG_SCHEDULES = [
  { days: 15, interval: '1w', count: 4 },
  { days: 62, interval: '1M', count: 12 },
  { days: 731, interval: '1y', count: 3 },
];

type Schedules = NonNullable<FolderRetention['schedules']>;
export type Retention = Pick<
  FolderRetention,
  'schedules' | 'keepManual' | 'manualCount' | 'maxBackups'
>;

/** Returns the fields that a policy needs changed to keep all these backups, and as many new ones. */
export function fieldsToKeep(
  policy: FolderRetention,
  backups: readonly PolicyBackup[],
  now: Date,
): Retention {
  const { schedules = [], keepManual, manualCount, maxBackups, timeZone } = policy;
  const widened = schedulesToKeep(schedules, backups, now, timeZone);
  const room = 2 * backups.length;
  const losesManual = droppedBy({ keepManual, manualCount }, backups, now).length > 0;
  return {
    ...(widened !== schedules && { schedules: widened }),
    ...(losesManual && keepManual !== undefined && { keepManual: 'all' }),
    ...(losesManual && (manualCount ?? room) < room && { manualCount: room }),
    ...((maxBackups ?? room) < room && { maxBackups: room }),
  };
}

/** Returns `schedules` itself if they suffice, and none if no schedule can keep these backups. */
export function schedulesToKeep(
  schedules: Schedules,
  backups: readonly PolicyBackup[],
  now: Date,
  timeZone?: string,
): Schedules {
  if (schedules.length === 0) return schedules;
  const scheduled = backups.filter((backup) => backup.scheduled);
  const dropped = (some: Schedules) => droppedBy({ schedules: some, timeZone }, scheduled, now);
  const since = (oldest: number, interval: string) =>
    intervalsSince(oldest, interval, scheduled, timeZone);

  if (schedules.length > 1 && dropped(schedules).length === 0) return schedules;

  // A daily count alone would keep old backups for only a few more nights.
  const oldest = oldestOf(scheduled);
  let widened = LONG_SCHEDULES.filter(({ days }) => now.getTime() - oldest > days * DAY_MS).reduce(
    (some, { interval, count }) =>
      withCount(some, interval, Math.max(count, 2 * since(oldest, interval))),
    schedules,
  );
  for (const interval of INTERVALS) {
    const lost = dropped(widened);
    if (lost.length === 0) return widened;
    const more = withCount(widened, interval, since(oldestOf(lost), interval) + scheduled.length);
    if (dropped(more).length < lost.length) widened = more;
  }
  return dropped(widened).length === 0 ? widened : [];
}

/** Returns the backups that a policy deletes once it has made as many new ones, a night apart. */
function droppedBy(policy: FolderRetention, backups: readonly PolicyBackup[], now: Date) {
  const afterNights = (nights: number) => now.getTime() + nights * DAY_MS;
  const intact = { pinned: false, check: 'ok', missing: false, bytes: 0, alike: '' } as const;
  const later = backups.map((_, at): PolicyBackup => ({
    ...intact,
    id: `${at}`,
    created: afterNights(at + 1),
    scheduled: true,
  }));
  const then = new Date(afterNights(later.length));
  const { decisions } = decideRetention(policy, [...backups, ...later], then);
  return backups.filter((_, at) => decisions[at]?.keptBy.every((by) => by === 'guard'));
}

function oldestOf(backups: readonly PolicyBackup[]): number {
  return backups.reduce((oldest, { created }) => Math.min(oldest, created), Infinity);
}

/** Counts the intervals that have a backup. */
function intervalsSince(
  oldest: number,
  interval: string,
  backups: readonly PolicyBackup[],
  timeZone: string | undefined,
): number {
  const length = parseInterval(interval, 'backupFolder');
  const since = backups.filter(({ created }) => created >= oldest);
  return new Set(since.map(({ created }) => length && bucketOf(created, length, timeZone))).size;
}

function withCount(schedules: Schedules, interval: string, count: number): Schedules {
  const present = schedules.find((schedule) => schedule.interval === interval);
  if (present === undefined) return [...schedules, { interval, count }];
  if (present.count >= count) return schedules;
  return schedules.map((schedule) => (schedule === present ? { interval, count } : schedule));
}
