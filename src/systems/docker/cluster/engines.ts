import { join } from 'node:path';
import { isCancellation, messageOf } from '../../../core/errors';
import type { ConnectedCluster, Log } from '../../../core/ports';
import { callEngine } from '../engine/callEngine';
import { openEngine } from '../engine/client';
import type { DockerEngine } from '../engine/engine';
import { engineSecretBinding, engineEntries, type EngineEntry } from '../engine/connectionFields';
import { resolveEngineTarget, type EngineTarget } from '../engine/target';
import { swarmErrors } from '../errors';
import { timeoutText } from '../../shared/http/httpErrors';
import { journalFolder } from '../../shared/journal';
import { objectAt, textAt } from '../../shared/jsonValues';
import { withTimeLimit } from '../../../core/util/timeLimit';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { Relay, type RelayedNode } from '../relay/relay';
import { nodeNames } from './nodeNames';
import { type EngineInfo, infoSchema, nodesSchema, type SwarmNode } from '../engine/apiSchemas';
import { withDesktopPaths } from '../desktop/desktopEngine';
import { PodmanAwareEngine } from '../podman/podmanEngine';
import { FolderNames } from '../desktop/folderNames';
import type { Environment } from '../../../core/util/environment';
import { compareMinorVersions, isAtLeast } from '../../../core/util/versions';

/** How many nodes are asked at once. */
export const PARALLEL_NODES = 8;
/** The share of `timeouts.connect` that a routine check gives to a further engine, so that it has time left to name it. */
const ROUTINE_SHARE = 0.5;

/** A reachable engine and the identity of its node. */
export interface NodeEngine {
  engine: DockerEngine;
  /** The host name, as the swarm uses it. */
  node: string;
  /** The ID in the swarm, or undefined if the engine is in no swarm. */
  nodeId: string | undefined;
  state: 'inactive' | 'pending' | 'active' | 'error' | 'locked';
  /** Whether the node is a manager that can list services. */
  manager: boolean;
  /** The ID of the swarm, if the engine reports it. */
  clusterId: string | undefined;
  info: EngineInfo;
}

/** An engine that could not be reached. */
interface UnreachedEngine {
  where: string;
  node: string | undefined;
  reason: string;
  /** The node works, but takes no task of the relay. */
  runsNoTasks?: boolean;
}

export interface ReachedEngines {
  main: NodeEngine;
  /** One engine for each node, with the main engine first. */
  all: NodeEngine[];
  /** A manager that can list services, if there is one. */
  manager: NodeEngine | undefined;
  unreached: UnreachedEngine[];
}

/** The configured engines of one cluster. They connect on first use, and are closed together. */
export class ClusterEngines {
  readonly folderNames = new FolderNames();
  /** Work that needs no other node turns this off. */
  startsRelay: boolean;
  readonly #entries: readonly [EngineEntry, ...EngineEntry[]];
  readonly #backgroundWork = new Set<Promise<void>>();
  readonly #opened = new Map<number, Promise<DockerEngine>>();
  readonly #targets = new WeakMap<DockerEngine, EngineTarget>();
  #routineAttempts: Map<number, Promise<EngineAttempt>> | undefined;
  #relay: Relay | undefined;
  #relayed: Promise<RelayedNode[]> | undefined;

  constructor(
    readonly cluster: ConnectedCluster,
    readonly env: Environment,
    /** The user's state folder. */
    readonly state: string,
  ) {
    this.#entries = engineEntries(cluster.connection);
    this.startsRelay = objectAt(cluster, 'connection')['relay'] === true;
  }

  /** As `Adapter.expectRoutineCheck`. Each further engine is tried once, and briefly. */
  expectRoutineCheck(): void {
    this.startsRelay = false;
    this.#routineAttempts = new Map();
  }

  /** The folder with this cluster's journals. */
  get journals(): string {
    const [main] = this.#entries;
    const { host, context, clientBundle } = main;
    const named = host ?? context ?? clientBundle;
    // Without a configured engine, the environment identifies the cluster.
    const { DOCKER_HOST, DOCKER_CONTEXT } = named === undefined ? this.env : {};
    const address = [engineSecretBinding(main), DOCKER_HOST, DOCKER_CONTEXT].join(' ');
    return journalFolder(this.state, this.cluster.name, address);
  }

  /** Returns the main engine, which handles all cluster-wide requests. */
  engine(): Promise<DockerEngine> {
    return this.#open(0);
  }

  /** Returns the main engine with the identity of its node. */
  async main(signal: AbortSignal): Promise<NodeEngine> {
    return identifyNode(await this.engine(), signal);
  }

