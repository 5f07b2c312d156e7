// What the page of a restore shows at its end: from what the operation has returned, or later from its record.
import type { ErrorInfo } from '../../core/errors';
import type { AnyRestorePlan } from '../../core/model/plan';
import { isActiveChange } from '../../core/model/restoreChoices';
import type { UnfinishedRestore } from '../../core/model/restoreRecord';
import { applicableEntries, noticeText } from '../../core/model/sheet';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
import type { RestoreResult } from '../../core/operations/restore/preparedRestore';
import type { OpenedRecord } from '../../core/operations/restore/recordDetails';
import { revertOf } from '../../core/operations/restore/revert';
import type { SystemDefinition } from '../../core/ports';
import type { PlanOutcome, Way } from '../../runtime/messages/planMessages';
import { restoreChecksText } from '../../sheets/restore';
import { withPlannedActions } from '../../sheets/restoreChanges';
import { seenLines, unknownNotices } from '../../sheets/restoreOutcome';
import { waysAdvice } from '../../sheets/unfinished';
import { editorAdvice } from '../ui/messages/errorMessage';

export interface StartedRestore {
  plan: AnyRestorePlan;
  definition: Pick<SystemDefinition, 'capabilities' | 'countTitles'>;
  way?: Way | undefined;
}

export function failureOutcome({ category, message, next, advice, code }: ErrorInfo): PlanOutcome {
  const kind = category === 'cancelled' ? 'cancelled' : 'failed';
  return { kind, message, next: editorAdvice({ next, advice }), code };
}

export function resultOutcome(restore: StartedRestore, result: RestoreResult): PlanOutcome {
  const { plan, definition, way } = restore;
  const { changes, replaced, reported, databases, shortfalls } = result;
  const withActions = changes ? { ...result, changes: withPlannedActions(plan, changes) } : result;
  const message = [
    restoreChecksText(plan, withActions, definition.countTitles),
    ...seenLines(result),
    ...unknownNotices(result).map(noticeText),
  ].join('\n');
  return {
    kind: 'done',
    message,
    changes,
    // The own safety backup of a later try has a mix of two states.
    safetyBackup: result.revert?.safetyBackup ?? result.safetyBackup,
    revert: way === undefined ? revertOf(plan, result, definition.capabilities) : result.revert,
    shortfalls,
    replaced,
    reported,
    databases,
  };
}

export function errorOutcome(restore: StartedRestore, error: ErrorInfo): PlanOutcome {
  const { plan, definition, way } = restore;
  const { changes, safetyBackup, unfinished = [] } = error;
  const revert = way === undefined ? revertOf(plan, error, definition.capabilities) : undefined;
  return withWaysOut({ ...failureOutcome(error), changes, safetyBackup, revert }, unfinished);
}

/**
 * @param unfinished the cluster's, as they are now
 * @param seenError what the operation has thrown, for a process that was killed before it could record that
 */
export function recordedOutcome(
  restore: StartedRestore,
  { record, revert, shown }: OpenedRecord,
  unfinished: UnfinishedRestore[],
  seenError?: ErrorInfo,
): PlanOutcome {
  if (record.isRunning)
    return { kind: 'running', message: 'Follow or cancel it in the Activity view.' };
  // The stored plan lacks the objects that were left alone, so only the stored revert is exact.
  const reverting = restore.way === undefined && revert && { revert };
  if (shown?.result) return { ...resultOutcome(restore, shown.result), ...reverting };
  const error = shown?.error ?? seenError;
  const outcome =
    error === undefined
      ? interruptedOutcome(restore.plan, record, unfinished)
      : errorOutcome(restore, { ...error, unfinished: [] });
  // A process that was killed has not reported its safety backup.
  const { safetyBackup = outcome.safetyBackup } = record;
  return withWaysOut({ ...outcome, safetyBackup, ...reverting }, unfinished);
}

function interruptedOutcome(
  plan: AnyRestorePlan,
  { state, platform }: OpenedRecord['record'],
  unfinished: readonly UnfinishedRestore[],
): PlanOutcome {
  const active = plan.changes?.filter(isActiveChange);
  const interrupted = { kind: 'failed', isInterrupted: true } as const;
  if (state === 'saving') {
    const changes = active?.map(({ id }) => ({ id, result: 'notReached' as const }));
    return { ...interrupted, message: 'Nothing was changed.', changes };
  }
  const message = applicableEntries([
    'Its process ended before it had a result, so the cluster may have been changed.',
    unfinishedText(unfinished.filter(({ record }) => record === undefined)),
    unfinished.some(({ record, mayBeRunning }) => record && mayBeRunning) &&
      'The platform is still restoring.',
    platform && unfinished.length === 0 && 'The platform may have completed it.',
    state === 'ended' && 'It is no longer unfinished.',
  ]).join(' ');
  const changes = active?.map(({ id }) => ({ id, result: 'failed', isUnknown: true }) as const);
  return { ...interrupted, message, changes };
}

/** The ways out take the place of a revert. */
function withWaysOut(outcome: PlanOutcome, unfinished: UnfinishedRestore[]): PlanOutcome {
  if (unfinished.length === 0) return outcome;
  // Marks in the cluster block what an error advises. A record does not, and the cluster may need that step first.
  const keepsAdvice = outcome.kind === 'failed' && unfinished.every(({ record }) => record);
  const next = applicableEntries([keepsAdvice && outcome.next, waysAdvice(unfinished)]).join('\n');
  return { ...outcome, next, revert: undefined, unfinished };
}
