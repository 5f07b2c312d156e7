import type { RestoreChoices } from '../../model/model';
import type { PlannedChange } from '../../model/plan';
import { conflictPolicyOf, isActiveChange, REPLACE_BY_DEFAULT } from '../../model/restoreChoices';
import type { WayOut } from '../../model/restoreRecord';
import type { Place } from '../../ports';

/* Finishing has the user's own choices. In addition, it replaces only what the restore itself may have written. */

/** A record is a label or a ConfigMap, so it says the same about more files in a shorter form. */
export const MANY_FILES = 500;

const DATA_KINDS = ['volume', 'folder', 'mount'];

/** Records what the plan has decided about data, because a later plan may find other files. Whole places follow with `replacing`. */
export function finishChoices(
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
  places: readonly Place[],
): RestoreChoices {
  const conflicts = { ...choices.conflicts };
  const rename = { ...choices.rename };
  const whole = new Set(places.map(({ change }) => change));
  for (const { id, target } of changes.filter((change) => whole.has(change.id)))
    if (target !== undefined && conflictPolicyOf(choices, id) === 'rename') rename[id] = target;

  const data = changes.filter(
    ({ id, kind, chosen }) => chosen && DATA_KINDS.includes(kind) && !whole.has(id),
  );
  const files = whole.has(undefined) ? data.filter(isActiveChange) : [];
  const hasOnlyFiles =
    files.length > 0 && data.length === changes.filter(({ chosen }) => chosen).length;
  if (hasOnlyFiles && data.length > MANY_FILES) return { ...choices, ...shortestPolicies(data) };
  for (const { id } of files) conflicts[id] = 'replace';
  const equal = data.filter(({ action, id }) => action === 'leave' && !id.endsWith('/'));
  for (const { id } of equal)
    if (conflictPolicyOf(choices, id, REPLACE_BY_DEFAULT) === 'replace') conflicts[id] = 'skip';
  return { ...choices, conflicts, rename };
}

/** Names either the files that are written or those that are kept, whichever are fewer. */
function shortestPolicies(
  files: readonly PlannedChange[],
): Pick<RestoreChoices, 'conflict' | 'conflicts'> {
  const written = files.filter(isActiveChange);
  const kept = files.filter((file) => !isActiveChange(file));
  return written.length > kept.length
    ? { conflict: 'replace', conflicts: Object.fromEntries(kept.map(({ id }) => [id, 'skip'])) }
    : replacingOnly(written.map(({ id }) => id));
}

export function replacingOnly(
  ids: readonly string[],
): Pick<RestoreChoices, 'conflict' | 'conflicts'> {
  return { conflict: 'skip', conflicts: Object.fromEntries(ids.map((id) => [id, 'replace'])) };
}

/** Lets a way out replace the files of these places. */
export function replacing(way: WayOut, places: readonly Place[]): WayOut {
  const conflicts = { ...way.choices.conflicts };
  for (const { change } of places) if (change !== undefined) conflicts[change] = 'replace';
  return { ...way, choices: { ...way.choices, conflicts } };
}

const ACCEPTED_AGAIN = /^core\.databaseFiles$|^database\.lostKeys$|\.(primary|ignoredVariables)$/;

/** Going back writes the same files and objects, and stops the same programs, so it accepts what the restore has accepted about them. */
export function acceptedAgain({ accept = [] }: RestoreChoices = {}): string[] {
  return accept.filter((code) => ACCEPTED_AGAIN.test(code));
}
