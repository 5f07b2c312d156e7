import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import type { RunContext } from '../../../core/ports';
import { callEngine } from '../../docker/engine/callEngine';
import type { NodeEngine, ReachedEngines } from '../../docker/cluster/engines';
import { swarmSchema, type SwarmNode } from '../../docker/engine/apiSchemas';
import { isStatus } from '../../docker/engine/errors';
import { hasQuorum, listNodes } from '../../docker/swarm/recovery/survey';
import type { UcpConnections } from '../api/connections';
import { isInstalled, readInstallation } from '../installed';
import { pingController, type PingResult } from './ping';
import { listUcpImages, repositoryFor } from '../images';
import { collectAuthorities } from './authorities';

/** A manager without a leader takes 20 seconds to report that. */
const TIMEOUT_SECONDS = 25;

/** The reachable engines, by their role in a restore. */
export interface ReachedManagers {
  /** The engine that the restore runs on. */
  target: NodeEngine;
  reached: ReachedEngines;
  /** The engines in the target's swarm, the target first. Only the target if it is in no swarm. */
  members: NodeEngine[];
}

/**
 * Connects to the configured engines and chooses the target of a restore. After a disaster, the main engine may be
 * gone.
 *
 * A manager with a quorum is preferred, first one with UCP, then one with its image. Any manager is preferred to an
 * engine outside a swarm, which would create a second swarm.
 *
 * @throws `docker.*` if no engine responds; `swarm.wrongNode`, `swarm.otherCluster`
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
      .map(async (one) => ({ one, nodes: await tryListNodes(one, signal) })),
  );
  signal.throwIfAborted();
  const withQuorum = managers.filter(({ nodes }) => nodes !== undefined && hasQuorum({ nodes }));
  const leading = await chooseBestManager(withQuorum, connection.image, context);
  const target = leading?.one ?? reached.manager ?? reached.main;
  const ids = new Set((leading?.nodes ?? []).map(({ ID }) => ID));
  const others = reached.all.filter(
    (one) => one !== target && one.nodeId !== undefined && ids.has(one.nodeId),
  );
  return { target, reached, members: [target, ...others] };
}

/** Prefers a manager with UCP installed, which also has its image, then a manager with only the image. */
async function chooseBestManager<T extends { one: NodeEngine }>(
  withQuorum: readonly T[],
  image: string | undefined,
  context: Pick<RunContext, 'signal'>,
): Promise<T | undefined> {
  if (withQuorum.length < 2) return withQuorum[0];
  const ranks = await Promise.all(
    withQuorum.map(async ({ one: { engine } }) => {
      if (isInstalled(await readInstallation(engine, context))) return 2;
      const repositoryOf = (version: string) => repositoryFor(version, image);
      return (await listUcpImages(engine, repositoryOf, context)).length > 0 ? 1 : 0;
    }),
  );
  return withQuorum[ranks.indexOf(Math.max(...ranks) as 0 | 1 | 2)];
}

/** Lists the nodes, or returns undefined if the engine finds no leader. */
function tryListNodes(
  { engine }: NodeEngine,
  signal: AbortSignal,
): Promise<SwarmNode[] | undefined> {
  return listNodes(engine, signal).catch(() => undefined);
}

/** Reads an engine's role in its swarm, and the swarm's managers. */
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
  const request = { signal, timeout: TIMEOUT_SECONDS };
  try {
    const [swarm, nodes] = await Promise.all([
      callEngine(
        engine,
        (docker) => docker.swarmInspect(),
        { ...request, purpose: 'describe its swarm' },
        swarmSchema,
      ),
      listNodes(engine, signal),
    ]);
    return {
      state: 'manager',
      id: swarm.ID,
      autolock: swarm.Spec.EncryptionConfig?.AutoLockManagers === true,
      managers: nodes.filter((node) => node.Spec.Role === 'manager').map(toSwarmManager),
    };
  } catch (error) {
    // Without a leader, Docker responds with 503 or 500, depending on its version.
    if (isStatus(error, 500, 503)) return { state: 'noQuorum' };
    throw error;
  }
}

function toSwarmManager(node: SwarmNode): SwarmManager {
  const { ManagerStatus, Status, Description, ID } = node;
  // A leader may report 0.0.0.0 in one of these two fields.
  const addresses = [Status?.Addr, ManagerStatus?.Addr?.replace(/:\d+$/, '')];
  const address = addresses.find((one) => one !== undefined && one !== '' && one !== '0.0.0.0');
  return {
    name: Description?.Hostname ?? ID,
    address: (address ?? '').replace(/^\[(.*)\]$/, '$1'),
    isUp: Status?.State === 'ready' && ManagerStatus?.Reachability === 'reachable',
  };
}

