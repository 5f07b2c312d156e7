// The plan for single objects of a snapshot, for cluster types that write with check-and-set.
import type { RestoreChoices } from '../../../core/model/model';
import type { ObjectChange } from '../../../core/model/changeTypes';
import { conflictPolicyOf, REPLACE_BY_DEFAULT } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';

/** An object in the cluster, compared with the backup. */
export interface ComparedObject {
  /** Its modify index, or 0 if it does not exist. */
  index: number;
  same: boolean;
  differences: string[];
  /** A note for the plan. */
  reason?: string | undefined;
}

/** Returns the fields that each change of the object at this path has. */
export function changeAt(id: string, { except }: RestoreChoices) {
  const slash = id.indexOf('/');
  const chosen = except?.includes(id) !== true;
  return { id, kind: id.slice(0, slash), name: id.slice(slash + 1), chosen };
}

export function impossibleChange(
  id: string,
  reason: string,
  choices: RestoreChoices,
): ObjectChange {
  return { ...changeAt(id, choices), action: 'cannot', code: 'notAlone', reason };
}

export function plannedChange(
  id: string,
  { index, same, differences, reason }: ComparedObject,
  choices: RestoreChoices,
): ObjectChange {
  const change = { ...changeAt(id, choices), ...defined({ reason }) };
  if (same) return { ...change, action: 'leave' };
  if (index === 0) return { ...change, action: 'create' };
  return conflictPolicyOf(choices, id, REPLACE_BY_DEFAULT) === 'replace'
    ? { ...change, action: 'update', version: String(index), differences, destructive: true }
    : { ...change, action: 'conflict', differences };
}

/** For an object that a safety backup has recorded as missing. It is `same` if it does not exist. */
export function plannedDeletion(
  id: string,
  live: ComparedObject,
  choices: RestoreChoices,
): ObjectChange {
  const change = plannedChange(id, live, choices);
  return change.action === 'update' ? { ...change, action: 'delete' } : change;
}
