import type { ChangeResult } from '../../model/model';
import { revertedByOf, stopsOf } from '../../model/changeGuards';
import type { PlannedChange, RestorePlan } from '../../model/plan';
import { isActiveChange, staysMissing } from '../../model/restoreChoices';
import { defined } from '../../util/defined';
import { outdatedPlanError } from '../planGuards';

/**
 * Returns the chosen changes that are no longer as the plan shows them.
 *
 * @param keepsToPlan as in `RestoreOptions`
 * @throws `core.planChanged` if they need a new plan
 */
export function checkUnplanned(
  plan: RestorePlan,
  changes: readonly PlannedChange[],
  keepsToPlan: boolean | undefined,
): PlannedChange[] {
  const shown = chosenById(plan.changes ?? []);
  const current = chosenById(changes);
  const hasWrites = changes.some(isActiveChange);
  const unplanned: PlannedChange[] = [];
  const refused = [...shown.keys()].filter((id) => !current.has(id));
  for (const now of current.values()) {
    const deviation = deviationOf(shown.get(now.id), now, hasWrites);
    if (deviation === 'none') continue;
    unplanned.push(now);
    const isRefused = {
      moreFields: keepsToPlan === true,
      otherAction: keepsToPlan !== false,
      otherOutcome: true,
    };
    if (isRefused[deviation]) refused.push(now.id);
  }
  if (refused.length > 0) throw outdatedPlanError(plan, refused);
  return unplanned;
}

/**
 * How a change differs from the one that the plan shows:
 * - `moreFields`: the same update now replaces further fields.
 * - `otherAction`: the object was changed or deleted meanwhile, but still gets the backup's state.
 * - `otherOutcome`: the user would not get what they have confirmed.
 *
 * @param hasWrites whether the new plan has anything to do
 */
function deviationOf(
  planned: PlannedChange | undefined,
  now: PlannedChange,
  hasWrites: boolean,
): 'none' | 'moreFields' | 'otherAction' | 'otherOutcome' {
  if (planned === undefined) return 'otherOutcome';
  if (signatureOf(planned) === signatureOf(now))
    return replacesMoreFields(planned, now) ? 'moreFields' : 'none';
  if (!hasWrites || missesItsAim(planned, now)) return 'otherOutcome';
  // An object that has the backup's state by now is left alone, which loses nothing.
  return now.action === 'leave' ? 'none' : 'otherAction';
}

function chosenById(changes: readonly PlannedChange[]): Map<string, PlannedChange> {
  return new Map(changes.filter(({ chosen }) => chosen).map((change) => [change.id, change]));
}

function signatureOf(change: PlannedChange): string {
  const { action, target, version, destructive = false } = change;
  const { stops, stopsContainers } = stopsOf(change);
  return JSON.stringify([action, target, version, destructive, stops, stopsContainers]);
}

/** Without a version, only its differences show that an object was changed again. */
function replacesMoreFields(
  { differences: shown = [] }: PlannedChange,
  now: PlannedChange,
): boolean {
  const { action, version, differences = [] } = now;
  return (
    action === 'update' &&
    version === undefined &&
    differences.some((field) => !shown.includes(field))
  );
}

/** Going on would leave out an object that the user expects back, or give it another name. */
function missesItsAim(planned: PlannedChange, now: PlannedChange): boolean {
  const isLeftOut = now.action === 'conflict' || staysMissing(now);
  return (
    now.action === 'cannot' ||
    now.target !== planned.target ||
    (isActiveChange(planned) && isLeftOut)
  );
}

/** Adds to the results where the restore has not done what its plan shows. */
export function withUnplanned(
  results: readonly ChangeResult[],
  unplanned: readonly PlannedChange[],
): ChangeResult[] {
  const byId = chosenById(unplanned);
  return results.map((result) => {
    const change = byId.get(result.id);
    if (change === undefined) return result;
    const { action } = change;
    const revertedBy = revertedByOf(change);
    const warning = [unplannedText(change, result), result.warning].filter(Boolean).join(' ');
    const isWritten = action === 'create' || action === 'update';
    return {
      ...result,
      ...(warning !== '' && { warning }),
      ...(isWritten && { unplanned: { action, ...defined({ revertedBy }) } }),
    };
  });
}

function unplannedText({ action }: PlannedChange, { result }: ChangeResult): string | undefined {
  if (action === 'conflict') return 'It was changed after the plan was made, and was not restored.';
  if (result !== 'done') return undefined;
  return action === 'create'
    ? 'It was deleted after the plan was made, and was created again.'
    : 'It was changed after the plan was made, and was replaced.';
}
