// The restore of single objects from a snapshot, for cluster types that write with check-and-set.
import type { ChangeResult, RestoreChoices } from '../../../core/model/model';
import type { ObjectChange } from '../../../core/model/changeTypes';
import type { PlannedChange } from '../../../core/model/plan';
import type { RunContext, UndoOutcome } from '../../../core/ports';
import {
  isActiveChange,
  conflictPolicyOf,
  REPLACE_BY_DEFAULT,
} from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { cancelledAfter } from './outcomes';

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

/** `warning` and `problem`: what the comparison afterwards found. */
export type WriteOutcome = UndoOutcome & Pick<ChangeResult, 'warning' | 'problem'>;

/** Writes the chosen changes in order, until a write gets no response. */
export async function writeChanges<T>(
  changes: readonly PlannedChange[],
  objects: ReadonlyMap<string, T>,
  write: (object: T, change: PlannedChange) => Promise<WriteOutcome>,
  context: RunContext,
): Promise<ChangeResult[]> {
  const results: ChangeResult[] = [];
  const isCancelled = () => context.signal.aborted;
  let isDisconnected = false;
  for (const change of changes.filter(({ chosen }) => chosen)) {
    const { id } = change;
    const object = objects.get(id);
    if (object === undefined || !isActiveChange(change)) {
      results.push({ id, result: 'left' });
      continue;
    }
    if (isDisconnected) {
      results.push({ id, result: 'notReached' });
      continue;
    }
    context.progress({ phase: `Writing ${id}`, done: results.length, total: changes.length });
    if (isCancelled()) throw cancelledAfter(results);
    const { result, isUnknown, message, warning, problem } = await write(object, change);
    isDisconnected = isUnknown === true;
    results.push(
      result === 'conflict'
        ? {
            id,
            result: 'failed',
            message: 'not restored, because it was changed after the plan was made',
          }
        : { id, result, ...defined({ isUnknown, message, warning, problem }) },
    );
    if (result === 'failed' && isCancelled()) throw cancelledAfter(results);
  }
  return results;
}
