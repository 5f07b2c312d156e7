import { throwIfCancelled } from '../../../../core/errors';
import type { PlanLine, PlannedChange } from '../../../../core/model/plan';
import { NOT_WORKING_CODE, warning } from '../../../../core/model/planLines';
import type { PlannedData, RunContext } from '../../../../core/ports';
import { definitionId } from '../../archive/layout';
import type { TargetFacts } from '../../changes/model';
import type { DockerConnections } from '../../cluster/connections';
import { isMatchingService } from '../../swarm/restore/matchingServices';
import { watchStarts } from './watchStarts';

interface Plan {
  changes: readonly PlannedChange[];
  data: PlannedData;
  facts: TargetFacts;
}

/** Warns of the services that match the backup, but do not run. Otherwise a second restore would look successful. */
export async function notWorkingNotices(
  docker: DockerConnections,
  plan: Plan,
  context: RunContext,
): Promise<PlanLine[]> {
  const crashes = await watchCrashed(docker, plan, context);
  return plan.changes.filter(isMatchingService).flatMap(({ id, name, target }) => {
    const trouble = plan.facts.troubles?.get(id);
    const crash = crashes.get(definitionId('service', target ?? name));
    const problem = trouble?.pending ?? trouble?.rejection ?? trouble?.outdated ?? crash;
    return problem === undefined ? [] : warning(NOT_WORKING_CODE, `${id} is not working`, problem);
  });
}

/**
 * A restore ends with `watchStarts`, but a plan with nothing to write is never run. So this watches the services of
 * `data.mustRun` for such a plan, and returns why they do not run, by their IDs on the target.
 */
async function watchCrashed(
  docker: DockerConnections,
  { changes, data }: Plan,
  context: RunContext,
): Promise<Map<string, string>> {
  if (changes.some(({ chosen, action }) => chosen && action !== 'leave')) return new Map();
  const askPrograms = await watchStarts(docker, { ...data, users: [] }, context);
  const answers = await askPrograms();
  throwIfCancelled(context.signal);
  const failing = answers.filter(({ works }) => works === 'no');
  return new Map(failing.map(({ id, text }) => [id, text]));
}
