import type { PolicyBackup } from '../backups/policyBackup';
import type { FolderRetention } from '../config/policy';
import type { RunTimes } from '../ports/folderRecords';
import { createDateFormatter } from '../time/dateText';
import {
  decideRetention,
  keptByGuard,
  type RetentionDecision,
  type RetentionDecisions,
} from './decide';
import type { RetentionStop } from './guards';
import { limitsManualBackups } from './manualRule';
import { CONFIRMATION_MS } from './trustedTime';

type Jump = NonNullable<RunTimes['jump']>;

/**
 * `decideRetention` for work that deletes: nothing is deleted if a jump of the clock would change the result.
 *
 * @param times from `trustedTime`, with the current run
 */
export function decideDeletions(
  policy: FolderRetention | undefined,
  backups: readonly PolicyBackup[],
  times: RunTimes,
): RetentionDecisions {
  const { jump, trusted } = times;
  const byClock = decideWithRealDates(policy, backups, times, jump?.last ?? trusted);
  if (jump === undefined || byClock.stopped !== undefined) return byClock;
  const waiting = waitingForTime(policy, backups, times);
  const waits = byClock.decisions.some(({ id, keep }) => !keep && waiting.has(id));
  // No pause explains a clock that has gone back.
  if (!waits && jump.last > trusted) return byClock;
  return {
    decisions: byClock.decisions.map((decision) =>
      decision.keep ? decision : keptByGuard(decision),
    ),
    stopped: clockStop(jump, trusted, policy?.timeZone),
  };
}

/** Returns the IDs of the backups that must stay until a jump has ended: those that the trusted time keeps. */
export function waitingForTime(
  policy: FolderRetention | undefined,
  backups: readonly PolicyBackup[],
  times: RunTimes,
): Set<string> {
  const { jump, trusted } = times;
  // A clock that is ahead leaves the backups in their order, which is all that a count needs.
  if (jump === undefined || (jump.last > trusted && !dependsOnAge(policy))) return new Set();
  const madeSince = new Set(jump.backups.map(({ id }) => id));
  const older = backups.filter(({ id }) => !madeSince.has(id));
  const { decisions } = decideWithRealDates(policy, older, times, trusted);
  return new Set([...madeSince, ...decisions.filter(({ keep }) => keep).map(({ id }) => id)]);
}

function dependsOnAge(policy: FolderRetention = {}): boolean {
  const hasAgeLimit = limitsManualBackups(policy) && typeof policy.keepManual === 'string';
  return hasAgeLimit || (policy.schedules ?? []).length > 0;
}

/**
 * A misdated backup was made at some time between two runs. It displaces no other backup, and is kept as long as the
 * policy would keep it with either of those times.
 */
export function decideWithRealDates(
  policy: FolderRetention | undefined,
  backups: readonly PolicyBackup[],
  { misdated }: Pick<RunTimes, 'misdated'>,
  now: number,
): RetentionDecisions {
  const decide = (some: readonly PolicyBackup[]) => decideRetention(policy, some, new Date(now));
  const spans = new Map(misdated.map((span) => [span.id, span]));
  const wellDated = backups.filter(({ id }) => !spans.has(id));
  if (wellDated.length === backups.length) return decide(backups);

  const decideWithDate = (dateIn: (span: RunTimes['misdated'][number]) => number) =>
    decide(
      backups.map((backup) => {
        const span = spans.get(backup.id);
        return span === undefined ? backup : { ...backup, created: dateIn(span) };
      }),
    );
  const earliest = decideWithDate(({ after }) => after + 1);
  const latest = decideWithDate(({ before }) => before - 1);
  const others = decide(wellDated);
  const stopped = latest.stopped ?? earliest.stopped ?? others.stopped;
  const kept = new Map<string, RetentionDecision>();
  for (const decision of [...earliest.decisions, ...latest.decisions, ...others.decisions])
    if (decision.keep) kept.set(decision.id, decision);
  const decisions = latest.decisions.map(
    (decision) => kept.get(decision.id) ?? (stopped ? keptByGuard(decision) : decision),
  );
  return { decisions, ...(stopped && { stopped }) };
}

function clockStop({ first }: Jump, trusted: number, zone: string | undefined): RetentionStop {
  // Each end is written as seen from the other, so both have their year if the years differ.
  const before = createDateFormatter(new Date(first), zone).moment(trusted);
  const dates = createDateFormatter(new Date(trusted), zone);
  return {
    code: 'clockJumped',
    text: `The previous run was on ${before}, and the next one on ${dates.moment(first)} (${zone ?? 'UTC'}), so the clock may be wrong.`,
    next: `If the time is right, do nothing: pruning continues with the first run after ${dates.moment(first + CONFIRMATION_MS)}. Otherwise, correct this machine's clock.`,
  };
}
