import { counted, countText, truncatedListText } from '../../../text/figures';
import { coreErrors, type ErrorInfo, toErrorInfo } from '../../errors';
import type { UndoChange } from '../../model/changeTypes';
import type { UndoChoices, UndoPlan } from '../../model/plan';
import type {
  PreparedUndo,
  RunContext,
  UndoNote,
  UndoOutcome,
  ClusterDependencies,
} from '../../ports';
import { isActiveChange } from '../../model/restoreChoices';
import { defined } from '../../util/defined';
import { delayedAbortSignal } from '../../util/timeLimit';
import { withClusterLock } from '../interruptedRuns';
import { assertNotBlocked, assertPlanUnchanged, assertSameClusterId } from '../planGuards';
import { backUpWithFallback, makeSafetyBackupOrFail } from '../restore/safetyBackup';
import { endRestores, readRecords, revertedBy } from '../restore/unfinishedRecords';
import { compareWithCluster, prepareWrites, undoFingerprint, type UndoSources } from './planUndo';
import { selectExactly } from './selection';
import { areSame } from '../sameVersion';
import { allDifferences, type Comparison, versionOf } from './threeVersions';
import type { UndoResult } from './undoResult';
import { withDeletedDataSaved } from './deletedData';

const CHANGED_SINCE_PLAN = 'It was changed after the plan was made.';
/** After a cancel, the time to finish a write and to make the second backup. The editor kills an operation after 10 s. */
const CANCEL_GRACE_MS = 8000;

/**
 * Carries out a confirmed plan under the cluster's lock. An object that was changed since the plan is reported as a
 * conflict, and the rest is still undone. An undo that is cancelled while it writes has a result too, with an `error`.
 *
 * @throws `core.planChanged` if a backup has changed, or if there is a new warning; `core.notRestorable` if the plan has blockers
 */
export async function undo(
  sources: UndoSources,
  deps: ClusterDependencies,
  plan: UndoPlan,
  context: RunContext,
): Promise<UndoResult> {
  if (undoFingerprint(sources, deps) !== plan.fingerprint) {
    throw coreErrors.planChanged({
      message: `The plan was made for other backups or another cluster than "${deps.name}". Nothing was changed.`,
    });
  }
  assertNotBlocked(plan);
  return withClusterLock(deps, 'restore', context, async (locked, lock) => {
    const comparison = await compareWithCluster(sources, deps, locked);
    const planned = plan.changes.filter(isActiveChange);
    const { prepared, conflicts } = await prepareUnchanged(
      planned,
      comparison,
      plan.requested,
      locked,
    );
    assertSameClusterId(plan, prepared.clusterId);
    assertSameDeletions(plan, prepared);
    assertNotBlocked(plan, prepared.items);
    if (conflicts.length === planned.length) return { outcomes: inPlanOrder(planned, conflicts) };
    assertPlanUnchanged(plan, prepared.items);
    const scope = prepared.safetyScopes?.before ?? deps.definition.capabilities.undo?.scope;
    const safety = plan.safetyBackup
      ? await makeSafetyBackupOrFail(deps, { scope, label: 'before-undo' }, locked)
      : undefined;
    const finishing = {
      ...locked,
      signal: AbortSignal.any([lock.signal, delayedAbortSignal(context.signal, CANCEL_GRACE_MS)]),
    };
    const { outcomes, dataBackup, problem } = await withDeletedDataSaved(
      deps,
      plan,
      prepared,
      locked,
      () => writeAll(prepared, planned, conflicts, finishing, locked.signal),
    );
    const written = outcomes.flatMap(
      ({ path, result, isUnknown, written: paths }) =>
        paths ?? (result === 'done' || isUnknown ? path : []),
    );
    const revert =
      safety && written.length > 0
        ? await recordRevert(safety.id, written, { sources, deps, comparison, prepared }, finishing)
        : undefined;
    const error =
      (locked.signal.aborted ? cancelledError(outcomes, safety?.hint) : undefined) ??
      incompleteError(plan, outcomes, safety?.hint) ??
      problem;
    if (error === undefined && plan.to.live) {
      const isReverted = revertedBy(plan.from.backupId, await readRecords(deps));
      await endRestores(deps, isReverted, finishing);
    }
    return {
      outcomes,
      ...defined({ safetyBackup: safety?.id, dataBackup, revert, error }),
    };
  });
}

/** @throws `core.planChanged` if the undo would delete more than the plan shows */
function assertSameDeletions({ cluster, changes }: UndoPlan, prepared: PreparedUndo): void {
  const shown = new Set(changes.flatMap(({ deletes = [] }) => deletes));
  const all = new Set([...prepared.notes.values()].flatMap(({ deletes = [] }) => deletes));
  const more = [...all].filter((one) => !shown.has(one));
  if (more.length === 0) return;
  throw coreErrors.planChanged({
    message: `The undo in "${cluster}" would now delete more than its plan shows: ${truncatedListText(more)}. Nothing was changed.`,
  });
}

/** Prepares the changes that would still be written exactly as the plan showed. The others are conflicts. */
async function prepareUnchanged(
  planned: readonly UndoChange[],
  comparison: Comparison,
  choices: UndoChoices,
  context: RunContext,
): Promise<{ prepared: PreparedUndo; conflicts: UndoOutcome[] }> {
  const { undoer, now } = comparison;
  const effectOf = ({ cannot = false, target, affects }: UndoNote = {}) =>
    JSON.stringify([cannot, target, affects]);
  let changes = planned.filter(
    ({ path, version }) => versionOf(undoer, now.find(path)) === version,
  );
  // Objects depend on each other, so leaving one out can affect the rest.
  for (;;) {
    const prepared = await prepareWrites(changes, comparison, choices, context);
    const same = changes.filter((one) => effectOf(prepared.notes.get(one.path)) === effectOf(one));
    if (same.length === changes.length) {
      const kept = new Set(same);
      const conflicts = planned
        .filter((one) => !kept.has(one))
        .map(({ path }): UndoOutcome => ({ path, result: 'conflict' }));
      return { prepared, conflicts };
    }
    changes = same;
  }
}

