import type { RunContext } from '../../../../core/ports';
import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { coreErrors, messageOf } from '../../../../core/errors';
import { againAfterBreak } from '../../../shared/http/link';
import { objectAt, textAt } from '../../../shared/jsonValues';
import { type ContainerState, containerStateOf } from '../../inventory/heldState';
import type { Definition } from '../../archive/layout';
import { type NodeEngine, type ReachedEngines, engineId } from '../../cluster/engines';
import { StartConditions, type Member } from './conditions';
import { inOrder, needs, startsAfter } from './inOrder';
import { liveMembers } from './members';
import { readTarget } from '../../changes/target';
import {
  inspectContainer,
  isContainerPaused,
  pauseContainer,
  startContainer,
  stopContainer,
} from '../containers/replace';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { isOneOff, sortByDependencies } from '../../objects/containers/order';
import { setRestartPolicy } from '../containers/restartPolicy';

/** Describes a container so that it can be returned to its present state. */
export function containerUser(
  { id, name, value }: Definition,
  on: NodeEngine,
  places: string[],
): PlaceUser {
  const policy = objectAt(value, 'HostConfig', 'RestartPolicy');
  const state = {
    engine: engineId(on),
    container: textAt(value, 'Id') ?? '',
    name,
    running: isContainerRunning(value) && !isOneOff(value),
    ...(isContainerPaused(value) && { paused: true }),
    policy: textAt(policy, 'Name') ?? '',
    retries: Number(policy.MaximumRetryCount ?? 0),
  } satisfies ContainerState;
  return { id, name: `container ${name}`, places, state };
}

const isPolicy = (name = '') => name !== '' && name !== 'no';

/** Whether the engine may start a container by itself. */
export function hasRestartPolicy(container: unknown): boolean {
  return isPolicy(textAt(container, 'HostConfig', 'RestartPolicy', 'Name'));
}

function statesOf(users: readonly PlaceUser[]): Map<string, ContainerState> {
  const states = new Map<string, ContainerState>();
  for (const user of users) {
    const state = containerStateOf(user);
    if (state !== undefined) states.set(user.id, state);
  }
  return states;
}

async function readMembers(reached: ReachedEngines, context: RunContext) {
  const live = await readTarget(reached, context);
  return liveMembers(live, live.target.names.container);
}

/** Stops each container after those that need it, also if they need it through one that keeps running. */
export async function holdContainers(
  reached: ReachedEngines,
  users: readonly PlaceUser[],
  context: RunContext,
): Promise<void> {
  const states = statesOf(users);
  const existing = states.size > 1 ? await readMembers(reached, context) : [];
  const hold = async (id: string) => {
    const state = states.get(id);
    states.delete(id);
    if (state !== undefined) await holdContainer(reached, state, context);
  };
  await inOrder(
    sortByDependencies(existing).reverse(),
    (member, earlier) => needs(earlier, member),
    ({ id }) => hold(id),
  );
  for (const id of states.keys()) await hold(id);
}

async function holdContainer(
  reached: ReachedEngines,
  state: ContainerState,
  { signal, progress }: RunContext,
): Promise<void> {
  const on = engineOf(reached, state);
  signal.throwIfAborted();
  progress({ phase: `Stopping ${state.name}` });
  if (hasRestartPolicy(await inspectContainer(on.engine, state.container)))
    await setRestartPolicy(on, { ...state, policy: 'no', retries: 0 });
  await stopContainer(on.engine, state.container, state.name);
}

/** Starts each container after those that it needs. @returns as `DataSite.release` */
export async function releaseContainers(
  reached: ReachedEngines,
  users: readonly PlaceUser[],
  context: RunContext,
): Promise<Map<string, string>> {
  const states = statesOf(users);
  const existing = states.size > 1 ? await readMembers(reached, context) : [];
  const members = sortByDependencies(existing.filter(({ id }) => states.get(id)?.running));
  const conditions = new StartConditions(members, context);
  const problems = new Map<string, string>();
  const release = async (id: string, member?: Member) => {
    const state = states.get(id);
    if (state === undefined) return;
    try {
      const obstacle = member && (await conditions.obstacleOf(member));
      if (obstacle !== undefined) throw new Error(`${obstacle}.`);
      await againAfterBreak(() => releaseContainer(engineOf(reached, state), state));
    } catch (error) {
      if (member !== undefined) conditions.markUnstarted(member);
      problems.set(id, `Container ${state.name} can't be started now: ${messageOf(error)}`);
    }
  };
  for (const id of states.keys())
    if (!members.some((member) => member.id === id)) await release(id);
  await inOrder(members, startsAfter, (member) => release(member.id, member));
  return problems;
}

async function releaseContainer(on: NodeEngine, state: ContainerState): Promise<void> {
  const now = await inspectContainer(on.engine, state.container);
  if (now === undefined) return;
  // Whoever has set a policy meanwhile keeps it.
  if (isPolicy(state.policy) && !hasRestartPolicy(now)) await setRestartPolicy(on, state);
  if (state.running && !isContainerRunning(now))
    await startContainer(on.engine, state.container, state.name);
  if (state.paused) await pauseContainer(on.engine, state.container, state.name);
}

function engineOf({ all }: ReachedEngines, { engine, name }: ContainerState): NodeEngine {
  const on = all.find((one) => engineId(one) === engine);
  if (on !== undefined) return on;
  throw coreErrors.planChanged({ message: `The engine of ${name} is not connected.` });
}
