import { defined } from '../util/defined';
import { intervalProblem, type StorageKind } from '../time/interval';
import type { RetentionPolicy } from '../ports';

/** The schedules and limits of a cluster's policy. */
export function retentionPolicyOf(policy: {
  [Field in keyof RetentionPolicy]?: RetentionPolicy[Field] | undefined;
}): RetentionPolicy {
  const { schedules = [], manualCount, maxBackups } = policy;
  return { schedules, ...defined({ manualCount, maxBackups }) };
}

/** A setting of a policy that is invalid, or probably a mistake. */
export interface PolicyProblem {
  severity: 'warning' | 'blocker';
  /** Where: `schedules.0.interval`, `schedules.1.count`, `manualCount`, `maxBackups`. */
  field: string;
  text: string;
}

/**
 * Validates a policy, for the page while the user types and for a plan.
 *
 * @param storage a backup folder also allows intervals of seconds and minutes
 */
export function policyProblems(
  policy: RetentionPolicy,
  storage: StorageKind = 'platform',
): PolicyProblem[] {
  const { schedules, manualCount, maxBackups } = policy;
  const problems = schedules.flatMap((_, index) => scheduleProblems(policy, index, storage));
  const blocker = (field: string, text: string) =>
    problems.push({ severity: 'blocker', field, text });
  if (manualCount !== undefined && !isCount(manualCount, 0)) {
    blocker('manualCount', 'The number of manual backups must be a whole number, at least 0.');
  }
  if (maxBackups !== undefined && !isCount(maxBackups, 1)) {
    blocker('maxBackups', 'The maximum number of all backups must be a whole number, at least 1.');
  }
  if (problems.length > 0 || maxBackups === undefined) return problems;
  if ((manualCount ?? 0) > maxBackups) {
    blocker(
      'manualCount',
      `The number of manual backups (${manualCount}) is higher than the maximum of all backups (${maxBackups}).`,
    );
    return problems;
  }
  const totalCount = schedules.reduce((sum, { count }) => sum + count, manualCount ?? 0);
  if (totalCount > maxBackups) {
    const text = `The schedules and manual backups can add up to ${totalCount}, but the maximum is ${maxBackups}. The oldest backups are deleted first.`;
    problems.push({ severity: 'warning', field: 'maxBackups', text });
  }
  return problems;
}

function scheduleProblems(
  { schedules }: RetentionPolicy,
  index: number,
  storage: StorageKind,
): PolicyProblem[] {
  const { interval = '', count = NaN } = schedules[index] ?? {};
  const problems: PolicyProblem[] = [];
  const addProblem = (part: string, text: string | undefined) => {
    if (text === undefined) return;
    problems.push({ severity: 'blocker', field: `schedules.${index}.${part}`, text });
  };
  const isDuplicate = schedules.findIndex((other) => other.interval === interval) < index;
  addProblem(
    'interval',
    intervalProblem(interval, storage) ?? (isDuplicate ? `${interval} is used twice.` : undefined),
  );
  addProblem(
    'count',
    isCount(count, 1) ? undefined : 'The count must be a whole number, at least 1.',
  );
  return problems;
}

function isCount(value: number, min: number): boolean {
  return Number.isSafeInteger(value) && value >= min;
}
