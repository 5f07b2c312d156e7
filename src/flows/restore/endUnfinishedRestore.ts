import { toErrorInfo, type ErrorInfo } from '../../core/errors';
import type { UnfinishedRestore, WayOut } from '../../core/model/restoreRecord';
import { needsWayOut } from '../../core/model/needsWayOut';
import type { UnfinishedEnd } from '../../core/operations/interruptedRuns';
import type { RestoreChoices } from '../../core/model/model';
import type { OpenedRecord } from '../../core/operations/restore/recordDetails';
import type { Revert } from '../../core/operations/restore/revert';
import type { Way } from '../../runtime/messages/planMessages';
import { stepsOf } from '../../sheets/unfinished';

/** The operations on one cluster. */
interface WayOutOperations {
  unfinished(): Promise<UnfinishedRestore[]>;
  cleanUp(end: UnfinishedEnd): Promise<void>;
  /** An ordinary restore, with its own plan and confirmation. */
  restore(step: WayOut, steps: readonly WayOut[]): Promise<void>;
}

interface WayOutDialog {
  /** Throws unless the user agrees. */
  confirmKeeping(found: readonly UnfinishedRestore[]): Promise<void>;
  warn(text: string): void;
}

/**
 * Cleans up after an interrupted run, and takes a way out of the restores that are unfinished even then.
 *
 * @returns those restores, and what is left of them
 */
export async function endUnfinishedRestore(
  operations: WayOutOperations,
  dialog: WayOutDialog,
  { way, dryRun = false }: { way: Way | undefined; dryRun?: boolean },
): Promise<{ found: UnfinishedRestore[]; left: UnfinishedRestore[] }> {
  if (!dryRun) await operations.cleanUp({});
  const found = await operations.unfinished();
  if (way === undefined || found.length === 0) return { found, left: found };
  if (way === 'keep' && !dryRun) {
    const isRisky = needsWayOut(found) || found.some(({ mayBeRunning }) => mayBeRunning);
    if (isRisky) await dialog.confirmKeeping(found);
    await operations.cleanUp({ keepsFiles: true });
  } else if (way !== 'keep' && needsWayOut(found)) {
    try {
      await restoreAll(operations, stepsOf(found, way));
    } catch (error) {
      const rest = needsNewPlan(toErrorInfo(error)) ? await operations.unfinished() : [];
      if (!needsWayOut(rest)) throw error;
      dialog.warn(
        'A volume is bound again, and still has its files. A plan to replace them follows.',
      );
      await restoreAll(operations, stepsOf(rest, way));
    }
    // A step that had nothing left to do was no restore, so it has not ended its record.
    const endsRecords = stepsOf(found, way).flatMap(({ recordId }) => recordId ?? []);
    if (!dryRun && endsRecords.length > 0) await operations.cleanUp({ endsRecords });
  }
  return { found, left: dryRun ? found : await operations.unfinished() };
}

async function restoreAll(operations: WayOutOperations, steps: readonly WayOut[]): Promise<void> {
  for (const step of steps) {
    await operations.restore(step, steps).catch((error: unknown) => {
      if (step === steps.at(-1) || !isStepComplete(toErrorInfo(error))) throw error;
    });
  }
}

/** Returns what a step with a `recordId` selects. Undefined if the record can't be read. */
export function recordedWay(
  { backup }: WayOut,
  opened: OpenedRecord | undefined,
): Revert | { choices: RestoreChoices } | undefined {
  if (backup !== opened?.record.backup) return opened?.revert;
  return opened.finish && { choices: opened.finish };
}

/** Whether another plan may follow a step that has ended with this error. */
export function mayContinueAfter(error: ErrorInfo): boolean {
  return isStepComplete(error) || needsNewPlan(error);
}

/** A later step may restore the rest. */
const isStepComplete = ({ code }: ErrorInfo) => code === 'core.restoreUnfinished';

const needsNewPlan = ({ changes = [] }: ErrorInfo) => changes.some((change) => change.needsNewPlan);
