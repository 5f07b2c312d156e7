// Carries out a plan for single objects of a snapshot, for cluster types that write with check-and-set.
import { messageOf, rewordError } from '../../../core/errors';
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

/** A text says why the object could not be read. */
export type Comparisons = Map<string, ComparedObject | string>;

/** Planned changes that are written, and compared, together. */
export interface ObjectGroup {
  changes: ObjectChange[];
  /**
   * Writes the active changes, each unless its object has changed since the plan, and reports each at once. It stops
   * after a write that gets no response, and after a cancel.
   */
  write(report: (outcome: WriteOutcome) => void, context: RunContext): Promise<void>;
  /** Compares these objects with the cluster, as the plan did. */
  compare(ids: string[], signal: AbortSignal): Promise<Comparisons>;
}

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

/** Returns a group that needs requests of its own for each object. */
export function stepByStep(steps: readonly ObjectStep[]): ObjectGroup {
  const objects = new Map(steps.map(({ change, object }) => [change.id, object]));
  return {
    changes: steps.map(({ change }) => change),
    async write(report, { signal, progress }) {
      const active = steps.filter(({ change }) => isActiveChange(change));
      for (const [done, { change, object }] of active.entries()) {
        if (object === undefined) continue;
        progress({ phase: `Writing ${change.id}`, done, total: active.length });
        if (signal.aborted) return;
        const outcome = await object.write(signal);
        report({ ...outcome, path: change.id });
        if (outcome.isUnknown) return;
      }
    },
    compare: (ids, signal) => compareEach(ids, async (id) => objects.get(id)?.compare(signal)),
  };
}

/** Compares some objects at a time, and asks nothing more once the cluster is unreachable. */
export async function compareEach(
  ids: readonly string[],
  compare: (id: string) => Promise<ComparedObject | undefined>,
): Promise<Comparisons> {
  const comparisons: Comparisons = new Map();
  let unreachable: string | undefined;
  await mapConcurrently(ids, PARALLEL_READS, async (id) => {
    try {
      const now = unreachable ?? (await compare(id));
      if (now !== undefined) comparisons.set(id, now);
    } catch (error) {
      if (isUnreachable(error)) unreachable = messageOf(error);
      comparisons.set(id, messageOf(error));
    }
  });
  return comparisons;
}

/** Writes the chosen changes, one group after the other, and then compares all that are chosen with the cluster. */
export async function carryOut(
  groups: readonly ObjectGroup[],
  context: RunContext,
): Promise<ChangeResult[]> {
  const results = await writeInOrder(groups, context);
  if (results.some(({ isUnknown }) => isUnknown)) return results;
  const differences = await findDifferences(groups, results, context);
  if (context.signal.aborted) throw cancelledAfter(results);
  return results.map((result) => ({ ...differences.get(result.id), ...result }));
}

/** Stops at a write that gets no response. */
async function writeInOrder(groups: readonly ObjectGroup[], context: RunContext) {
  const written = new Map<string, ChangeResult>();
  const writing = { isDisconnected: false };
  const report = (outcome: WriteOutcome) => {
    writing.isDisconnected ||= outcome.isUnknown === true;
    written.set(outcome.path, resultOf(outcome));
  };
  const results = () =>
    groups
      .flatMap(({ changes }) => changes.filter(({ chosen }) => chosen))
      .map((change): ChangeResult => {
        const result = isActiveChange(change) ? 'notReached' : 'left';
        return written.get(change.id) ?? { id: change.id, result };
      });
  try {
    for (const group of groups) {
      if (!writing.isDisconnected && !context.signal.aborted) await group.write(report, context);
    }
  } catch (error) {
    if (written.size === 0) throw error;
    throw rewordError(error, () => ({ changes: results() }));
  }
  if (context.signal.aborted) throw cancelledAfter(results());
  return results();
}

function resultOf({ path: id, result, ...outcome }: WriteOutcome): ChangeResult {
  if (result === 'conflict') return { id, ...CHANGED_SINCE_PLAN };
  const { isUnknown, message, warning, problem, difference } = outcome;
  return { id, result, ...defined({ isUnknown, message, warning, problem, difference }) };
}

type Finding = Pick<ChangeResult, 'difference' | 'message'>;

/**
 * Reads the objects that should be as in the backup now. Indexes count through the whole cluster, so they tell what a
 * program has written since from what the restore has missed.
 */
async function findDifferences(
  groups: readonly ObjectGroup[],
  results: readonly ChangeResult[],
  { signal, progress }: RunContext,
): Promise<Map<string, Finding>> {
  const done = new Set(results.flatMap(({ id, result }) => (result === 'done' ? id : [])));
  progress({ phase: 'Comparing the cluster with the backup' });
  const found: { change: ObjectChange; now: ComparedObject | string }[] = [];
  for (const group of groups) {
    const expected = group.changes.filter(
      ({ id, action, chosen }) => done.has(id) || (chosen && action === 'leave'),
    );
    const ids = expected.map(({ id }) => id);
    const comparisons = await group.compare(ids, signal);
    for (const change of expected) {
      const now = comparisons.get(change.id);
      if (now !== undefined) found.push({ change, now });
    }
  }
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
