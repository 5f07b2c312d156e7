import type { RunContext } from '../../core/ports';
import { listText } from '../../text/figures';
import { compareVersions } from '../../core/util/versions';
import { callEngine } from '../docker/engine/callEngine';
import type { NodeEngine, ReachedEngines } from '../docker/cluster/engines';
import { nodeNames } from '../docker/cluster/nodeNames';
import { isLeaderlessError } from '../docker/cluster/nodes';
import type { SwarmNode } from '../docker/engine/apiSchemas';
import type { DockerEngine } from '../docker/engine/engine';
import { listNodes } from '../docker/swarm/recovery/survey';
import type { UcpConnections } from './api/connections';
import { ucpErrors } from './errors';
import {
  containerListSchema,
  containerNameOf,
  type ListedContainer,
  CONTROLLER,
  VERSION_LABEL,
} from './installed';

/** How long a swarm may take to report that it has no leader. */
const NO_LEADER_TIMEOUT_SECONDS = 15;

/** The container `ucp-controller` on a manager. */
export interface Controller {
  /** From its label; undefined without the label. */
  version: string | undefined;
  /** "Up 3 hours (healthy)", "Exited (1) 2 days ago". */
  status: string;
  running: boolean;
  healthy: boolean;
}

/** A manager of the swarm that UCP runs on. */
export interface UcpManager {
  name: string;
  /** The swarm's record of the node. */
  node: SwarmNode | undefined;
  leader: boolean;
  /** Whether the swarm can reach it. */
  reachable: boolean;
  /** Undefined if its engine is not configured. */
  engine: NodeEngine | undefined;
  controller: Controller | undefined;
}

export interface UcpManagers {
  reached: ReachedEngines;
  /** The configured managers first, in their order, then the swarm's other managers. */
  managers: UcpManager[];
  /** All nodes of the swarm; undefined if they can't be listed. */
  nodes: SwarmNode[] | undefined;
  /** UCP's instance ID, which is the swarm's ID. */
  instance: string | undefined;
  /** The newest version among the controllers. */
  version: string | undefined;
}

/** Reads which engines are managers, and whether they have UCP. */
export async function readManagers(
  connections: UcpConnections,
  { signal, log }: RunContext,
): Promise<UcpManagers> {
  const reached = await connections.engines.reach(signal, log, { anyMain: true });
  const [nodes, controllers] = await Promise.all([
    readNodes(reached, signal),
    Promise.all(reached.all.map(({ engine }) => readController(engine, signal))),
  ]);
  const names = nodeNames(nodes ?? []);
  const configured = reached.all.map((engine, index): UcpManager => {
    const node = nodes?.find(({ ID }) => ID === engine.nodeId);
    return {
      name: (node === undefined ? undefined : names.get(node.ID)) ?? engine.node,
      ...nodeStateOf(node),
      engine,
      controller: controllers[index],
    };
  });
  const others = (nodes ?? [])
    .filter(({ ID }) => !reached.all.some(({ nodeId }) => nodeId === ID))
    .filter(({ ManagerStatus }) => ManagerStatus !== undefined)
    .map((node): UcpManager => ({
      name: names.get(node.ID) ?? node.ID,
      ...nodeStateOf(node),
      engine: undefined,
      controller: undefined,
    }));
  const isManager = ({ engine, controller }: UcpManager) =>
    engine?.manager === true || controller !== undefined || engine === reached.main;
  const versions = controllers.flatMap((one) => one?.version ?? []);
  return {
    reached,
    managers: [...configured.filter(isManager), ...others],
    nodes,
    instance: reached.all.find(({ clusterId }) => clusterId !== undefined)?.clusterId,
    version: versions.sort((a, b) => compareVersions(b, a))[0],
  };
}

/** Returns why a manager can't or should not make a backup, or undefined if it is healthy. */
export function findManagerProblem(manager: UcpManager): string | undefined {
  const { name, engine, controller, reachable } = manager;
  if (engine === undefined) return `the engine of ${name} is not in the configuration`;
  if (controller === undefined) return `${name} has no container ${CONTROLLER}`;
  if (!controller.running) return `${CONTROLLER} on ${name} is not running: ${controller.status}`;
  if (!controller.healthy) return `${CONTROLLER} on ${name} is not healthy: ${controller.status}`;
  return reachable ? undefined : `the swarm can't reach ${name}`;
}

