import type { EditedPolicy } from '../config/editPolicy';
import type { RetentionDecisions } from '../retention/decide';
import { limitsManualBackups } from '../retention/manualRule';

/** Returns the policy that applies to a cluster: its own fields override the file's. */
export function effectivePolicy({
  own,
  inherited,
}: {
  own?: EditedPolicy | undefined;
  inherited?: EditedPolicy | undefined;
}): EditedPolicy | undefined {
  return own === undefined && inherited === undefined ? undefined : { ...inherited, ...own };
}

/** Returns the backups that a policy would delete now, including those that only a guard keeps. */
export function prunableIds({ decisions }: RetentionDecisions): Set<string> {
  const prunable = decisions.filter(({ keep, keptBy }) => !keep || keptBy.includes('guard'));
  return new Set(prunable.map(({ id }) => id));
}

/** Returns the backups that are deleted when a new policy is saved. Without `keepManual`, those that were due anyway wait for a prune. */
export function deletedOnSaving(
  policy: EditedPolicy | undefined,
  before: RetentionDecisions,
  after: RetentionDecisions,
): Set<string> {
  const waiting = limitsManualBackups(policy) ? new Set() : prunableIds(before);
  return new Set(after.decisions.flatMap(({ id, keep }) => (keep || waiting.has(id) ? [] : id)));
}

/**
 * Returns a cluster's unique key. The agent, the editor and the command line all use it, so that they compute the same
 * scheduled times.
 *
 * @param cluster `backupFolder` is an absolute folder
 */
export function policyKey({ backupFolder, name }: { backupFolder: string; name: string }): string {
  return JSON.stringify([backupFolder, name]);
}
