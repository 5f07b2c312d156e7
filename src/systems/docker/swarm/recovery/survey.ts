import { defined } from '../../../../core/util/defined';
import { isCancellation, toErrorInfo } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import {
  infoSchema,
  nodesSchema,
  serviceStatesSchema,
  swarmStateSchema,
  type SwarmNode,
} from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';

/** A configured engine that is not connected yet. */
interface ListedEngine {
  /** The node's host name, if it is configured. */
  node: string | undefined;
  open: () => Promise<DockerEngine>;
}

/** The configured engines of a cluster, with the main engine first. */
export interface ListedEngines {
  listed(): ListedEngine[];
}

/** Whether a node is a voting manager. A manager entry that does not vote is a leftover. */
export function isVotingManager({ ManagerStatus }: Pick<SwarmNode, 'ManagerStatus'>): boolean {
  return ManagerStatus !== undefined;
}

/** The state that an engine reported, or why it did not respond. Contains no secret. */
export interface SurveyedEngine {
  where: string;
  /** The reported name, or else the configured name, or else the address. */
  name: string;
  /** Why the engine did not respond. */
  reason?: string;
  version?: string;
  rootDir?: string;
  nodeId?: string;
  /** The address that the engine advertises to other nodes. */
  address?: string;
  state: 'silent' | 'inactive' | 'pending' | 'active' | 'error' | 'locked';
  /** Whether the node is a manager, with or without a leader. */
  manager: boolean;
  /** The swarm error that the engine reports. */
  error?: string;
  remoteManagers: { id: string; address: string }[];
  /** The list of nodes, if the engine can provide it. */
  nodes?: SwarmNode[];
}

interface SurveyedService {
  name: string;
  /** Jobs run to completion, so the recovery does not wait for them. */
  job: boolean;
  running: number | undefined;
  desired: number | undefined;
}

/** The state of a cluster at one moment. The recovery steps depend on nothing else. */
export interface Survey {
  engines: SurveyedEngine[];
  /** An engine whose swarm has a quorum. */
  lead?: SurveyedEngine;
  autolock?: boolean;
  services: SurveyedService[];
}

/** A manager that has lost its leader takes 20 seconds to respond. */
const REQUEST_TIMEOUT_SECONDS = 25;

/** Queries all engines in parallel. One that does not respond is listed as such, instead of causing an error. */
export async function surveyEngines(
  swarm: ListedEngines,
  context: Pick<RunContext, 'signal' | 'progress' | 'log'>,
): Promise<{ survey: Survey; engines: Map<SurveyedEngine, DockerEngine> }> {
  const { signal, progress, log } = context;
  const entries = swarm.listed();
  const open = new Map<SurveyedEngine, DockerEngine>();
  let done = 0;
  const reportProgress = () =>
    progress({ phase: 'Looking at what is left', done, total: entries.length, unit: 'records' });
  reportProgress();
  const engines = await Promise.all(
    entries.map(async ({ node, open: connect }, index) => {
      let where = node ?? (index === 0 ? 'the first engine' : `engine ${index + 1}`);
      try {
        const engine = await connect();
        where = engine.where;
        const seen = await surveyEngine(engine, signal);
        if (node !== undefined && node !== seen.name) {
          return unreachableEngine(where, node, `it is the engine of ${seen.name}, not of ${node}`);
        }
        open.set(seen, engine);
        return seen;
      } catch (error) {
        if (signal.aborted || isCancellation(error)) throw error;
        const { message } = toErrorInfo(error);
        log.warn(`Recovery: ${where} did not answer: ${message}`);
        return unreachableEngine(where, node, message);
      } finally {
        done++;
        reportProgress();
      }
    }),
  );
  const distinct = engines.filter(
    (one, at) => !engines.slice(0, at).some((o) => isSameNode(o, one)),
  );
  const survey: Survey = { engines: distinct, services: [] };
  const lead = distinct.find(hasQuorum);
  const engine = lead && open.get(lead);
  if (lead !== undefined && engine !== undefined) {
    Object.assign(survey, { lead, ...(await readSwarmState(engine, signal)) });
  }
  return { survey, engines: open };
}

