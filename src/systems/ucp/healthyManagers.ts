import * as z from 'zod';
import { defined } from '../../core/defined';
import type { RunContext } from '../../core/ports';
import type { NodeEngine, ReachedEngines } from '../shared/docker/cluster/engines';
import { swarmSchema, type SwarmNode } from '../shared/docker/cluster/wire';
import { isStatus } from '../shared/docker/engine/errors';
import { hasQuorum, listNodes } from '../shared/docker/recovery/survey';
import type { UcpConnections } from './connections';
import { isInstalled, lookInstalled } from './installed';
import { ping, type Pinged } from './ping';
import { productImages, repositoryFor } from './productImages';
import type { Membership, SwarmManager } from './restoreFacts';
import { authorities } from './trust';

/** Seconds; a manager that has lost its leader takes 20 to say so. */
const PATIENCE = 25;

/** The engines that answer, told apart by what they are to a restore. */
export interface ReachedManagers {
  /** The one that is worked on. */
  target: NodeEngine;
  reached: ReachedEngines;
  /** Those in the target's swarm, the target first; the target alone where it is in none. */
  members: NodeEngine[];
}

/**
 * The engines of the entry that answer, and the one that a restore works on: a manager with a quorum before one without
 * (of several the one that has the product, else an image of it), and any manager before an engine in no swarm, which would become a second one. After a disaster the entry's main
 * engine may be one that is gone.
 *
 * @throws `docker.*` where no engine answers; `swarm.wrongNode`, `swarm.otherCluster`
 */
export async function reachManagers(
  { engines, connection }: UcpConnections,
  context: Pick<RunContext, 'signal' | 'log'>,
): Promise<ReachedManagers> {
  const { signal, log } = context;
  const reached = await engines.reach(signal, log, { anyMain: true });
  const managers = await Promise.all(
    reached.all
      .filter(({ manager }) => manager)
      .map(async (one) => ({ one, nodes: await nodesOf(one, signal) })),
  );
  signal.throwIfAborted();
  const able = managers.filter(({ nodes }) => nodes !== undefined && hasQuorum({ nodes }));
  const leading = await fittest(able, connection.image, context);
  const target = leading?.one ?? reached.manager ?? reached.main;
  const ids = new Set((leading?.nodes ?? []).map(({ ID }) => ID));
  const others = reached.all.filter(
    (one) => one !== target && one.nodeId !== undefined && ids.has(one.nodeId),
  );
  return { target, reached, members: [target, ...others] };
}

/** Where the product is, its image is too. */
async function fittest<T extends { one: NodeEngine }>(
  able: readonly T[],
  image: string | undefined,
  context: Pick<RunContext, 'signal'>,
): Promise<T | undefined> {
  if (able.length < 2) return able[0];
  const ranks = await Promise.all(
    able.map(async ({ one: { engine } }) => {
      if (isInstalled(await lookInstalled(engine, context))) return 2;
      const repositoryOf = (version: string) => repositoryFor(version, image);
      return (await productImages(engine, repositoryOf, context)).length > 0 ? 1 : 0;
    }),
  );
  return able[ranks.indexOf(Math.max(...ranks) as 0 | 1 | 2)];
}

/** The nodes that an engine knows; undefined where it finds no leader. */
function nodesOf({ engine }: NodeEngine, signal: AbortSignal): Promise<SwarmNode[] | undefined> {
  return listNodes(engine, signal).catch(() => undefined);
}

