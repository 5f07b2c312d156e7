import { randomBytes, randomInt } from 'node:crypto';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { Log } from '../../../core/ports';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { listAt, textAt } from '../../shared/jsonValues';
import { tasksSchema, type SwarmNode } from '../engine/apiSchemas';
import { openEngine } from '../engine/client';
import type { DockerEngine } from '../engine/engine';
import { EngineStatusError } from '../engine/errors';
import { serviceLoginHeaders } from '../engine/registry';
import { NODE_PORTS, RELAY_PORT } from '../engine/relayPool';
import type { EngineTarget } from '../engine/target';
import {
  LEASE_SECONDS,
  networkDefinition,
  serviceDefinition,
  type RelayIdentity,
} from './definitions';
import { Gateway } from './gateway';
import { ensureRelayImage, IMAGE_ADVICE, type ImageChoice } from './image';
import type { Environment } from '../../../core/util/environment';

const POLL_MS = 150;
const START_SECONDS = 60;
/** For a task that is "preparing", which pulls the image. */
const PULL_SECONDS = 600;
const ENDED_STATES = ['complete', 'shutdown', 'failed', 'rejected', 'orphaned'];

interface Manager {
  engine: DockerEngine;
  target: EngineTarget;
  node: SwarmNode;
  /** All nodes of its swarm. */
  nodes: readonly SwarmNode[];
}

/** A node's engine, or why the relay does not reach it. */
export type RelayedNode = { node: string; where: string } & (
  { engine: DockerEngine; target: EngineTarget } | { reason: string; runsNoTasks?: boolean }
);

/** A temporary service through which a manager reaches the engines of the other nodes.  */
export class Relay {
  readonly #gateway: Gateway;
  readonly #onNodes: RelayIdentity['onNodes'];
  readonly #closed = new AbortController();
  readonly #request = { purpose: 'start the relay', signal: this.#closed.signal };
  readonly #engines: DockerEngine[] = [];
  #started: Promise<void> | undefined;
  #nextTasks: Promise<unknown[]> | undefined;

  constructor(
    private readonly manager: Manager,
    private readonly image: ImageChoice,
    private readonly env: Environment,
    private readonly log: Log | undefined,
  ) {
    const name = `cluster-backup-relay-${randomBytes(6).toString('hex')}`;
    this.#gateway = new Gateway(manager.engine, name);
    const port = randomInt(NODE_PORTS.first, NODE_PORTS.last + 1);
    const addresses = manager.nodes.flatMap((node) => addressOf(node) ?? []);
    this.#onNodes = manager.node.Spec.Availability === 'active' ? undefined : { port, addresses };
  }