  /**
   * Connects to all engines. Additional engines that are unreachable are listed in the result instead of causing an
   * error.
   *
   * @param options.anyMain if the main engine is unreachable, use the first reachable one instead
   * @throws if the main engine is unreachable; `swarm.wrongNode`, `swarm.otherCluster`
   */
  async reach(
    signal: AbortSignal,
    log?: Log,
    { anyMain = false }: { anyMain?: boolean } = {},
  ): Promise<ReachedEngines> {
    const [, ...additional] = this.#entries;
    let mainError: unknown;
    const [first, others] = await Promise.all([
      this.main(signal).catch((error: unknown) => {
        if (!anyMain || signal.aborted || isCancellation(error)) throw error;
        mainError = error;
        return undefined;
      }),
      Promise.all(additional.map(({ node }, index) => this.#tryListed(index, node, signal, log))),
    ]);
    const main = first ?? others.find(({ found }) => found !== undefined)?.found;
    if (main === undefined) throw mainError;
    const all = [main];
    const unreached: UnreachedEngine[] =
      first === undefined
        ? [{ where: 'the main engine', node: undefined, reason: messageOf(mainError) }]
        : [];
    const add = ({ found, ...engine }: EngineAttempt) => {
      if (found === undefined) unreached.push(engine);
      else if (!all.some((known) => isSameNode(known, found))) all.push(withUniqueName(found, all));
    };
    for (const attempt of others) {
      if (attempt.found !== undefined) assertExpectedNode(main, attempt.found, attempt.node);
      add(attempt);
    }
    for (const attempt of await this.#reachRelayed(all, signal, log)) add(attempt);
    return { main, all, manager: newestManager(all), unreached };
  }

  /** @param index in the field `engines` */
  #tryListed(index: number, node: string | undefined, signal: AbortSignal, log: Log | undefined) {
    const listed = { where: `engines[${index}]`, node };
    const attempts = this.#routineAttempts;
    if (attempts === undefined) return tryEngine(this.#open(index + 1), listed, signal, log);
    const tryBriefly = async () => {
      const opening = this.#open(index + 1);
      const engine = await opening.catch(() => undefined);
      const usualMs = engine && this.targetOf(engine)?.timeouts.connect;
      return tryEngine(opening, listed, signal, log, usualMs && usualMs * ROUTINE_SHARE);
    };
    const attempt = attempts.get(index) ?? tryBriefly();
    attempts.set(index, attempt);
    return attempt;
  }

  /** Tries the nodes that have no configured engine. Their relay starts once, and runs until `close`. */
  async #reachRelayed(
    reached: readonly NodeEngine[],
    signal: AbortSignal,
    log: Log | undefined,
  ): Promise<EngineAttempt[]> {
    const manager = reached.find(({ info }) => Number(info.Swarm?.['Nodes']) > 1);
    if (this.startsRelay && manager !== undefined && this.#relayed === undefined) {
      const request = { purpose: 'list its nodes', signal };
      const nodes = await callEngine(
        manager.engine,
        (docker) => docker.listNodes(),
        request,
        nodesSchema,
      );
      this.#startRelay(manager, nodes, reached, log);
    }
    if (this.#relayed === undefined) return [];
    const attempts = (await untilCancelled(this.#relayed, signal)).map(async (relayed) => {
      if ('reason' in relayed) return relayed;
      this.#targets.set(relayed.engine, relayed.target);
      return tryEngine(relayed.engine, relayed, signal, log);
    });
    return Promise.all(attempts);
  }

  #startRelay(
    { engine, nodeId }: NodeEngine,
    nodes: readonly SwarmNode[],
    reached: readonly NodeEngine[],
    log: Log | undefined,
  ): void {
    const target = this.targetOf(engine);
    const own = nodes.find(({ ID }) => ID === nodeId);
    // Another stage may have started it meanwhile.
    if (this.#relay !== undefined || target === undefined || own === undefined) return;
    const image = {
      configured: textAt(this.cluster.connection, 'relayImage'),
      folder: join(this.state, 'relay-images', this.cluster.name),
    };
    const relay = new Relay({ engine, target, node: own, nodes }, image, this.env, log);
    const names = nodeNames(nodes);
    const skipped = reached.flatMap((known) => known.nodeId ?? []);
    const others = nodes.filter(({ ID }) => !skipped.includes(ID));
    this.#relay = relay;
    this.#relayed = Promise.all(
      others.map((node) => relay.reach(node, names.get(node.ID) ?? node.ID, skipped)),
    );
  }

  /** Returns the connection settings of an engine, for another process. They contain a private key: never log them. */
  targetOf(engine: DockerEngine): EngineTarget | undefined {
    return this.#targets.get(engine);
  }

  /** Lists all configured engines without connecting, with the main engine first. */
  listed(): { node: string | undefined; open: () => Promise<DockerEngine> }[] {
    return this.#entries.map(({ node }, index) => ({ node, open: () => this.#open(index) }));
  }

  /** Keeps the connections open until background work has finished. */
  keepOpenUntil(work: Promise<unknown>): void {
    const settled = work.then(
      () => undefined,
      () => undefined,
    );
    this.#backgroundWork.add(settled);
    void settled.then(() => this.#backgroundWork.delete(settled));
  }

  /** Waits for background work, then closes the connections. */
  async close(): Promise<void> {
    await Promise.all(this.#backgroundWork);
    try {
      await this.cleanUp?.();
    } finally {
      await this.#relay?.close();
      this.#relay = undefined;
      this.#relayed = undefined;
      const opened = [...this.#opened.values()];
      this.#opened.clear();
      await Promise.all(
        opened.map(async (engine) => (await engine.catch(() => undefined))?.close()),
      );
    }
  }

  /** The last use of the connections. */
  protected cleanUp?(): Promise<void>;

  #open(index: number): Promise<DockerEngine> {
    const known = this.#opened.get(index);
    if (known !== undefined) return known;
    const opened = this.#connect(index);
    this.#opened.set(index, opened);
    // Do not cache the failure: an unreadable file may be readable next time.
    opened.catch(() => {
      if (this.#opened.get(index) === opened) this.#opened.delete(index);
    });
    return opened;
  }

  async #connect(index: number): Promise<DockerEngine> {
    const entry = this.#entries[index];
    if (entry === undefined) throw new Error('No such engine.');
    const target = await resolveEngineTarget(entry, this.env);
    const plain = new PodmanAwareEngine(openEngine(target, this.env));
    // Docker Desktop forms no swarm with other machines.
    const engine = this.#entries.length === 1 ? withDesktopPaths(plain, this.folderNames) : plain;
    this.#targets.set(engine, target);
    return engine;
  }
}

/** `reason` counts only if no engine was found. */
type EngineAttempt = UnreachedEngine & { found?: NodeEngine };

async function tryEngine(
  opening: DockerEngine | Promise<DockerEngine>,
  { where, node }: Pick<UnreachedEngine, 'where' | 'node'>,
  signal: AbortSignal,
  log: Log | undefined,
  limitMs?: number,
): Promise<EngineAttempt> {
  const limited = limitMs === undefined ? signal : withTimeLimit(signal, Math.ceil(limitMs));
  let address = where;
  try {
    const engine = await opening;
    address = engine.where;
    return { where: address, node, reason: '', found: await identifyNode(engine, limited) };
  } catch (error) {
    const isLate = limited.aborted && !signal.aborted;
    if (signal.aborted || (isCancellation(error) && !isLate)) throw error;
    const reason = isLate
      ? `${address} did not respond within ${timeoutText(limitMs ?? 0)}.`
      : messageOf(error);
    log?.info(`Could not connect to the engine ${address}: ${reason}`);
    return { where: address, node, reason };
  }
}

/** Two machines may have the same host name. */
function withUniqueName(found: NodeEngine, known: readonly NodeEngine[]): NodeEngine {
  if (!known.some(({ node }) => node === found.node)) return found;
  return { ...found, node: `${found.node}.${found.nodeId ?? found.info.ID ?? known.length}` };
}

async function identifyNode(engine: DockerEngine, signal: AbortSignal): Promise<NodeEngine> {
  const info = await callEngine(
    engine,
    (docker) => docker.info(),
    { purpose: 'ask for its state', signal },
    infoSchema,
  );
  const swarm = info.Swarm;
  const states = ['pending', 'active', 'error', 'locked'] as const;
  const state = states.find((known) => known === swarm?.LocalNodeState) ?? 'inactive';
  return {
    engine,
    node: info.Name,
    nodeId: swarm?.NodeID || undefined,
    state,
    manager: swarm?.ControlAvailable === true,
    clusterId: swarm?.Cluster?.ID || undefined,
    info,
  };
}

/** Compares node IDs where possible, because cloned machines share their engine ID. */
function isSameNode(one: NodeEngine, other: NodeEngine): boolean {
  if (one.nodeId !== undefined || other.nodeId !== undefined) return one.nodeId === other.nodeId;
  return one.info.ID === other.info.ID && one.info.Name === other.info.Name;
}

function assertExpectedNode(
  main: NodeEngine,
  found: NodeEngine,
  expected: string | undefined,
): void {
  const { where } = found.engine;
  if (expected !== undefined && expected !== found.node) {
    throw swarmErrors.wrongNode({
      message: `The engine at ${where} belongs to node ${found.node}, not to ${expected}.`,
    });
  }
  // A worker does not report its swarm ID. Only the list of nodes shows its membership.
  if (
    main.clusterId !== undefined &&
    found.clusterId !== undefined &&
    main.clusterId !== found.clusterId
  ) {
    throw swarmErrors.otherCluster({
      message: `The engine at ${where} (node ${found.node}) is in another swarm than ${main.engine.where}.`,
    });
  }
}

/**
 * Returns the manager with the newest version. An older one drops service fields that it does not support, when reading
 * and when writing (moby `daemon/cluster/convert/service.go` names each field).
 */
export function newestManager(engines: readonly NodeEngine[]): NodeEngine | undefined {
  return engines
    .filter(({ manager }) => manager)
    .reduce<NodeEngine | undefined>(
      (best, one) =>
        best === undefined || isNewerEngineVersion(one.info.ServerVersion, best.info.ServerVersion)
          ? one
          : best,
      undefined,
    );
}

/** Compares major and minor versions only, because patch releases do not change definitions. */
export function isNewerEngineVersion(one: string | undefined, other: string | undefined): boolean {
  return isAtLeast(other, '1') && compareMinorVersions(one, other) > 0;
}

/** Returns an engine's ID, or its host name if it has none. */
export function engineId({ info, node }: NodeEngine): string {
  return typeof info['ID'] === 'string' && info['ID'] !== '' ? info['ID'] : node;
}
