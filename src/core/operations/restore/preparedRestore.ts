import type { ChangeResult, HostedBackup, RestoreChoices } from '../../model/model';
import type { AnyRestorePlan } from '../../model/plan';
import type { RecordedRestore } from '../../model/recordedRestore';
import type { RestoreCheck, Standstill, DatabaseChange, ProgramAnswer } from '../../ports';
import type { BackupOptions } from '../backup/backupRequest';
import type { Replaced } from './replaced';
import type { Revert } from './revert';

/* What the three ways to restore have in common: their options, their two steps, and their result. */

/** A restore whose plan was made again under the lock, and has not changed. */
export interface PreparedRestore {
  /** The confirmed plan, with the changes that are carried out. */
  plan: AnyRestorePlan;
  /** Names the backup for the record. */
  source: Pick<RecordedRestore, 'backup' | 'path' | 'platform'>;
  /** What the safety backup contains, and how it is made. */
  safety: BackupOptions;
  /** The adapter makes safety backups while it writes, so the first may come after a change. */
  savesWhileWriting?: boolean;
  /** The IDs of the changes that write volumes, folders, claims or dumps. */
  dataChanges?: string[];
  /** The choices that finish it after a crash. Default: the plan's. Null if they must not be stored. */
  finish?: RestoreChoices | null;
  run(steps: RunSteps): Promise<RestoreResult>;
}

/** What a restore calls on its way. */
export interface RunSteps {
  /** Comes before the first change. Undefined if no safety backup is wanted. */
  makeSafetyBackup: MakeSafetyBackup | undefined;
  /** Comes when the cluster has marked data as half restored, before that is written. */
  noteMarkedData: () => Promise<void>;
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
  /** The ID of the restore's record. Without it, as for a rehearsal, nothing is recorded. */
  recordId?: string | undefined;
  /** The secret values that the plan was made with. */
  payloads?: Readonly<Record<string, string>> | undefined;
}

/** A reason why a restore that has ended is not complete. */
export interface Shortfall {
  /**
   * - `conflict`: objects were kept, although the user has not chosen that.
   * - `blocked`: the plan has said that they can't be restored.
   * - `lacking`: the backup does not have them.
   * - `differs`: the comparison afterwards has found a difference.
   * - `notCompared`: that comparison could not be made.
   */
  cause: 'conflict' | 'blocked' | 'lacking' | 'differs' | 'notCompared';
  text: string;
}

export interface RestoreResult {
  /** The ID of the safety backup. */
  safetyBackup?: string;
  /** Set if this restore has finished an earlier try. It leads to the state before that one. */
  revert?: Revert;
  /** Why the selection is not, or not known to be, as in the backup. Absent if it is. */
  shortfalls?: Shortfall[];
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
