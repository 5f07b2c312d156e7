import { defined } from '../defined';
import type { PlanLine } from '../plan';
import { intervalProblem } from './interval';
import type { Whose } from './interval';

/** What a platform says about how long it keeps backups. Plain data. */
export interface RetentionSettings {
  /** One for each kind of environment, in the platform's own order. */
  kinds: RetentionOfKind[];
  /** Whether they may be changed; else why not. */
  editable: true | string;
}

export interface RetentionOfKind {
  /** `production`. */
  id: string;
  title: string;
  /** What holds now; empty where that is not known. */
  policy: RetentionPolicy;
  /** Nothing was ever set: the platform's default holds, which it does not tell. */
  isDefault: boolean;
  /** Backups there are of this kind now, newest first, for the preview. Left out where they could not be read. */
  existing?: RetainedBackup[];
}

/** A backup there is. */
export interface RetainedBackup extends ExistingBackup {
  /** What it is a backup of, where a kind has several, e.g. an environment: the policy holds for each by itself. */
  group?: string;
}

/** A policy for one kind. A limit that is left out stays as the platform has it; schedules are all there will be. */
export interface RetentionChange {
  kind: string;
  policy: RetentionPolicy;
}

/** A change as it will be sent. */
export interface RetentionPlan {
  change: RetentionChange;
  /** The settings as the platform tells them, before and after, as text to be compared. */
  before: string;
  after: string;
  /** The very request: method and path on a line, then its body. No secret. */
  request: string;
  /** What has to be known: backups that will go. A blocker stops it. */
  items: PlanLine[];
  /** Of the settings as they were read. */
  fingerprint: string;
}

/** A rhythm in which backups are made and kept: the newest `count` of them, one every `interval`. */
export interface RetentionSchedule {
  /** A number and a unit, hours, days, weeks, months or years: `2h`, `1d`, `1w`, `1M`, `1y`. */
  interval: string;
  count: number;
}

/** How long backups are kept: one model for all systems, as Upsun words it. */
export interface RetentionPolicy {
  schedules: RetentionSchedule[];
  /** Backups made by hand that are kept; a further one takes the place of the oldest. */
  manualCount?: number;
  /** Of all backups. */
  maxBackups?: number;
}

/** The schedules and limits of a cluster's policy. */
export function retentionOf(policy: {
  [Field in keyof RetentionPolicy]?: RetentionPolicy[Field] | undefined;
}): RetentionPolicy {
  const { schedules = [], manualCount, maxBackups } = policy;
  return { schedules, ...defined({ manualCount, maxBackups }) };
}

/** Something about a policy that can't be, or that is hardly meant. */
export interface PolicyProblem {
  severity: 'warning' | 'blocker';
  /** Where: `schedules.0.interval`, `schedules.1.count`, `manualCount`, `maxBackups`. */
  field: string;
  text: string;
}

/**
 * What is wrong with a policy, for a page as one types and for a plan; empty where nothing is.
 *
 * @param whose backups it is for: a vault's may be of seconds and minutes
 */
export function policyProblems(
  policy: RetentionPolicy,
  whose: Whose = 'platform',
): PolicyProblem[] {
  const { schedules, manualCount, maxBackups } = policy;
  const problems = schedules.flatMap((_, index) => scheduleProblems(policy, index, whose));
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
  const wanted = schedules.reduce((sum, { count }) => sum + count, manualCount ?? 0);
  if (wanted > maxBackups) {
    const text = `The schedules and manual backups can add up to ${wanted}, but the maximum is ${maxBackups}. The oldest backups are deleted first.`;
    problems.push({ severity: 'warning', field: 'maxBackups', text });
  }
  return problems;
}

function scheduleProblems(
  { schedules }: RetentionPolicy,
  index: number,
  whose: Whose,
): PolicyProblem[] {
  const { interval = '', count = NaN } = schedules[index] ?? {};
  const problems: PolicyProblem[] = [];
  const tell = (part: string, text: string | undefined) => {
    if (text === undefined) return;
    problems.push({ severity: 'blocker', field: `schedules.${index}.${part}`, text });
  };
  const isTwice = schedules.findIndex((other) => other.interval === interval) < index;
  tell(
    'interval',
    intervalProblem(interval, whose) ?? (isTwice ? `${interval} is used twice.` : undefined),
  );
  tell('count', isCount(count, 1) ? undefined : 'The count must be a whole number, at least 1.');
  return problems;
}

function isCount(value: number, least: number): boolean {
  return Number.isSafeInteger(value) && value >= least;
}

/** A backup that is there already. */
export interface ExistingBackup {
  id: string;
  /** ISO 8601. */
  created: string;
  /** Made by a schedule, not by hand. */
  automated: boolean;
  /** When the platform says that it goes, ISO 8601. */
  expires?: string;
}
