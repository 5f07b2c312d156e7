import { textAt, valueAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { stopperOf, FINISHED_STOPPER } from '../cluster/stoppedServices';
import type { DockerEngine } from '../engine/engine';
import { canFinish, FINISHED, isJob, restartConditionOf } from '../objects/serviceMode';
import { listTasks } from './runningTasks';

const ENDED_STATES = /^(complete|failed|rejected|shutdown|orphaned)$/;

/** Adds `FINISHED` to the services that can finish. Only their tasks show it, and a backup has no tasks. */
export async function withFinished(
  services: readonly Definition[],
  manager: DockerEngine,
  signal: AbortSignal,
): Promise<Definition[]> {
  const tasks = services.some(canFinish) ? await listTasks(manager, signal) : [];
  return services.map((service) => {
    if (!canFinish(service)) return service;
    const own = tasks.filter(({ ServiceID }) => ServiceID === service.value.ID);
    return { ...service, value: { ...service.value, [FINISHED]: hasFinished(service, own) } };
  });
}

function hasFinished(service: Definition, tasks: readonly unknown[]): boolean {
  const stateOf = (task: unknown) => textAt(task, 'Status', 'State') ?? '';
  const current = tasks.filter((task) => valueAt(task, 'DesiredState') !== 'remove');
  // A node that is down never reports the end of its tasks.
  const isDue = (task: unknown) =>
    !ENDED_STATES.test(stateOf(task)) && valueAt(task, 'DesiredState') !== 'shutdown';
  if (current.some(isDue)) return false;
  const stopper = stopperOf(service.value);
  if (stopper !== undefined) return stopper === FINISHED_STOPPER;
  if (isJob(service)) return true;
  const finalStates = restartConditionOf(service) === 'none' ? /^(complete|failed)$/ : /^complete$/;
  const createdAt = (task: unknown) => Date.parse(textAt(task, 'CreatedAt') ?? '');
  return finalStates.test(stateOf(current.toSorted((a, b) => createdAt(a) - createdAt(b)).at(-1)));
}