/** Reads the autolock setting and the services from an engine with a quorum. */
export async function readSwarmState(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<{ autolock: boolean; services: SurveyedService[] }> {
  const options = { signal, timeout: REQUEST_TIMEOUT_SECONDS };
  const [state, services] = await Promise.all([
    callEngine(
      engine,
      (docker) => docker.swarmInspect(),
      { ...options, purpose: 'describe its swarm' },
      swarmStateSchema,
    ),
    callEngine(
      engine,
      (docker) => docker.listServices({ status: true }),
      { ...options, purpose: 'list its services' },
      serviceStatesSchema,
    ),
  ]);
  return {
    autolock: state.Spec.EncryptionConfig?.AutoLockManagers === true,
    services: services.map(({ Spec, ServiceStatus }) => ({
      name: Spec.Name,
      job: 'ReplicatedJob' in (Spec.Mode ?? {}) || 'GlobalJob' in (Spec.Mode ?? {}),
      running: ServiceStatus?.RunningTasks,
      desired: ServiceStatus?.DesiredTasks,
    })),
  };
}

async function surveyEngine(engine: DockerEngine, signal: AbortSignal): Promise<SurveyedEngine> {
  const options = { signal, timeout: REQUEST_TIMEOUT_SECONDS };
  const [info, nodes] = await Promise.all([
    callEngine(
      engine,
      (docker) => docker.info(),
      { ...options, purpose: 'say how it is' },
      infoSchema,
    ),
    listNodes(engine, signal).catch(() => undefined),
  ]);
  signal.throwIfAborted();
  const swarm = info.Swarm ?? {};
  const states = ['pending', 'active', 'error', 'locked'] as const;
  return {
    where: engine.where,
    name: info.Name,
    ...defined({
      version: info.ServerVersion || undefined,
      rootDir: info.DockerRootDir || undefined,
    }),
    ...defined({ nodeId: swarm.NodeID || undefined, address: swarm.NodeAddr || undefined }),
    state: states.find((s) => s === swarm.LocalNodeState) ?? 'inactive',
    manager: swarm.ControlAvailable === true,
    remoteManagers: (swarm.RemoteManagers ?? []).map((m) => ({
      id: m.NodeID ?? '',
      address: m.Addr ?? '',
    })),
    ...defined({ nodes, error: swarm.Error || undefined }),
  };
}

function unreachableEngine(
  where: string,
  node: string | undefined,
  reason: string,
): SurveyedEngine {
  return {
    where,
    name: node ?? where,
    reason,
    state: 'silent',
    manager: false,
    remoteManagers: [],
  };
}

function isSameNode(one: SurveyedEngine, other: SurveyedEngine): boolean {
  return one.nodeId !== undefined && one.nodeId === other.nodeId;
}

/**
 * Whether a majority of the managers is reachable. A response alone proves nothing: a leader that has just lost the
 * others keeps responding for some seconds.
 */
export function hasQuorum({ nodes }: Pick<SurveyedEngine, 'nodes'>): boolean {
  if (nodes === undefined) return false;
  const managers = nodes.filter(isVotingManager);
  const reachable = managers.filter((n) => n.ManagerStatus?.Reachability === 'reachable');
  return reachable.length * 2 > managers.length;
}

/** A survey with its engines and nodes classified for the recovery. */
export interface Situation extends Survey {
  /** Managers that respond but have no leader. */
  leaderless: SurveyedEngine[];
  locked: SurveyedEngine[];
  /** Engines that are in an old swarm or in none, and have to join the surviving swarm. */
  outsiders: SurveyedEngine[];
  /** Entries of managers that can't come back, because the swarm was rebuilt without them. */
  dead: SwarmNode[];
  /** Managers that belong to the swarm but are unreachable. They may come back. */
  absent: SwarmNode[];
  managers: { reachable: number; all: number };
  /** Services that run fewer tasks than they should. */
  degradedServices: string[];
}

export function recoverySituationOf(survey: Survey): Situation {
  const { engines, lead, services } = survey;
  const nodes = lead?.nodes ?? [];
  const members = nodes.filter(isVotingManager);
  const reachable = members.filter((n) => n.ManagerStatus?.Reachability === 'reachable');
  const answering = engines.filter((e) => e.state !== 'silent');
  const locked = answering.filter((e) => e.state === 'locked' && mayBelongToSwarm(e, survey));
  const outsiders =
    lead === undefined
      ? []
      : answering.filter((e) => e !== lead && !locked.includes(e) && !belongsToSwarm(e, nodes));
  // Keep the old entry of an engine that can still join, so that its labels can be carried over.
  const canRejoin = (n: SwarmNode) =>
    outsiders.some((e) => (e.nodeId === undefined ? e.name === nodeName(n) : e.nodeId === n.ID));
  return {
    ...survey,
    locked,
    leaderless:
      lead === undefined ? answering.filter((e) => e.manager && e.state !== 'locked') : [],
    outsiders,
    dead: nodes.filter(
      (n) =>
        n.Spec.Role === 'manager' &&
        !isVotingManager(n) &&
        n.Status?.State !== 'ready' &&
        !canRejoin(n),
    ),
    absent: members.filter((n) => n.ManagerStatus?.Reachability !== 'reachable'),
    managers: { reachable: reachable.length, all: members.length },
    degradedServices: services
      .filter((s) => !s.job && (s.running ?? 0) < (s.desired ?? 0))
      .map((s) => s.name),
  };
}

/** Matches by address, because a locked engine does not report its node ID. */
function mayBelongToSwarm(engine: SurveyedEngine, { lead }: Survey): boolean {
  if (lead === undefined) return true;
  return (lead.nodes ?? []).some(
    (n) =>
      isVotingManager(n) &&
      engine.address !== undefined &&
      managerHostOf(n.ManagerStatus?.Addr ?? '') === engine.address,
  );
}

function belongsToSwarm(engine: SurveyedEngine, nodes: readonly SwarmNode[]): boolean {
  const node = nodes.find((n) => n.ID === engine.nodeId);
  if (node === undefined || engine.state === 'inactive') return false;
  if (isVotingManager(node)) return engine.manager;
  // An old manager that is still running does not belong to a swarm that was rebuilt without it.
  return node.Spec.Role !== 'manager';
}

/** Returns `10.0.0.1` for `10.0.0.1:2377`. */
export function managerHostOf(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

/** Returns the port of a manager address, by default 2377. */
export function managerPortOf(address: string | undefined): string {
  return /:(\d+)$/.exec(address ?? '')?.[1] ?? '2377';
}

/** Returns the display name of a node. */
export function nodeName(node: SwarmNode): string {
  return node.Description?.Hostname ?? node.ID;
}

/** The nodes of an engine's swarm. @param timeout seconds */
export function listNodes(
  engine: DockerEngine,
  signal: AbortSignal,
  timeout = REQUEST_TIMEOUT_SECONDS,
) {
  const request = { purpose: 'list the nodes of its swarm', signal, timeout };
  return callEngine(engine, (docker) => docker.listNodes(), request, nodesSchema);
}