/** UCP's agent service runs a task on each manager that UCP has joined. Its name changed in 3.2. */
const AGENT_SERVICES = ['ucp-agent', 'ucp-manager-agent'];
const DEFAULT_PORT = 443;

const tasksSchema = z.array(z.looseObject({ NodeID: z.string().nullish() })).nullable();

/** A manager with the response of its controller. */
export interface PingedManager extends SwarmManager {
  answer: PingResult;
}

export interface ManagersHealth {
  /** Managers that are up and have UCP. They must be healthy. */
  expected: PingedManager[];
  /** Managers that are down or have no UCP, with the reason. */
  skipped: { name: string; why: string }[];
}

/**
 * Checks the health of every manager that has UCP. Other managers are only reported: they join by themselves or are
 * joined again (docker/docs ee/admin/restore/restore-ucp.md), and a machine that is down can't be healthy.
 *
 * @param facts `SnapshotReport.facts` of the restored backup, for its certificate authorities
 */
export async function checkManagersHealth(
  { connection }: UcpConnections,
  { target, members }: ReachedManagers,
  context: Pick<RunContext, 'signal'>,
  facts?: Readonly<Record<string, unknown>>,
): Promise<ManagersHealth> {
  const { signal } = context;
  const { apiCaFile, apiAddress } = connection;
  const ca = await collectAuthorities({ apiCaFile, members, ...defined({ facts }) }, context);
  const port = Number((apiAddress && new URL(apiAddress).port) || DEFAULT_PORT);
  const nodes = await listNodes(target.engine, signal);
  const ucpNodeIds = await findUcpNodes(target, members, context);
  const health: ManagersHealth = { expected: [], skipped: [] };
  await Promise.all(
    nodes
      .filter((node) => node.Spec.Role === 'manager')
      .map(async (node) => {
        const manager = toSwarmManager(node);
        const why = findSkipReason(node, manager, ucpNodeIds);
        if (why !== undefined) {
          health.skipped.push({ name: manager.name, why });
          return;
        }
        const answer = await pingController({ address: manager.address, port }, ca, signal);
        health.expected.push({ ...manager, answer });
      }),
  );
  return health;
}

function findSkipReason(
  { ID }: SwarmNode,
  { isUp, address }: SwarmManager,
  ucpNodeIds: ReadonlySet<string>,
): string | undefined {
  if (!isUp) return 'down in the swarm';
  if (!ucpNodeIds.has(ID)) return 'does not have UCP installed';
  return address === '' ? 'the swarm does not report its address' : undefined;
}

/**
 * Returns the IDs of the nodes on which UCP runs or is about to, from its agent's tasks and the engines' containers.
 */
async function findUcpNodes(
  target: NodeEngine,
  members: readonly NodeEngine[],
  context: Pick<RunContext, 'signal'>,
): Promise<Set<string>> {
  const { signal } = context;
  const [tasks, found] = await Promise.all([
    Promise.all(
      AGENT_SERVICES.map((service) => {
        const filters = { service: [service], 'desired-state': ['running'] };
        const request = { purpose: 'list its tasks', signal };
        // Some versions respond with 404 if the service does not exist.
        return callEngine(
          target.engine,
          (docker) => docker.listTasks({ filters }),
          request,
          tasksSchema,
        ).catch(() => []);
      }),
    ),
    Promise.all(
      members.map(async ({ engine, nodeId }) =>
        isInstalled(await readInstallation(engine, context)) ? nodeId : undefined,
      ),
    ),
  ]);
  signal.throwIfAborted();
  const ids = [...tasks.flatMap((one) => one ?? []).map(({ NodeID }) => NodeID), ...found];
  return new Set(ids.filter((id): id is string => typeof id === 'string' && id !== ''));
}

/** A manager as its swarm reports it. */
export interface SwarmManager {
  name: string;
  address: string;
  /** Ready and reachable. */
  isUp: boolean;
}

/** The role of the target engine in its swarm. */
export type Membership =
  | { state: 'none' }
  /** Waits for its unlock key. */
  | { state: 'locked' }
  | { state: 'worker' }
  /** A manager that finds no leader. */
  | { state: 'noQuorum' }
  | { state: 'pending'; error?: string | undefined }
  | { state: 'manager'; id: string; autolock: boolean; managers: readonly SwarmManager[] };
