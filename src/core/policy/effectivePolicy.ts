import { defined } from '../util/defined';
import type { EditedPolicy } from '../config/editPolicy';
import { decideRetention } from '../retention/decide';
import type { RetentionStop } from '../retention/guards';
import type { FolderRetention } from '../config/policy';
import type { PolicyBackup } from '../backups/policyBackup';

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
export function prunableNow(
  policy: FolderRetention | undefined,
  backups: readonly PolicyBackup[],
  now: Date,
): { ids: Set<string>; why: Map<string, string>; stopped?: RetentionStop } {
  const { decisions, stopped } = decideRetention(policy, backups, now);
  const prunable = decisions.filter(({ keep, keptBy }) => !keep || keptBy.includes('guard'));
  return {
    ids: new Set(prunable.map(({ id }) => id)),
    why: new Map(prunable.map(({ id, why }) => [id, why])),
    ...defined({ stopped }),
  };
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

/** Whether a policy ever deletes backups. */
export function hasRetentionLimits({
  schedules = [],
  manualCount,
  maxBackups,
}: FolderRetention): boolean {
  return schedules.length > 0 || manualCount !== undefined || maxBackups !== undefined;
}
