// A service can match the backup and still not run, for example after a restore that ended with that problem.
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { textAt } from '../../../shared/jsonValues';
import { findDefinition } from '../../archive/layout';
import type { TaskTrouble } from '../../changes/model';
import type { LiveTarget } from '../../changes/target';
import { listTasks } from '../../inventory/volumes';
import { isJob } from '../../objects/serviceMode';
import { replicasOf } from './localData';
import { taskTrouble } from './taskTrouble';

/** Whether a change is about a selected service that already matches the backup. */
export function isMatchingService({ kind, chosen, action }: PlannedChange): boolean {
  return kind === 'service' && chosen && action === 'leave';
}

/** Returns `TargetFacts.troubles`. */
export async function findTroubles(
  changes: readonly PlannedChange[],
  { target, reached }: LiveTarget,
  { signal, clock }: RunContext,
): Promise<Map<string, TaskTrouble>> {
  const troubles = new Map<string, TaskTrouble>();
  const matching = changes.filter(isMatchingService);
  if (matching.length === 0 || reached.manager === undefined) return troubles;
  const tasks = await listTasks(reached.manager.engine, signal);
  for (const change of matching) {
    const service = findDefinition(target.definitions, 'service', change.target ?? change.name);
    if (service === undefined) continue;
    const own = tasks.filter(({ ServiceID }) => ServiceID === textAt(service.value, 'ID'));
    const trouble = taskTrouble(own, replicasOf(service), clock.now());
    // A job is meant to end, so a restore never expects it to keep running.
    troubles.set(change.id, { ...trouble, hasCrashed: trouble.hasCrashed && !isJob(service) });
  }
  return troubles;
}
