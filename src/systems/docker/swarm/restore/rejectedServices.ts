// A service can match the backup and still not run, because its nodes reject its tasks.
import type { PlanLine, PlannedChange } from '../../../../core/model/plan';
import { NOT_WORKING_CODE, warning } from '../../../../core/model/planLines';
import { textAt, valueAt } from '../../../shared/jsonValues';
import { findDefinition } from '../../archive/layout';
import type { TargetFacts } from '../../changes/model';
import type { LiveTarget } from '../../changes/target';
import { listTasks } from '../../inventory/volumes';
import { replicasOf } from './localData';
import { rejectionProblem } from './taskProblems';

type Task = Awaited<ReturnType<typeof listTasks>>[number];

/** Returns `TargetFacts.rejections` for the chosen services that match the backup. */
export async function findRejections(
  changes: readonly PlannedChange[],
  { target, reached }: LiveTarget,
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const rejections = new Map<string, string>();
  const matching = changes.filter(
    ({ kind, chosen, action }) => kind === 'service' && chosen && action === 'leave',
  );
  if (matching.length === 0 || reached.manager === undefined) return rejections;
  const tasks = await listTasks(reached.manager.engine, signal);
  for (const change of matching) {
    const service = findDefinition(target.definitions, 'service', change.target ?? change.name);
    if (service === undefined) continue;
    const own = tasks.filter(({ ServiceID }) => ServiceID === textAt(service.value, 'ID'));
    const problem = lastingRejection(own, replicasOf(service));
    if (problem !== undefined) rejections.set(change.id, problem);
  }
  return rejections;
}

/** Warns of the rejected services that the restore does not repair. Otherwise a second run would look successful. */
export function rejectionNotices(
  changes: readonly PlannedChange[],
  { rejections }: TargetFacts,
): PlanLine[] {
  return changes.flatMap(({ id, action }) => {
    const problem = action === 'leave' ? rejections?.get(id) : undefined;
    return problem === undefined ? [] : warning(NOT_WORKING_CODE, `${id} is not working`, problem);
  });
}

/** The swarm keeps old tasks, so a rejection counts only while the service still lacks a task in that slot. */
function lastingRejection(tasks: readonly Task[], replicas: number): string | undefined {
  const current = tasks.filter(({ DesiredState }) => DesiredState !== 'remove');
  const working = current.filter(({ Status }) => /^(running|complete)$/.test(Status?.State ?? ''));
  const filledSlots = new Set(working.map(slotOf));
  const wanted = current.filter(({ DesiredState }) => DesiredState !== 'shutdown');
  const wantedSlots = new Set(wanted.map(slotOf));
  // After the last attempt of a restart policy, a slot has no wanted task, although a replica is missing.
  const lacksReplica = filledSlots.size < replicas;
  const isOpen = (slot: unknown) =>
    !filledSlots.has(slot) && (lacksReplica || wantedSlots.has(slot));
  return rejectionProblem(current.filter((task) => isOpen(slotOf(task))));
}

/** The tasks of a global service have no slot. Each node has one of them. */
function slotOf(task: Task): unknown {
  return valueAt(task, 'Slot') ?? task.NodeID;
}
