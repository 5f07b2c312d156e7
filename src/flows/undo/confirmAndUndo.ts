import type { UndoPlan } from '../../core/model/plan';
import type { UndoResult } from '../../core/operations/undo/undoResult';

/** The operations on one cluster. */
interface UndoOperations {
  undo(plan: UndoPlan): Promise<UndoResult>;
  copySafetyBackup(id: string): Promise<void> | void;
}

/** A plan's page, or a terminal. A question throws if the user cancels. */
export interface UndoDialog {
  /** Lets the user read and edit the plan. Returns undefined if it stays a plan. */
  review(): Promise<UndoPlan | undefined>;
  confirm(plan: UndoPlan): Promise<void>;
  /** Also called if only a part was undone. */
  showResult(plan: UndoPlan, result: UndoResult): void;
}

/** An undo that ends without a result may have changed the cluster too. */
export type UndoEnd = { plan: UndoPlan } & ({ result: UndoResult } | { error: unknown });

/** Carries out exactly the plan that the user has confirmed. Returns undefined if there was only a plan. */
export async function confirmAndUndo(
  operations: UndoOperations,
  dialog: UndoDialog,
): Promise<UndoEnd | undefined> {
  const plan = await dialog.review();
  if (plan === undefined) return undefined;
  await dialog.confirm(plan);
  let result: UndoResult;
  try {
    result = await operations.undo(plan);
  } catch (error) {
    return { plan, error };
  }
  // A location may be slow, so the result comes first.
  dialog.showResult(plan, result);
  const newest = result.revert?.to ?? result.safetyBackup;
  if (newest !== undefined) await operations.copySafetyBackup(newest);
  return { plan, result };
}
