// Carries out a plan for single objects of a snapshot, for cluster types that write with check-and-set.
import { messageOf } from '../../../core/errors';
import type { ObjectChange } from '../../../core/model/changeTypes';
import type { ChangeResult } from '../../../core/model/model';
import { isActiveChange } from '../../../core/model/restoreChoices';
import type { RunContext, UndoOutcome } from '../../../core/ports';
import { mapConcurrently } from '../../../core/util/concurrent';
import { defined } from '../../../core/util/defined';
import { truncatedListText } from '../../../text/figures';
import type { ComparedObject } from './changes';
import { cancelledAfter, CHANGED_SINCE_PLAN, isUnreachable } from './outcomes';

const PARALLEL_READS = 8;

export type WriteOutcome = UndoOutcome & Pick<ChangeResult, 'warning' | 'problem' | 'difference'>;

/** A planned change, with what performs it. */
export interface ObjectStep {
  change: ObjectChange;
  /** Absent if the object can't be restored. */
  object?: {
    /** Writes it, unless it has changed since the plan. */
    write(signal: AbortSignal): Promise<WriteOutcome>;
    /** Compares it with the cluster, as the plan did. */
    compare(signal: AbortSignal): Promise<ComparedObject>;
  };
}

/** Writes the chosen changes in order, and then compares all that are chosen with the cluster. */
export async function carryOut(
  steps: readonly ObjectStep[],
  context: RunContext,
): Promise<ChangeResult[]> {
  const chosen = steps.filter(({ change }) => change.chosen);
  const results = await writeInOrder(chosen, context);
  if (results.some(({ isUnknown }) => isUnknown)) return results;
  const differences = await findDifferences(chosen, results, context);
  if (context.signal.aborted) throw cancelledAfter(results);
  return results.map((result) => ({ ...differences.get(result.id), ...result }));
}

/** Stops at a write that gets no response. */
async function writeInOrder(steps: readonly ObjectStep[], context: RunContext) {
  const results: ChangeResult[] = [];
  const isCancelled = () => context.signal.aborted;
  let isDisconnected = false;
  for (const { change, object } of steps) {
    const { id } = change;
    if (object === undefined || !isActiveChange(change)) {
      results.push({ id, result: 'left' });
      continue;
    }
    if (isDisconnected) {
      results.push({ id, result: 'notReached' });
      continue;
    }
    context.progress({ phase: `Writing ${id}`, done: results.length, total: steps.length });
    if (isCancelled()) throw cancelledAfter(results);
    const { result, isUnknown, message, warning, problem, difference } = await object.write(
      context.signal,
    );
    isDisconnected = isUnknown === true;
    results.push(
      result === 'conflict'
        ? { id, ...CHANGED_SINCE_PLAN }
        : { id, result, ...defined({ isUnknown, message, warning, problem, difference }) },
    );
    if (result === 'failed' && isCancelled()) throw cancelledAfter(results);
  }
  return results;
}

type Finding = Pick<ChangeResult, 'difference' | 'message'>;

/**
 * Reads the objects that should be as in the backup now. Indexes count through the whole cluster, so they tell what a
 * program has written since from what the restore has missed.
 */
async function findDifferences(
  steps: readonly ObjectStep[],
  results: readonly ChangeResult[],
  { signal, progress }: RunContext,
): Promise<Map<string, Finding>> {
  const done = new Set(results.flatMap(({ id, result }) => (result === 'done' ? id : [])));
  const expected = steps.flatMap(({ change, object }) =>
    object && (done.has(change.id) || change.action === 'leave') ? { change, object } : [],
  );
  progress({ phase: 'Comparing the cluster with the backup' });
  let unreachable: string | undefined;
  const found = await mapConcurrently(expected, PARALLEL_READS, async ({ change, object }) => {
    try {
      return { change, now: unreachable ?? (await object.compare(signal)) };
    } catch (error) {
      if (isUnreachable(error)) unreachable = messageOf(error);
      return { change, now: messageOf(error) };
    }
  });
  let lastWrite = 0;
  for (const { change, now } of found)
    if (done.has(change.id) && typeof now !== 'string' && now.same)
      lastWrite = Math.max(lastWrite, now.index);

  const findings = new Map<string, Finding>();
  for (const { change, now } of found) {
    const plannedIndex = Number(change.version ?? 0);
    const finding = findingOf(now, done.has(change.id) ? plannedIndex : lastWrite);
    if (finding !== undefined) findings.set(change.id, finding);
  }
  return findings;
}

/**
 * @param now a text says why the object could not be read
 * @param restoredAt a higher index is that of a later write
 */
function findingOf(now: ComparedObject | string, restoredAt: number): Finding | undefined {
  if (typeof now === 'string') return { difference: `It could not be compared. ${now}` };
  if (now.same) return undefined;
  if (now.index === 0) return { difference: 'It does not exist.' };
  if (now.index > restoredAt) return { message: 'A program has changed it since.' };
  return { difference: `It differs from the backup: ${truncatedListText(now.differences)}.` };
}
