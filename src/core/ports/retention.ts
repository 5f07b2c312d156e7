import type { PlanLine } from '../model/plan';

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
  /** Nothing was ever set, so the platform's default applies. A limit that `policy` lacks is not reported. */
  isDefault: boolean;
  /** The default depends on the project's plan, and is not reported. It can't be changed either. */
  isUnknown?: true;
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

export interface ExistingBackup {
  id: string;
  /** ISO 8601. */
  created: string;
  /** Made by a schedule, not by hand. */
  automated: boolean;
  /** When the platform will delete the backup, in ISO 8601. */
  expires?: string;
}
