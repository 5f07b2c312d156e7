import type { FolderRetention } from '../config/policy';
import { createDateFormatter } from '../time/dateText';
import { pruneStopOf, type RetentionStop } from './guards';
import { applyPolicy, type Candidate, isKept } from './applyPolicy';
import { olderFirst } from '../backups/order';
import { isDatedBy, type PolicyBackup } from '../backups/policyBackup';
import { exemptionOf, limitsManualBackups, type ManualEnd } from './manualRule';

/** Whether one backup is kept, and why. */
export interface RetentionDecision extends ManualEnd {
  id: string;
  keep: boolean;
  /**
   * The reasons to keep the backup: the intervals of schedules, in the policy's order; `scheduled` if the policy has
   * none; `manual` if no schedule made it; `pin`; `newestVerified` (the newest complete, verified backup),
   * `lastOfPlace` (the last with a place that is gone or was emptied); `unfinishedRestore` and `restored` (the last restored one) if there is no other reason; `damaged`, `missing`, `future` or `undated`
   * if it is set aside; `guard` if a guard stops its deletion; `unready` while its platform works on it.
   */
  keptBy: readonly string[];
  /** The reason as text, for a row: "the policy keeps only 7 daily backups". */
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
 * Some backups are set aside, which means kept and not counted: damaged and missing ones until a user deletes them,
 * those dated after `now` (after a clock change) until that date, and those without a known time. The others compete
 * only within their kind (`byKind`):
 *
 * - A schedule keeps the newest scheduled backup in each of its newest `count` intervals that have a backup, preferring
 * complete ones. Without a schedule, all scheduled backups are kept.
 * - Manual and safety backups are kept by number or by age (`manualTerms`). Default: all.
 * - On a platform, `manualCount` is ignored, some are exempt (`exemptionOf`), and a failed one is deleted once a newer one is ready.
 * - Pinned backups are always kept. They represent their interval, so pinning does not affect others, and they count
 * for neither `manualCount` nor `maxBackups`.
 * - If more than `maxBackups` remain, the oldest are deleted.
 * - The backups of `alwaysKeptBackups` are never deleted, and nothing is deleted while `pruneStopOf` returns a stop.
 *
 * @returns decisions in the order of `backups`, which does not affect them; equal times are ordered by ID
 * @throws RangeError if the policy's time zone is invalid
 */
export function decideRetention(
  configured: FolderRetention | undefined,
  backups: readonly PolicyBackup[],
  now: Date,
): RetentionDecisions {
  const isOnPlatform = backups.some(({ hosted }) => hosted);
  const policy = { ...configured, ...(isOnPlatform && { manualCount: undefined }) };
  const time = now.getTime();
  const dates = createDateFormatter(now, policy.timeZone);
  const candidates = backups.map((backup): Candidate => ({
    ...backup,
    ...(backup.busy && { check: 'none' }),
    keepReasons: [],
    deleteReasons: [],
  }));
  const byAge = candidates.filter((backup) => !exemptionOf(policy, backup)).sort(olderFirst);
  applyPolicy(policy, byAge, time, dates);

  let stopped: RetentionStop | undefined;
  if (!hasRetentionLimits(policy)) stopped = NO_POLICY;
  else if (!byAge.every(isKept)) stopped = possibleStop(policy, byAge, now);
  if (stopped === undefined) applyPlatformStates(byAge);
  const decisions = candidates.map((backup) => {
    const why = exemptionOf(policy, backup);
    return why
      ? { id: backup.id, keep: true, keptBy: ['manual'], why }
      : toDecision(backup, stopped);
  });
  return stopped === undefined ? { decisions } : { decisions, stopped };
}

/** Returns what would stop pruning, if the policy had anything to delete. */
export function possibleStop(
  policy: FolderRetention,
  backups: readonly PolicyBackup[],
  now: Date,
): RetentionStop | undefined {
  const untilNow = backups.filter((backup) => isDatedBy(backup, now.getTime())).sort(olderFirst);
  return pruneStopOf(policy, untilNow, createDateFormatter(now, policy.timeZone));
}

const NO_POLICY: RetentionStop = {
  code: 'noPolicy',
  text: 'No policy limits how long backups are kept, so all are kept.',
  next: 'Add schedules, keepManual or maxBackups to the policy of the cluster.',
};

/** Whether a policy ever deletes backups. */
export function hasRetentionLimits(policy: FolderRetention): boolean {
  const { schedules = [], manualCount, maxBackups } = policy;
  return (
    schedules.length > 0 || (manualCount ?? maxBackups) !== undefined || limitsManualBackups(policy)
  );
}

function applyPlatformStates(byAge: readonly Candidate[]): void {
  const newestReady = byAge.findLast(({ check }) => check === 'ok')?.created ?? -Infinity;
  for (const backup of byAge) {
    if (backup.busy) {
      if (!isKept(backup))
        backup.keepReasons = [{ by: 'unready', why: 'the platform is working on it' }];
    } else if (backup.failed && !backup.pinned && backup.created < newestReady) {
      backup.keepReasons = [];
      backup.deleteReasons = [['', 'it failed, and a newer backup is ready']];
    }
  }
}

function toDecision(backup: Candidate, stopped: RetentionStop | undefined): RetentionDecision {
  const { id, keepReasons, deleteReasons } = backup;
  if (isKept(backup)) {
    const why = keepReasons.map((reason) => reason.why).join(', ');
    return { id, keep: true, keptBy: keepReasons.map(({ by }) => by), why, ...backup.end };
  }
  const why = deleteReasons
    .map(([beginning, rest], at) =>
      beginning === deleteReasons[at - 1]?.[0] ? rest : beginning + rest,
    )
    .join(', ');
  return stopped === undefined ? { id, keep: false, keptBy: [], why } : keptByGuard({ id, why });
}

/** @param why the reason to delete the backup */
export function keptByGuard({ id, why }: Pick<RetentionDecision, 'id' | 'why'>): RetentionDecision {
  return {
    id,
    keep: true,
    keptBy: ['guard'],
    why: `kept for now; would be deleted because: ${why}`,
  };
}