/** Logs each write at once, so that the activity log shows what a killed undo has written. */
async function writeAll(
  prepared: PreparedUndo,
  planned: readonly UndoChange[],
  conflicts: readonly UndoOutcome[],
  context: RunContext,
  stop: AbortSignal,
): Promise<UndoOutcome[]> {
  const outcomes: UndoOutcome[] = [];
  const report = (outcome: UndoOutcome) => {
    const { path, result, isUnknown, message } = outcome;
    outcomes.push(outcome);
    context.log.debug(
      `${path}: ${isUnknown ? 'not known' : result}${message === undefined ? '' : `, ${message}`}`,
    );
    context.progress({ phase: 'Undoing', done: outcomes.length, total: planned.length });
  };
  conflicts.forEach(report);
  try {
    await prepared.write(report, context, stop);
    return inPlanOrder(planned, outcomes);
  } catch (error) {
    return inPlanOrder(planned, outcomes, toErrorInfo(error).message);
  }
}

/** @param message why objects without an outcome were not reached */
function inPlanOrder(
  planned: readonly UndoChange[],
  outcomes: readonly UndoOutcome[],
  message?: string,
): UndoOutcome[] {
  const byPath = new Map(outcomes.map((outcome) => [outcome.path, outcome]));
  return planned.map(({ path }) => {
    const outcome = byPath.get(path) ?? { path, result: 'notReached', ...defined({ message }) };
    return outcome.result === 'conflict' ? { message: CHANGED_SINCE_PLAN, ...outcome } : outcome;
  });
}

/**
 * Backs up the cluster again. The two backups around the undo also differ in what others wrote meanwhile, so the
 * choices leave that out. A failure does not fail the undo.
 */
async function recordRevert(
  from: string,
  written: readonly string[],
  undone: {
    sources: UndoSources;
    deps: ClusterDependencies;
    comparison: Comparison;
    prepared: PreparedUndo;
  },
  context: RunContext,
): Promise<UndoResult['revert']> {
  const { sources, deps, comparison, prepared } = undone;
  try {
    const scope = prepared.safetyScopes?.after ?? deps.definition.capabilities.undo?.scope;
    // Without a label, it would be shown as made before a restore.
    const choices = { scope, label: 'after-undo' };
    const { backup, hosted } = await backUpWithFallback(deps, choices, context);
    const to = (hosted ?? backup.manifest).id;
    const before = await sources.openBackup(from, context);
    const after = await sources.openBackup(to, context);
    const paths = new Set(written);
    const ours: string[] = [];
    const others: string[] = [];
    for (const { path } of await allDifferences(before, after, context.signal)) {
      const isOurs =
        paths.has(path) &&
        (await (prepared.isAsWritten?.(path, after.find(path)) ??
          areSame(comparison.undoer, comparison.from.find(path), after.find(path))));
      (isOurs ? ours : others).push(path);
    }
    return ours.length === 0 ? undefined : { from, to, ...selectExactly(ours, others) };
  } catch (error) {
    context.log.warn(
      `The state after the undo could not be recorded. ${toErrorInfo(error).message} To get the previous values back, restore them from safety backup ${from}.`,
    );
    return undefined;
  }
}

const isUnfinished = ({ result }: UndoOutcome) => result === 'failed' || result === 'notReached';

/** Returns a sentence to append, or nothing. */
function objectsText(outcomes: readonly UndoOutcome[], predicate: string): string {
  if (outcomes.length === 0) return '';
  const list = outcomes.map(({ path, message }) => `${path} (${message ?? 'not started'})`);
  return ` ${counted(list.length, 'object')} ${predicate}: ${truncatedListText(list, 3)}.`;
}

function unknownText(outcomes: readonly UndoOutcome[]): string {
  return objectsText(
    outcomes.filter(({ isUnknown }) => isUnknown),
    'may have been changed',
  );
}

/** Returns undefined if the cancel came too late to leave anything out. */
function cancelledError(outcomes: readonly UndoOutcome[], safetyHint = ''): ErrorInfo | undefined {
  if (!outcomes.some(isUnfinished)) return undefined;
  const { length } = outcomes.filter(({ result }) => result === 'done');
  const hasFailed = outcomes.some(({ result, isUnknown }) => result === 'failed' && !isUnknown);
  const hint = hasFailed ? ' Changes that are listed as failed may be partly written.' : '';
  return toErrorInfo(
    coreErrors.cancelled({
      message: `The undo was cancelled after ${countText(length)} of ${counted(outcomes.length, 'change')}.${unknownText(outcomes)}${hint}`,
      next: `To finish it, run the same undo again. ${safetyHint}`.trim(),
    }),
  );
}

function incompleteError(
  { cluster }: UndoPlan,
  outcomes: readonly UndoOutcome[],
  safetyHint = '',
): ErrorInfo | undefined {
  if (!outcomes.some(isUnfinished)) return undefined;
  const failed = outcomes.filter((outcome) => isUnfinished(outcome) && !outcome.isUnknown);
  return toErrorInfo(
    coreErrors.restoreIncomplete({
      message: `The undo in "${cluster}" is not complete.${unknownText(outcomes)}${objectsText(failed, 'could not be written')}`,
      next: `Fix the problem in the message, then run the same undo again. It writes only what is missing. ${safetyHint}`.trim(),
    }),
  );
}
