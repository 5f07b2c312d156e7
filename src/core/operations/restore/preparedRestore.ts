import type { ChangeResult, HostedBackup } from '../../model/model';
import type { AnyRestorePlan } from '../../model/plan';
import type { RestoreCheck, Standstill, DatabaseChange, ProgramAnswer } from '../../ports';
import type { BackupOptions } from '../backup/backupRequest';
import type { Replaced } from './replaced';

/* What the three ways to restore have in common: their options, their two steps, and their result. */

/** A restore whose plan was made again under the lock, and has not changed. */
export interface PreparedRestore {
  /** What the safety backup contains, and how it is made. */
  safety: BackupOptions;
  /** Calls `makeSafetyBackup`, and then changes the cluster. Undefined means that no safety backup is wanted. */
  run(makeSafetyBackup: MakeSafetyBackup | undefined): Promise<RestoreResult>;
}

export interface SafetyBackup {
  id: string;
  /** For the next step of an error: a sentence that names this backup. */
  hint: string;
}

export type MakeSafetyBackup = (standstill?: Standstill) => Promise<SafetyBackup>;

export interface RestoreOptions<Plan = AnyRestorePlan> {
  /** The plan that the user confirmed. */
  plan: Plan;
  /**
   * What happens if the cluster has changed since the plan:
   * - true: the restore is refused if more would be lost than the plan shows.
   * - false: the restore goes on, and its result reports what was not planned.
   * - undefined: the restore is refused only if a chosen object now has another action or version.
   */
  keepsToPlan?: boolean | undefined;
  /** The secrets for the check afterwards, if the restore brings back other tokens. */
  checkSecrets?: Readonly<Record<string, string>> | undefined;
  /** The secret values that the plan was made with. */
  payloads?: Readonly<Record<string, string>> | undefined;
}

export interface RestoreResult {
  /** The ID of the safety backup. */
  safetyBackup?: string;
  checks: RestoreCheck[];
  /** The result for each object, in a restore of single objects. */
  changes?: ChangeResult[];
  /** What the restore of a whole cluster has deleted, changed and created. Absent if that is not known. */
  replaced?: Replaced;
  /** From `describeRestored`. It is shown instead of `replaced`. */
  reported?: [name: string, value: string][];
  /** The databases that were written. `before` was counted when the restore began, and `after` at its end. */
  databases?: DatabaseChange[];
  /** The programs that have to run. Each "no" is also a `problem` in `changes`. */
  programs?: ProgramAnswer[];
  /** The backup as the platform reports it after a hosted restore. */
  hosted?: HostedBackup;
}
