import * as z from 'zod';
import type { RunContext } from '../../../../core/ports';
import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { coreErrors } from '../../../../core/errors';
import { mapConcurrently } from '../../../../core/util/concurrent';
import { poll } from '../../../../core/util/poll';
import { textAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import type { NodeEngine, ReachedEngines } from '../../cluster/engines';
import type { ServiceState } from '../../inventory/heldState';
import { containerSchema, nodesSchema, type tasksSchema } from '../../engine/apiSchemas';
import { isHelperContainer, removeEngineObject } from '../../helperContainers/helperContainers';
import { PARALLEL_REQUESTS } from '../../helperContainers/pathContainers';
import { isStatus, unlessNotFound } from '../../engine/errors';
import { listTasks } from '../../inventory/runningTasks';
import { repeatStop, restartService, stopService } from '../../cluster/stoppedServices';
import { swarmErrors } from '../../errors';

/** The owner in the label of a held service. It names no run, because a later restore may release the service. */
export const HOLDER = 'restore';
/** The states of containers that are not running and will not run again. */
const ENDED_STATES = new Set(['created', 'exited', 'dead']);
/** A node that has been given a task may still start it, until the node reports its end. */
const TASK_ON_A_NODE = /^(assigned|accepted|preparing|ready|starting|running)$/;
/** Swarm usually marks the tasks of a stopped service within milliseconds. */
const MARK_SECONDS = 3;

export function serviceUser({ id, name, value }: Definition, places: string[]): PlaceUser {
  const state: ServiceState = { service: textAt(value, 'ID') ?? '', name };
  return { id, name: `service ${name}`, places, state };
}

/** Scales services to zero, and waits until their tasks have ended. @throws `swarm.busy`, `swarm.notDrained` */
export async function holdServices(
  reached: ReachedEngines,
  services: readonly ServiceState[],
  seconds: number,
  { signal, log, progress, clock }: RunContext,
): Promise<void> {
  const label = { since: clock.now().toISOString(), by: HOLDER };
  await mapConcurrently(services, PARALLEL_REQUESTS, async ({ service, name }) => {
    progress({ phase: `Stopping service ${name}` });
    await stopService(managerOf(reached), service, label, signal);
  });
  for (const { service, name } of services) {
    await waitUntilEnded(reached, { service, name }, { seconds, signal });
    log.info(`Service ${name} is stopped.`);
  }
}

async function waitUntilEnded(
  reached: ReachedEngines,
  { service, name }: ServiceState,
  { seconds, signal }: Limit,
): Promise<void> {
  const manager = managerOf(reached);
  const isDone = () => haveEnded(reached, service, signal);
  if (await poll(isDone, { seconds: Math.min(MARK_SECONDS, seconds), signal })) return;
  // A task that a rolling update creates at the moment of the stop can be overlooked, and then runs on.
  const tasks = await unlessNotFound(listTasks(manager, signal, service));
  if (tasks?.some(isWanted)) await repeatStop(manager, service, signal);
  await waitUntil(isDone, `the tasks of service ${name}`, { seconds, signal });
}

const isWanted = ({ DesiredState }: z.infer<typeof tasksSchema>[number]): boolean =>
  DesiredState === 'running' || DesiredState === 'ready';

/** Tasks on nodes that we do not reach count too, because they may share a volume over the network. */
async function haveEnded(reached: ReachedEngines, service: string, signal: AbortSignal) {
  const manager = managerOf(reached);
  const tasks = (await unlessNotFound(listTasks(manager, signal, service))) ?? [];
  if (tasks.some(isWanted)) return false;
  const active = tasks.filter(({ Status }) => TASK_ON_A_NODE.test(Status?.State ?? ''));
  if (active.length > 0) {
    // A node that is down never reports the end of its tasks.
    const nodes = await callEngine(
      manager,
      (docker) => docker.listNodes(),
      { purpose: 'list its nodes', signal },
      nodesSchema,
    );
    const up = nodes.filter((node) => textAt(node, 'Status', 'State') === 'ready');
    if (active.some(({ NodeID }) => up.some(({ ID }) => ID === NodeID))) return false;
  }
  for (const { engine } of reached.all) {
    const request = { purpose: 'list its containers', signal };
    const running = await callEngine(
      engine,
      (docker) => docker.listContainers(),
      request,
      z.array(containerSchema),
    );
    if (running.some(({ Labels }) => Labels?.['com.docker.swarm.service.id'] === service))
      return false;
  }
  return true;
}

export async function releaseService(
  reached: ReachedEngines,
  { service, name }: ServiceState,
  { signal, log }: RunContext,
): Promise<void> {
  if (await restartService(managerOf(reached), { id: service }, HOLDER, signal))
    log.info(`Service ${name} was started again.`);
}

/** The engine deletes no volume that an ended container still has, so this deletes those of tasks. */
export async function waitUntilUnused(
  { engine }: NodeEngine,
  volume: string,
  limit: Limit,
): Promise<void> {
  const query = { all: true, filters: { volume: [volume] } };
  const request = { purpose: 'see who uses a volume', signal: limit.signal };
  const isFree = async () => {
    const users = (
      await callEngine(
        engine,
        (docker) => docker.listContainers(query),
        request,
        z.array(containerSchema),
      )
    ).filter(
      ({ Labels, Mounts }) =>
        !isHelperContainer(Labels) && Mounts?.some(({ Name }) => Name === volume),
    );
    for (const { Id, State, Labels } of users) {
      const isTask = Labels?.['com.docker.swarm.task.id'] !== undefined;
      if (!isTask || !ENDED_STATES.has(State ?? '')) continue;
      await removeEngineObject(engine, 'container', Id).catch((error: unknown) => {
        // The engine is already deleting the container.
        if (!isStatus(error, 409)) throw error;
      });
    }
    return users.length === 0;
  };
  await waitUntil(isFree, `the containers that use volume ${volume}`, limit);
}

interface Limit {
  seconds: number;
  signal: AbortSignal;
}

async function waitUntil(isDone: () => Promise<boolean>, subject: string, limit: Limit) {
  if (await poll(isDone, limit)) return;
  throw swarmErrors.notDrained({
    message: `After ${limit.seconds} seconds, ${subject} had not stopped.`,
  });
}

export function managerOf({ manager }: ReachedEngines): DockerEngine {
  if (manager !== undefined) return manager.engine;
  throw coreErrors.planChanged({ message: 'No manager of the swarm is connected.' });
}