/** A manager that has UCP and a configured engine. */
export interface BackupCandidate extends UcpManager {
  engine: NodeEngine;
  controller: Controller;
}

/** Returns the managers that could make a backup, best first. */
export function backupCandidates({ managers }: Pick<UcpManagers, 'managers'>): BackupCandidate[] {
  const rank = (one: UcpManager) =>
    (findManagerProblem(one) === undefined ? 0 : 2) + (one.leader ? 1 : 0);
  return managers.filter(isCandidate).sort((a, b) => rank(a) - rank(b));
}

/**
 * Chooses the manager for a backup: a healthy one, not the leader if possible, in the order of the configuration.
 *
 * @param on the manager that the user requested
 * @throws `ucp.unknownManager`, `ucp.noManager`, `ucp.notInstalled`
 */
export function chooseBackupManager(found: UcpManagers, on: string | undefined): BackupCandidate {
  const all = backupCandidates(found);
  if (on === undefined) {
    const [best] = all;
    if (best !== undefined) return best;
    throw ucpErrors.notInstalled({
      message: `UCP is not installed on ${listText(found.reached.all.map(({ node }) => node))}: there is no container ${CONTROLLER}.`,
    });
  }
  const requested = found.managers.find(({ name, engine }) => name === on || engine?.node === on);
  if (requested === undefined) {
    const names = found.managers.map(({ name }) => name);
    throw ucpErrors.unknownManager({
      message: `There is no manager "${on.slice(0, 100)}" in this cluster.`,
      next: `Choose one of: ${names.join(', ')}.`,
    });
  }
  if (isCandidate(requested)) return requested;
  throw ucpErrors.noManager({
    message: `The backup can't be made on ${on}: ${findManagerProblem(requested) ?? 'its state is unknown'}.`,
  });
}

function isCandidate(manager: UcpManager): manager is BackupCandidate {
  return manager.engine !== undefined && manager.controller !== undefined;
}

function nodeStateOf(
  node: SwarmNode | undefined,
): Pick<UcpManager, 'node' | 'leader' | 'reachable'> {
  const manager = node?.ManagerStatus;
  return {
    node,
    leader: manager?.Leader === true,
    reachable: manager === undefined || manager.Reachability === 'reachable',
  };
}

async function readNodes(
  { manager }: ReachedEngines,
  signal: AbortSignal,
): Promise<SwarmNode[] | undefined> {
  if (manager === undefined) return undefined;
  try {
    return await listNodes(manager.engine, signal, NO_LEADER_TIMEOUT_SECONDS);
  } catch (error) {
    if (isLeaderlessError(error)) return undefined;
    throw error;
  }
}

/**
 * Throws if the address is that of a client bundle. UCP then proxies all engines, and names containers
 * `node/ucp-controller`.
 *
 * @throws `ucp.notInstalled`
 */
function assertNotBundleAddress({ where }: DockerEngine, list: readonly ListedContainer[]): void {
  const names = list.flatMap(({ Names }) => Names ?? []);
  if (!names.some((name) => /^\/[^/]+\/ucp-controller$/.test(name))) return;
  throw ucpErrors.notInstalled({
    message: `${where} is the address of UCP in a client bundle, not that of a manager's engine, so the commands of UCP can't run there.`,
    next: 'Set `host` to the engine of a manager, and `apiAddress` to the address in the bundle.',
  });
}

async function readController(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<Controller | undefined> {
  const filters = { name: [CONTROLLER] };
  const request = { purpose: 'look for UCP', signal };
  const list = await callEngine(
    engine,
    (docker) => docker.listContainers({ all: true, filters }),
    request,
    containerListSchema,
  );
  const found = list.find((one) => containerNameOf(one) === CONTROLLER);
  if (found === undefined) {
    assertNotBundleAddress(engine, list);
    return undefined;
  }
  const status = found.Status ?? found.State ?? 'unknown';
  const running = found.State === 'running';
  return {
    version: found.Labels?.[VERSION_LABEL] || undefined,
    status,
    running,
    healthy: running && !/\((unhealthy|health: starting)\)/.test(status),
  };
}
