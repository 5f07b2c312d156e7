import { defined } from '../util/defined';
import type { PlanLine } from '../plan';
import { intervalProblem } from './interval';
import type { StorageKind } from './interval';

/** The retention settings of a platform. Plain data. */
export interface RetentionSettings {
  /** One for each kind of environment, in the platform's own order. */
  kinds: RetentionOfKind[];
  /** True if the settings can be changed, or else the reason. */
  editable: true | string;
}

export interface RetentionOfKind {
  /** `production`. */
  id: string;
  title: string;
  /** The current policy. Empty if it is unknown. */
  policy: RetentionPolicy;
  /** Nothing was ever set, so the platform's default applies, which it does not report. */
  isDefault: boolean;
  /** The existing backups of this kind, newest first, for the preview. Absent if they could not be read. */
  existing?: RetainedBackup[];
}

/** An existing backup with its group. */
export interface RetainedBackup extends ExistingBackup {
  /** What was backed up, e.g. an environment, if the kind has several. The policy applies to each group separately. */
  group?: string;
}

/** A new policy for one kind. An omitted limit stays unchanged, and the schedules replace all existing ones. */
export interface RetentionChange {
  kind: string;
  policy: RetentionPolicy;
}

/** A change as it will be sent. */
export interface RetentionPlan {
  change: RetentionChange;
  /** The platform's settings before and after the change, as text for a diff. */
  before: string;
  after: string;
  /** The exact request: a line with the method and path, then the body. Contains no secrets. */
  request: string;
  /** The backups that will be deleted. A blocker stops the change. */
  items: PlanLine[];
  /** Identifies the settings that the plan is based on. */
  fingerprint: string;
}

/** Makes one backup every `interval`, and keeps the newest `count`. */
export interface RetentionSchedule {
  /** A number and a unit, hours, days, weeks, months or years: `2h`, `1d`, `1w`, `1M`, `1y`. */
  interval: string;
  count: number;
}

/** How long backups are kept. All cluster types use this model, which is Upsun's. */
export interface RetentionPolicy {
  schedules: RetentionSchedule[];
  /** How many manual backups are kept. A new one replaces the oldest. */
  manualCount?: number;
  /** The limit for all backups. */
  maxBackups?: number;
}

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

export interface ExistingBackup {
  id: string;
  /** ISO 8601. */
  created: string;
  /** Made by a schedule, not by hand. */
  automated: boolean;
  /** When the platform will delete the backup, in ISO 8601. */
  expires?: string;
}
