import { truncatedListText } from '../../../text/figures';
import {
  coreErrors,
  type ErrorInfo,
  isCancellation,
  isClusterBackupError,
  rewordError,
  toErrorInfo,
} from '../../errors';
import type { ChangeResult } from '../../model/model';
import type { PlanLine, PlannedChange, RestorePlan } from '../../model/plan';
import type { RunContext, DatabaseChange } from '../../ports';
import { notableResults, isActiveChange } from '../../model/restoreChoices';
import { applicableEntries } from '../../model/sheet';
import type { RestoreResult } from './preparedRestore';

/* Completes the results that an adapter reports for single objects, and turns failed ones into an error. */

/** Adds a result for each change that an interrupted restore has not begun. */
export function withNotReached(
  results: readonly ChangeResult[],
  changes: readonly PlannedChange[],
): ChangeResult[] {
  const reported = new Set(results.map(({ id }) => id));
  const rest = changes.filter((change) => isActiveChange(change) && !reported.has(change.id));
  return [...results, ...rest.map(({ id }): ChangeResult => ({ id, result: 'notReached' }))];
}

/** Adds the results so far to the error. A plain cancellation also gets the next step for a restore that is done in part. */
export function interruptedError(error: unknown, changes: ChangeResult[], safetyHint = ''): Error {
  // An adapter that gives its own next step knows better what was done.
  const keepsNext =
    !isCancellation(error) || (isClusterBackupError(error) && !error.hasDefaultNext);
  const next =
    `The restore may be done in part. To complete it, run it again. ${safetyHint}`.trim();
  return rewordError(error, () => ({ changes, ...(!keepsNext && { next }) }));
}

/** Returns, by the ID of an object, what the plan has said will not work after the restore. */
export function predictedProblems(lines: readonly PlanLine[]): Map<string, string> {
  const problems = new Map<string, string>();
  for (const { breaks, title, detail = '' } of lines)
    if (breaks) problems.set(breaks, `${title}. ${detail}`);
  return problems;
}

/** Adds what the databases have answered. A database that does not work is a problem of the volume or dump that was restored. */
export function withDatabaseAnswers(
  result: RestoreResult,
  databases: DatabaseChange[],
): RestoreResult {
  if (databases.length === 0) return result;
  const problems = new Map<string, string>();
  for (const { id, place, answer } of databases) {
    if (answer?.works !== 'no') continue;
    // An object has only one problem. If the place has one already, the database's own ID gets this one.
    const isPlaceFree = result.changes?.some((change) => change.id === place && !change.problem);
    problems.set(isPlaceFree ? place : id, `Its database has a problem. ${answer.text}`);
  }
  return withProblems({ ...result, databases }, problems);
}

/** Adds problems by the ID of their object. A program that was only stopped and started has no result yet, and gets one. */
export function withProblems(
  result: RestoreResult,
  problems: ReadonlyMap<string, string>,
): RestoreResult {
  const byId = new Map(result.changes?.map((change) => [change.id, change]));
  for (const [id, problem] of problems)
    byId.set(id, withProblemAsWarning({ id, result: 'left', ...byId.get(id), problem }));
  return { ...result, changes: [...byId.values()] };
}

/** Returns an error if something differs or does not work after the restore, so that the activity log does not call it done. */
export function notWorkingError({
  changes = [],
  shortfalls = [],
}: RestoreResult): ErrorInfo | undefined {
  const [first, ...more] = changes.filter(({ problem }) => problem !== undefined);
  if (first === undefined) {
    const differing = shortfalls.find(({ cause }) => cause === 'differs');
    return differing && toErrorInfo(coreErrors.checkAfterRestore({ message: differing.text }));
  }
  const objects = more.length > 0 ? `${first.id} and ${more.length} more` : first.id;
  const message = `Not working after the restore: ${objects}. ${first.problem ?? ''}`;
  return toErrorInfo(coreErrors.checkAfterRestore({ message }));
}

/** Copies `problem` and `difference` into `warning`, so that whatever shows or reads the warnings gets those too. */
export function withProblemAsWarning(result: ChangeResult): ChangeResult {
  const { problem, difference, warning = '' } = result;
  const added = applicableEntries([problem, difference]).filter((text) => !warning.includes(text));
  return added.length === 0 ? result : { ...result, warning: [...added, warning].join(' ').trim() };
}

export function logResults(results: readonly ChangeResult[], { log }: RunContext): void {
  for (const { id, result, isUnknown, message, warning } of notableResults(results)) {
    const outcome = isUnknown ? 'not known' : result;
    const line = message === undefined ? `${id}: ${outcome}` : `${id}: ${outcome}, ${message}`;
    if (result === 'failed') log.error(line);
    else log.info(warning === undefined ? line : `${line}. ${warning}`);
  }
}

/** @throws `core.restoreIncomplete` if a change has failed or was not begun */
export function assertRestoreComplete(
  plan: RestorePlan,
  results: readonly ChangeResult[],
  safetyHint: string | undefined,
): void {
  const failed = results.filter(({ result }) => result === 'failed');
  const notStarted = results.filter(({ result }) => result === 'notReached');
  if (failed.length + notStarted.length === 0) return;
  const done = results.filter(({ result }) => result === 'done').length;
  const total = done + failed.length + notStarted.length;

  const withReason = ({ id, message }: ChangeResult) => `${id} (${message ?? 'no reason given'})`;
  const lists = {
    failed: failed.filter(({ isUnknown }) => !isUnknown).map(withReason),
    'not known': failed.filter(({ isUnknown }) => isUnknown).map(withReason),
    'not started': notStarted.map(({ id }) => id),
  };
  const parts = [`The restore of "${plan.cluster}" is not complete: ${done} of ${total} done`];
  for (const [title, objects] of Object.entries(lists))
    if (objects.length > 0) parts.push(`${title}: ${truncatedListText(objects)}`);
  const hint = safetyHint === undefined ? '' : ` ${safetyHint}`;
  throw coreErrors.restoreIncomplete({
    message: `${parts.join('; ')}.`,
    next: `Fix the problem in the message, then restore again. Completed parts are kept, and only the missing parts are restored.${hint}`,
    changes: [...results],
  });
}
