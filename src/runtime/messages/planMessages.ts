import type { ItemSelector, RestoreChoices, ChangeResult } from '../../core/model/model';
import type { Replaced } from '../../core/operations/restore/replaced';
import type { Revert } from '../../core/operations/restore/revert';
import type { Shortfall } from '../../core/operations/restore/preparedRestore';
import type { AnyPlan, PlanLine } from '../../core/model/plan';
import type { DatabaseChange } from '../../core/ports';
import type { UnfinishedRestore } from '../../core/model/restoreRecord';

/** A way out of an unfinished restore. `keep` accepts the files as they are, and releases the programs. */
export type Way = 'finish' | 'back' | 'keep';

/** What happened to a plan after it was shown. */
export interface PlanOutcome {
  /** `asked`: the editor is asking for confirmation. */
  kind: 'asked' | 'running' | 'done' | 'failed' | 'cancelled';
  /** With `failed`: its process has ended without a result. */
  isInterrupted?: true;
  /** What the check afterwards found, or the error with its next step and code. */
  message?: string;
  next?: string;
  code?: string;
  duration?: string;
  /** The ID of the safety backup. */
  safetyBackup?: string | undefined;
  /** The ID of the backup of the data that an undo has deleted. */
  dataBackup?: string | undefined;
  /** How the restore is reverted, or why it can't be. */
  revert?: Revert | string | undefined;
  /** What is half restored or stopped. Its ways out take the place of `revert`. */
  unfinished?: UnfinishedRestore[];
  /** As in `RestoreResult`. */
  shortfalls?: Shortfall[] | undefined;
  replaced?: Replaced | undefined;
  reported?: [name: string, value: string][] | undefined;
  databases?: DatabaseChange[] | undefined;
  /** The result of each change, for an object-by-object restore. */
  changes?: ChangeResult[] | undefined;
}

/** The inputs of a plan. Changing one makes a new plan. */
export interface PlanInputs {
  choices: RestoreChoices;
  /** Make a safety backup first. It is chosen on the page if the platform makes it. */
  safetyBackup: boolean;
}

/** A plan as the page shows it. */
export interface ShownPlan<Plan = AnyPlan> extends PlanInputs {
  /** Where the cluster is configured, unless on this machine. */
  server?: string | undefined;
  plan: Plan;
  /** The backup's short name. */
  backupName: string;
  /** The same for the base version of an undo, unless that is the cluster itself. */
  baseName?: string | undefined;
  /** Set if objects have a history. They also open as diffs, unless `kinds` is set and lacks their kind. */
  objects?: { kinds?: readonly string[] | undefined } | undefined;
  /** Set if this plan reverts a restore. */
  reverts?: { stays: PlanLine | undefined } | undefined;
  /** Set if this plan is a step out of an unfinished restore. */
  way?: Way | undefined;
  /** The title of the cluster type. */
  system: string;
  /** What a restore on the platform replaces, and what it leaves unchanged. */
  covers?: string | undefined;
  /** As `Capabilities.answers`. */
  answers?: Readonly<Record<string, string>> | undefined;
  usualAnswers?: Readonly<Record<string, string>> | undefined;
  /** A file with patches can be selected. */
  canPatch?: boolean;
  /** The user asked only for the plan. The page says so, and still offers the restore. */
  dryRun: boolean;
  /** The backup could be restored into another cluster. */
  hasOtherTargets?: boolean;
  /** A new number means an entirely new plan: the page discards its state. */
  series: number;
  /** Incremented with each choice, by both the page and the editor. */
  edit: number;
  /**
   * `busy`: these choices are being planned, and `plan` is still for the previous ones. `failed`: planning them failed.
   */
  state: 'planned' | 'busy' | 'failed';
  error?: { message: string; next: string; code: string } | undefined;
  /** Absent until the user decides. */
  outcome?: PlanOutcome | undefined;
  /** The ID of the restore's activity and record, from its start until the page shows a plan again. */
  restoreId?: string | undefined;
}

/** From the page to the editor. */
export type PlanRequest =
  | { type: 'ready' }
  /** `edit`: the version that the page shows. The editor refuses if it has planned another one. */
  | { type: 'restore'; edit: number }
  /** `safetyBackup`: unchanged if absent. */
  | { type: 'choose'; edit: number; choices: RestoreChoices; safetyBackup?: boolean }
  /** The editor prompts for a value that the backup can't contain. The value never reaches the page. */
  | { type: 'give'; id: string; from: 'file' | 'text' }
  | { type: 'forget'; id: string }
  | { type: 'replan' }
  /** The editor asks for a file with patches. */
  | { type: 'patch' }
  | { type: 'diff'; path: string }
  /** Compares the base version of an undo with the cluster. */
  | { type: 'diffBase'; path: string }
  | { type: 'saveTable'; path: string }
  | { type: 'cancel' }
  | { type: 'history'; path: string }
  /** The editor shows the plan that reverts the restore. */
  | { type: 'revert' }
  | { type: 'wayOut'; way: Way }
  /** Another restore of the same backup: `PlanLine.afterwards`. */
  | { type: 'afterwards'; only: ItemSelector[] }
  /** The editor asks for another cluster, and shows the plan for that one instead. */
  | { type: 'otherTarget' }
  | { type: 'close' };
