// A service can match the backup and still not run, for example after a restore that ended with that problem.
import type { PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { textAt } from '../../../shared/jsonValues';
import { findDefinition } from '../../archive/layout';
import type { RestoreSource, TaskTrouble } from '../../changes/model';
import type { LiveTarget } from '../../changes/target';
import { listTasks } from '../../inventory/runningTasks';
import { isFinished, isJob } from '../../objects/serviceMode';
import { replicasOf } from './localData';
import { taskTrouble } from './taskTrouble';
import { rolloutOf } from './rollout';

/** Whether a change is about a selected service that already matches the backup. */
export function isMatchingService({ kind, chosen, action }: PlannedChange): boolean {
  return kind === 'service' && chosen && action === 'leave';
}

/** Returns `TargetFacts.troubles`. */
export async function findTroubles(
  changes: readonly PlannedChange[],
  source: RestoreSource,
  { target, reached }: LiveTarget,
  { signal, clock }: RunContext,
): Promise<Map<string, TaskTrouble>> {
  const troubles = new Map<string, TaskTrouble>();
  const matching = changes.filter(isMatchingService);
  if (matching.length === 0 || reached.manager === undefined) return troubles;
  const tasks = await listTasks(reached.manager.engine, signal);
  const finishedInBackup = ({ id }: PlannedChange) =>
    isFinished(source.definitions.find((saved) => saved.id === id));
  for (const change of matching) {
    const service = findDefinition(target.definitions, 'service', change.target ?? change.name);
    if (service === undefined) continue;
    const own = tasks.filter(({ ServiceID }) => ServiceID === textAt(service.value, 'ID'));
    const trouble = taskTrouble(own, replicasOf(service), clock.now());
    const { outdated, isUnderWay, problem } = rolloutOf(service.value, own, target.nodes);
    troubles.set(change.id, {
      ...trouble,
      // Nothing is started again that was meant to end.
      hasCrashed: trouble.hasCrashed && !isJob(service) && !finishedInBackup(change),
      outdated: outdated > 0 && !isUnderWay ? problem : undefined,
    });
  }
  return troubles;
}
