import type { VaultRetention } from '../config/policy';
import type { PolicyBackup } from '../policy/policyBackup';
import { createDateFormatter } from './dateText';
import { pruneStopOf } from './guards';
import { applyPolicy } from './applyPolicy';
import type { KeepReasons } from './applyPolicy';
import { sortedByAge } from './order';
import type { RetentionStop } from './guards';

/** Whether one backup is kept, and why. */
export interface RetentionDecision {
  id: string;
  keep: boolean;
  /**
   * The reasons to keep the backup: the intervals of schedules, in the policy's order; `scheduled` if the policy has
   * none; `manual` if no schedule made it; `pin`; `newestVerified` (the newest complete, verified backup) and
   * `restored` (the last restored one) if there is no other reason; `damaged`, `missing` or `future` if it is set
   * aside; `guard` if a guard stops its deletion.
   */
  holds: readonly string[];
  /** The reason as text, for a row: "newest of its day (1d, 3rd of 7), …" or "6 newer of 1h". */
  why: string;
}

export interface RetentionDecisions {
  /** In the order of the given backups. */
  decisions: RetentionDecision[];
  stopped?: RetentionStop;
}

/**
 * Decides which backups a policy keeps, and why: a pure function of the backups, the policy and the clock.
 *
 * Some backups are set aside, which means kept and not counted: damaged and missing ones until a user deletes them, and
 * those dated after `now` (after a clock change) until that date. The others compete only within their kind
 * (`BACKUP_KINDS`):
 *
 * - A schedule keeps the newest scheduled backup in each of its newest `count` intervals that have a backup, preferring
 * complete ones. Without a schedule, all scheduled backups are kept.
 * - The newest `manualCount` manual backups are kept, and as many safety backups. Default: all.
 * - Pinned backups are always kept. They represent their interval, so pinning does not affect others, and they count
 * for neither `manualCount` nor `maxBackups`.
 * - If more than `maxBackups` remain, the oldest are deleted.
 * - The backups of `alwaysKeptBackups` are never deleted, and nothing is deleted while `pruneStopOf` returns a stop.
 *
 * @returns decisions in the order of `backups`, which does not affect them; equal times are ordered by ID
 * @throws RangeError if the policy's time zone is invalid
 */
export function decideRetention(
  configured: VaultRetention | undefined,
  backups: readonly PolicyBackup[],
  now: Date,
): RetentionDecisions {
  const policy = configured ?? {};
  const time = now.getTime();
  const dates = createDateFormatter(now, policy.timeZone);
  const sorted = sortedByAge(backups);
  const { positions, byAge } = sorted;
  const { held, deletionReason } = applyPolicy(policy, sorted, { time, dates });
  const stopped = hasNoLimits(policy)
    ? NO_POLICY
    : held.includes(undefined)
      ? pruneStopOf(
          policy,
          byAge.slice(0, byAge.findLastIndex(({ created }) => created <= time) + 1),
          dates,
        )
      : undefined;
  const decisions = backups.map(({ id }, index) => {
    const at = positions[index] as number;
    return toDecision(id, held[at] ?? deletionReason(at), stopped);
  });
  return stopped === undefined ? { decisions } : { decisions, stopped };
}

const NO_POLICY: RetentionStop = {
  code: 'noPolicy',
  text: 'No policy limits how long backups are kept, so all are kept.',
  next: 'Add schedules, manualCount or maxBackups to the policy of the cluster.',
};

/** Shared arrays, because allocating one for each of a hundred thousand backups is slow. */
const NO_REASONS: readonly string[] = Object.freeze([]);
const GUARD_REASONS: readonly string[] = Object.freeze(['guard']);

function hasNoLimits({ schedules = [], manualCount, maxBackups }: VaultRetention): boolean {
  return schedules.length === 0 && manualCount === undefined && maxBackups === undefined;
}

/** @param outcome the reasons to keep the backup, or the reason to delete it */
function toDecision(
  id: string,
  outcome: KeepReasons | string,
  stopped: RetentionStop | undefined,
): RetentionDecision {
  if (typeof outcome !== 'string') {
    return { id, keep: true, holds: outcome.holds, why: outcome.why.join(', ') };
  }
  if (stopped === undefined) return { id, keep: false, holds: NO_REASONS, why: outcome };
  return {
    id,
    keep: true,
    holds: GUARD_REASONS,
    why: `kept for now; would be deleted because: ${outcome}`,
  };
}