/** Where in a swarm an engine stands, and who its managers are. */
export async function readMembership(
  { engine, state, manager, info }: NodeEngine,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<Membership> {
  if (state === 'inactive') return { state: 'none' };
  if (state === 'locked') return { state: 'locked' };
  if (!manager) {
    return state === 'active'
      ? { state: 'worker' }
      : { state: 'pending', error: info.Swarm?.Error };
  }
  const ask = { signal, timeout: PATIENCE };
  try {
    const [swarm, nodes] = await Promise.all([
      engine.json('/swarm', { ...ask, purpose: 'describe its swarm' }, swarmSchema),
      listNodes(engine, signal),
    ]);
    return {
      state: 'manager',
      id: swarm.ID,
      autolock: swarm.Spec.EncryptionConfig?.AutoLockManagers === true,
      managers: nodes.filter((node) => node.Spec.Role === 'manager').map(swarmManager),
    };
  } catch (error) {
    // Docker answers 503 or 500, by its version, where no leader is found.
    if (isStatus(error, 500, 503)) return { state: 'noQuorum' };
    throw error;
  }
}

/** A manager of a list of nodes. */
function swarmManager(node: SwarmNode): SwarmManager {
  const { ManagerStatus, Status, Description, ID } = node;
  // A leader may know itself as 0.0.0.0 in one of the two.
  const addresses = [Status?.Addr, ManagerStatus?.Addr?.replace(/:\d+$/, '')];
  const address = addresses.find((one) => one !== undefined && one !== '' && one !== '0.0.0.0');
  return {
    name: Description?.Hostname ?? ID,
    address: (address ?? '').replace(/^\[(.*)\]$/, '$1'),
    isUp: Status?.State === 'ready' && ManagerStatus?.Reachability === 'reachable',
  };
}

/** Services of the product of which each manager that it has taken in runs a task: up to 3.1, and from 3.2 on. */
const AGENT_SERVICES = ['ucp-agent', 'ucp-manager-agent'];
const PORT = 443;

const tasksSchema = z.array(z.looseObject({ NodeID: z.string().nullish() })).nullable();

/** A manager, and how its controller answers. */
export interface PingedManager extends SwarmManager {
  answer: Pinged;
}

export interface ManagersHealth {
  /** Those that have the product and are there: they have to be healthy. */
  expected: PingedManager[];
  /** Managers that are down, or have nothing of the product on them, with the reason. */
  left: { name: string; why: string }[];
}

/**
 * Asks every manager of the swarm that has the product on it whether it is healthy. Others join by themselves or are
 * joined anew (docker/docs ee/admin/restore/restore-ucp.md), and a machine that is down can't be healthy: they are told.
 *
 * @param facts `SnapshotReport.facts` of what was restored, for its certificate authorities
 */
export async function managersHealth(
  { connection }: UcpConnections,
  { target, members }: ReachedManagers,
  context: Pick<RunContext, 'signal'>,
  facts?: Readonly<Record<string, unknown>>,
): Promise<ManagersHealth> {
  const { signal } = context;
  const { apiCaFile, apiAddress } = connection;
  const ca = await authorities({ apiCaFile, members, ...defined({ facts }) }, context);
  const port = Number((apiAddress && new URL(apiAddress).port) || PORT);
  const nodes = await listNodes(target.engine, signal);
  const withProduct = await nodesWithProduct(target, members, context);
  const health: ManagersHealth = { expected: [], left: [] };
  await Promise.all(
    nodes
      .filter((node) => node.Spec.Role === 'manager')
      .map(async (node) => {
        const manager = swarmManager(node);
        const why = whyLeft(node, manager, withProduct);
        if (why !== undefined) {
          health.left.push({ name: manager.name, why });
          return;
        }
        const answer = await ping({ address: manager.address, port }, ca, signal);
        health.expected.push({ ...manager, answer });
      }),
  );
  return health;
}

function whyLeft(
  { ID }: SwarmNode,
  { isUp, address }: SwarmManager,
  withProduct: ReadonlySet<string>,
): string | undefined {
  if (!isUp) return 'down in the swarm';
  if (!withProduct.has(ID)) return 'does not have UCP installed';
  return address === '' ? 'the swarm does not report its address' : undefined;
}

/** Ids of nodes that the product runs on, or is about to: by its agent's tasks, or by what an engine has. */
async function nodesWithProduct(
  target: NodeEngine,
  members: readonly NodeEngine[],
  context: Pick<RunContext, 'signal'>,
): Promise<Set<string>> {
  const { signal } = context;
  const [tasks, found] = await Promise.all([
    Promise.all(
      AGENT_SERVICES.map((service) => {
        const filters = JSON.stringify({ service: [service], 'desired-state': ['running'] });
        const ask = { query: { filters }, purpose: 'list its tasks', signal };
        // A service that is not there is answered with 404 by some versions.
        return target.engine.json('/tasks', ask, tasksSchema).catch(() => []);
      }),
    ),
    Promise.all(
      members.map(async ({ engine, nodeId }) =>
        isInstalled(await lookInstalled(engine, context)) ? nodeId : undefined,
      ),
    ),
  ]);
  signal.throwIfAborted();
  const ids = [...tasks.flatMap((one) => one ?? []).map(({ NodeID }) => NodeID), ...found];
  return new Set(ids.filter((id): id is string => typeof id === 'string' && id !== ''));
}
