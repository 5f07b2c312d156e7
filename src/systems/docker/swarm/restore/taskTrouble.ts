import { textAt, valueAt } from '../../../shared/jsonValues';
import type { TaskTrouble } from '../../changes/model';
import { pendingProblem, rejectionProblem } from './taskProblems';

/** A task that has run this long since the failure of its predecessor is not in a loop of crashes. */
const RECOVERED_MS = 10_000;
/** The message of a task that the scheduler has not looked at yet (swarmkit `manager/allocator`). */
const NOT_YET_SCHEDULED = 'pending task scheduling';
const ENDED_STATES = /^(complete|failed|rejected|shutdown|orphaned)$/;

/**
 * Says what keeps the tasks of one service from running. The swarm keeps old tasks, so only the last task that has
 * ended in each slot counts, and only while that slot is needed.
 *
 * @param replicas the number of slots that the service needs. It is ignored for a global service.
 */
export function taskTrouble(tasks: readonly unknown[], replicas: number, now: Date): TaskTrouble {
  const current = tasks.filter((task) => textAt(task, 'DesiredState') !== 'remove');
  const slots = slotsOf(current);
  const filled = slots.filter(isFilled);
  // After the last attempt of a restart policy, a slot has no wanted task, although a replica is missing.
  const lacksReplica = filled.length < replicas;
  const isNeeded = (slot: unknown[]) => lacksReplica || slot.some(isWanted) || slot.some(isGlobal);
  const open = slots.filter((slot) => !isFilled(slot) && isNeeded(slot));
  const hasJustStarted = (task: unknown) =>
    isRunning(task) && now.getTime() - timeAt(task, 'Status', 'Timestamp') < RECOVERED_MS;
  const unproven = [...open, ...filled.filter((slot) => slot.some(hasJustStarted))];
  return {
    pending: pendingProblem(current.filter((task) => isWanted(task) && !awaitsScheduler(task))),
    rejection: rejectionProblem(open.map(lastEnded)),
    hasCrashed: unproven.some((slot) => stateOf(lastEnded(slot)) === 'failed'),
  };
}

/** Groups the tasks by their slots, oldest first. A global service has no slots, but one task on each node. */
function slotsOf(tasks: readonly unknown[]): unknown[][] {
  const slots = new Map<unknown, unknown[]>();
  for (const task of tasks.toSorted((a, b) => timeAt(a, 'CreatedAt') - timeAt(b, 'CreatedAt'))) {
    const key = valueAt(task, 'Slot') ?? valueAt(task, 'NodeID');
    slots.set(key, [...(slots.get(key) ?? []), task]);
  }
  return [...slots.values()];
}

function isFilled(slot: readonly unknown[]): boolean {
  return slot.some(isRunning) || stateOf(slot.at(-1)) === 'complete';
}

function lastEnded(slot: readonly unknown[]): unknown {
  return slot.findLast((task) => ENDED_STATES.test(stateOf(task)));
}

function awaitsScheduler(task: unknown): boolean {
  return !textAt(task, 'Status', 'Err') && textAt(task, 'Status', 'Message') === NOT_YET_SCHEDULED;
}

const stateOf = (task: unknown) => textAt(task, 'Status', 'State') ?? '';
const timeAt = (task: unknown, ...path: string[]) => Date.parse(textAt(task, ...path) ?? '');
const isGlobal = (task: unknown) => valueAt(task, 'Slot') === undefined;
const isWanted = (task: unknown) => textAt(task, 'DesiredState') !== 'shutdown';
/** A node that is down never reports the end of its tasks, so the state alone is not enough. */
const isRunning = (task: unknown) => isWanted(task) && stateOf(task) === 'running';
