import type { PolicyBackup } from '../backups/policyBackup';
import type { FolderRetention } from '../config/policy';
import type { RunTimes } from '../ports/folderRecords';
import { addInterval } from '../time/interval';
import { validSchedules } from './scheduleRule';

// Which time may deleting trust? A run is a backup or a prune. All times are in milliseconds.

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/** The clocks of machines that share a backup folder differ a little. */
const MAX_SETBACK_MS = HOUR;
/** A weekend or a short trip is no jump. */
const ORDINARY_PAUSE_MS = 7 * DAY;
/** Otherwise two wrong clocks, years apart, would confirm each other. */
const MAX_HABIT_MS = 45 * DAY;
/** With nightly runs, the second one after a jump confirms it. So there is a whole day to correct the clock. */
export const CONFIRMATION_MS = 36 * HOUR;
/** For a machine whose clock stays wrong, while another one uses the same backup folder. */
const MAX_REMEMBERED_BACKUPS = 1000;

export interface Run {
  /** What its clock shows. */
  now: number;
  /** They say how long a pause between runs is expected. */
  schedules?: FolderRetention['schedules'];
  /** The ID of the backup that it has made. */
  backupId?: string;
}

/**
 * Returns the times of the runs with one more. Deleting may trust `trusted`, which is the run's own time unless there
 * is a `jump`. A jump ends when the clock comes back, or when runs have gone on from it for `CONFIRMATION_MS`.
 */
export function trustedTime(earlier: RunTimes, run: Run): RunTimes {
  const { trusted, jump, habit } = earlier;
  const { now, backupId } = run;
  const made = backupId === undefined ? [] : [{ id: backupId, at: now }];
  const usualPause = habit !== undefined && trusted < habit.until ? habit.pause : 0;
  if (follows(trusted, run, usualPause)) return accept(earlier, now, trusted, now - trusted);

  const backups = [...(jump?.backups ?? []), ...made].slice(-MAX_REMEMBERED_BACKUPS);
  if (jump === undefined || !follows(jump.last, run, jump.first - trusted))
    return { ...earlier, jump: { first: now, last: now, backups } };
  if (now - jump.first < CONFIRMATION_MS)
    return { ...earlier, jump: { first: jump.first, last: now, backups } };
  return accept(earlier, now, Math.min(trusted, jump.first), now - jump.last);
}

/** Stands in for a record that is lost, or that an earlier release did not write. */
export function runTimesFromBackups(
  backups: readonly Pick<PolicyBackup, 'created'>[],
  now: number,
): RunTimes {
  const past = backups.map(({ created }) => created).filter((created) => created <= now);
  const trusted = past.length === 0 ? now : past.reduce((a, b) => Math.max(a, b));
  return { trusted, misdated: [] };
}

/** One run may be missing in between, e.g. because its clock was wrong. */
function follows(previous: number, { now, schedules = [] }: Run, usualPause: number): boolean {
  const intervals = validSchedules({ schedules }, 'backupFolder').map(
    ({ parsedInterval }) => addInterval(new Date(previous), parsedInterval).getTime() - previous,
  );
  const interval = intervals.length === 0 ? 0 : Math.min(...intervals);
  const expected = Math.max(interval, Math.min(usualPause, MAX_HABIT_MS));
  const limit = Math.max(ORDINARY_PAUSE_MS, 2.5 * expected);
  return now >= previous - MAX_SETBACK_MS && now - previous <= limit;
}

/**
 * Trusts `now`. The backups that were made during a jump are misdated, unless their dates fit after all.
 *
 * @param since no later run can have had an earlier time
 * @param pause the time since the run that this one follows
 */
function accept(earlier: RunTimes, now: number, since: number, pause: number): RunTimes {
  const fits = (at: number) => at >= since - MAX_SETBACK_MS && at <= now + MAX_SETBACK_MS;
  const found = (earlier.jump?.backups ?? [])
    .filter(({ at }) => !fits(at))
    .map(({ id }) => ({ id, after: Math.min(earlier.trusted, now), before: now }));
  const misdated = [...earlier.misdated, ...found].slice(-MAX_REMEMBERED_BACKUPS);
  const habit = pause > ORDINARY_PAUSE_MS ? { pause, until: now + pause } : earlier.habit;
  return { trusted: now, misdated, ...(habit && { habit }) };
}
