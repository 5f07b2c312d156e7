import type { RevertedBy } from './changeTypes';

/** The result of a chosen change. */
export interface ChangeResult {
  id: string;
  /**
   * `left`: the object already existed and was identical. `notReached`: an earlier change failed.
   * `conflict`: an undo kept it, because it was changed after the plan was made.
   */
  result: 'done' | 'left' | 'conflict' | 'failed' | 'notReached';
  /** With `failed`: the request was sent, so the cluster may have carried it out. */
  isUnknown?: true;
  /** Replaces these fields of the planned change, because the object was changed after the plan was made. */
  unplanned?: { action: 'create' | 'update'; revertedBy?: RevertedBy };
  /** With `failed`: this restore has made the data visible, so a new plan can show it and replace it. */
  needsNewPlan?: true;
  /** What was done, or why not. */
  message?: string;
  /** What the check afterwards found: `difference`, `problem`, and what is harmless. */
  warning?: string;
  /** How the object differs from the backup after the restore, or why it could not be compared. */
  difference?: string;
  /** Why the restore is no success, although nothing was refused: it does not run, or its data is not back. */
  problem?: string;
}