  /**
   * Connects to a node, and starts the relay for the first one. A failure is that node's result.
   *
   * @param skippedNodes the IDs of the nodes that are reached in another way
   */
  async reach(
    swarmNode: SwarmNode,
    node: string,
    skippedNodes: readonly string[],
  ): Promise<RelayedNode> {
    const where = `${node} (through the relay)`;
    const obstacle = findObstacle(swarmNode, node);
    if (obstacle !== undefined) return { node, where, ...obstacle };
    try {
      this.#started ??= this.#start(skippedNodes).catch((cause: unknown) => {
        const problem = cause instanceof EngineStatusError ? cause.engineMessage : messageOf(cause);
        throw new Error(`The relay did not start: ${problem.replace(/\.?$/, '.')}`, { cause });
      });
      await this.#started;
      const address = await this.#waitForTask(swarmNode, node);
      const port = this.#onNodes?.port ?? RELAY_PORT;
      const manager = this.manager.target;
      const host = {
        kind: 'relay',
        manager,
        gateway: this.#gateway.name,
        address,
        port,
        node,
      } as const;
      const target = { ...manager, where, host, headers: {}, tls: undefined, warnings: [] };
      const engine = openEngine(target, this.env);
      this.#engines.push(engine);
      const info = await engine.json('/info', this.#request);
      if (textAt(info, 'Swarm', 'NodeID') === swarmNode.ID) return { node, where, engine, target };
      const reason = `/var/run/docker.sock on ${node} leads to another engine. Add the node to "engines".`;
      return { node, where, reason };
    } catch (error) {
      return { node, where, reason: messageOf(error) };
    }
  }

  async close(): Promise<void> {
    this.#closed.abort();
    if (this.#started === undefined) return;
    await this.#started.catch(() => undefined);
    await Promise.all(this.#engines.map((engine) => engine.close()));
    await this.#gateway.stop().catch((error: unknown) => {
      this.log?.warn(
        `The relay was not removed, and ends by itself after ${LEASE_SECONDS} seconds: ${messageOf(error)}`,
      );
    });
  }

  async #start(skippedNodes: readonly string[]): Promise<void> {
    const { engine } = this.manager;
    const { signal } = this.#closed;
    const gateway = this.#gateway;
    const { log } = this;
    log?.info(`Starting the relay ${gateway.name}.`);
    const image = await ensureRelayImage(this.image, { manager: engine, signal, log });
    const onNodes = this.#onNodes;
    const identity = { name: gateway.name, image, managerId: this.manager.node.ID, onNodes };
    const secretId = await gateway.start(identity, signal);
    if (!onNodes) await gateway.post('/networks/create', { body: networkDefinition(identity) });
    throwIfCancelled(signal);
    const body = serviceDefinition(identity, secretId, skippedNodes);
    const headers = await serviceLoginHeaders(engine, body, signal);
    await gateway.post('/services/create', { body, headers });
    if (!onNodes) await gateway.joinNetwork();
  }

  /** @returns the address of the node's task, when that runs */
  async #waitForTask(swarmNode: SwarmNode, node: string): Promise<string> {
    let state = 'missing';
    let since = performance.now();
    for (;;) {
      const task = (await this.#pollTasks()).find(
        (listed) => textAt(listed, 'NodeID') === swarmNode.ID,
      );
      const current = textAt(task, 'Status', 'State') ?? 'missing';
      const [onNetwork] = listAt(listAt(task, 'NetworksAttachments')[0], 'Addresses');
      const address = this.#onNodes ? addressOf(swarmNode) : onNetwork;
      if (current === 'running' && typeof address === 'string') return address.replace(/\/.*/, '');
      if (current !== state) since = performance.now();
      state = current;
      const seconds = state === 'preparing' ? PULL_SECONDS : START_SECONDS;
      const hasEnded = ENDED_STATES.includes(state) || textAt(task, 'DesiredState') === 'shutdown';
      if (!hasEnded && performance.now() - since < seconds * 1000) continue;
      const problem = textAt(task, 'Status', 'Err') ?? `its task is ${state}`;
      const advice = /image/i.test(problem)
        ? IMAGE_ADVICE
        : 'Check Docker on that node, or add the node to "engines".';
      throw new Error(`The relay did not start on ${node}: ${problem}. ${advice}`);
    }
  }

  /** All nodes wait for the same request. */
  #pollTasks(): Promise<unknown[]> {
    const query = { filters: { service: [this.#gateway.name] } };
    const request = { ...this.#request, query, listsRelay: true };
    this.#nextTasks ??= sleepUnlessCancelled(POLL_MS, request.signal)
      .then(() => this.manager.engine.json('/tasks', request, tasksSchema))
      .finally(() => {
        this.#nextTasks = undefined;
      });
    return this.#nextTasks;
  }
}

/** Returns the address by which the swarm knows a node. For a manager, that in its status can be 0.0.0.0. */
function addressOf(node: SwarmNode): string | undefined {
  const ofManager = textAt(node, 'ManagerStatus', 'Addr')?.replace(/^\[|\]?:\d+$/g, '');
  return ofManager ?? textAt(node, 'Status', 'Addr');
}

/** Says why a node can't get a task of the relay. */
function findObstacle({ ID, Spec, Status, Description }: SwarmNode, node: string) {
  // Docker does not know the name that tells two nodes with one host name apart.
  const name = node === Description?.Hostname ? node : ID;
  if (Status?.State === 'down') {
    return {
      reason: `${node} is down. Start it. If it is lost, restore its data on another node, then run "docker node rm ${name}".`,
    };
  }
  if (textAt(Description, 'Platform', 'OS') === 'windows')
    return { reason: `The relay needs Linux. Add ${node} to "engines".`, runsNoTasks: true };
  if (Spec.Availability === 'active') return undefined;
  const state = Spec.Availability === 'drain' ? 'drained' : 'paused';
  return {
    reason: `${node} is ${state}, so the relay can't run on it. Run "docker node update --availability active ${name}", or add the node to "engines".`,
    runsNoTasks: true,
  };
}

/** Returns the names of the nodes that a relay should reach, without starting it. */
export function relayableNodes(
  nodes: readonly SwarmNode[],
  names: ReadonlyMap<string, string>,
): string[] {
  return nodes
    .filter((node) => !findObstacle(node, node.ID))
    .flatMap(({ ID }) => names.get(ID) ?? []);
}
