import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import type { RestoreRecord } from '../../../core/model/restoreRecord';
import { isAtLeast } from '../../../core/util/versions';
import { callEngine, type EngineCall } from '../engine/callEngine';
import { isNewerEngineVersion, type NodeEngine, type ReachedEngines } from '../cluster/engines';
import { nodeNames } from '../cluster/nodeNames';
import {
  listSchema,
  nodeSchema,
  nodesSchema,
  objectSchema,
  serviceSchema,
  volumesSchema,
} from '../engine/apiSchemas';
import type { DockerEngine } from '../engine/engine';
import { dockerErrors, unlessNotFound } from '../engine/errors';
import { compareCodeUnits, listAt, objectAt, textAt } from '../../shared/jsonValues';
import {
  DEFINITION_KINDS,
  definitionId,
  stackFromLabels,
  type Definition,
  type DefinitionKind,
} from '../archive/layout';
import { ON_NODES } from '../objects/portable';
import { VXLAN_IDS } from '../objects/references';
import { containerLabels, containerNameOf } from '../objects/containers/order';
import {
  listAllContainers,
  type ListedContainers,
  readContainers,
  readLocalNetworks,
} from './readContainers';
import { asReleased } from './heldState';
import { isHelperVolume } from '../helperContainers/helperContainers';
import { isRecordVolume, recordsIn } from './recordVolumes';
import { withRunningBuilds } from '../images/serviceBuilds';
import { withFinished } from './finishedServices';

/** Docker creates these networks on every node, and reserves their names (moby `runconfig`, `daemon/network`). */
const PREDEFINED_NETWORKS: ReadonlySet<string> = new Set([
  'bridge',
  'host',
  'none',
  'docker_gwbridge',
]);

/** swarmkit's label for the per-node networks that services can use (`manager/allocator/networkallocator`). */
const PREDEFINED_LABEL = 'com.docker.swarm.predefined';

/** Whether a network exists on every engine. Such a network is never created, changed or deleted. */
export function isPredefinedNetwork({ name, value }: Pick<Definition, 'name' | 'value'>): boolean {
  const labels = value['Labels'] as Record<string, unknown> | null | undefined;
  return PREDEFINED_NETWORKS.has(name) || labels?.[PREDEFINED_LABEL] === 'true';
}

type Value = Record<string, unknown>;

/**
 * Merges per-node networks by name: the first node's value, with each node's own under `OnNodes`. They usually differ,
 * for example in the range of addresses that a node may assign.
 */
function mergeNodeNetworks(found: readonly { node: string; value: Value }[]): Value[] {
  const byName = new Map<unknown, Value>();
  for (const { node, value } of found) {
    const known = byName.get(value.Name) ?? { ...value, [ON_NODES]: {} };
    byName.set(value.Name, known);
    (known[ON_NODES] as Value)[node] = value;
  }
  return [...byName.values()];
}

/** The default subnets of the ingress network: the current one, and that before 18.09. */
const DEFAULT_INGRESS_SUBNETS = ['10.0.0.0/24', '10.255.0.0/16'];

/** Whether it is the ingress network that a swarm creates itself. Only a custom one is backed up. */
function isDefaultIngress(network: Value, swarm: Value): boolean {
  if (network.Ingress !== true) return false;
  const options = Object.keys(objectAt(network, 'Options')).filter((key) => key !== VXLAN_IDS);
  const labels = Object.keys(objectAt(network, 'Labels'));
  if (network.Name !== 'ingress' || options.length > 0 || labels.length > 0) return false;
  const pools = listAt(swarm, 'DefaultAddrPool').flatMap((pool) =>
    typeof pool === 'string' ? [pool.split('/')[0]] : [],
  );
  return listAt(network, 'IPAM', 'Config').every((config) => {
    const subnet = textAt(config, 'Subnet') ?? '';
    return DEFAULT_INGRESS_SUBNETS.includes(subnet) || pools.includes(subnet.split('/')[0]);
  });
}

/** A cluster's definitions, in the order in which a restore creates them. */
export interface ClusterDefinitions {
  definitions: Definition[];
  /** Node names by ID. */
  nodes: Map<string, string>;
  /** The swarm's networks as a manager lists them, including the ingress network. */
  networks: readonly Value[];
  /** False if there is no swarm, or no manager was reached. */
  swarm: boolean;
  records: RestoreRecord[];
}

interface ListedCluster extends ClusterDefinitions {
  /** All containers of each engine, also those of tasks. */
  listings: { engine: NodeEngine; listed: ListedContainers }[];
}

/** As `readCurrentDefinitions`, but what a restore holds appears with its real replicas, state and restart policy. */
export async function readDefinitions(
  reached: ReachedEngines,
  signal: AbortSignal,
): Promise<ListedCluster> {
  const cluster = await readCurrentDefinitions(reached, signal);
  return { ...cluster, definitions: asReleased(cluster.definitions, cluster.records) };
}

/**
 * Reads all definitions: the swarm's from a manager, and volumes, standalone containers and their networks from each
 * engine. The JSON is kept complete except for join tokens. Engines never return secret values.
 */
export async function readCurrentDefinitions(
  reached: ReachedEngines,
  signal: AbortSignal,
): Promise<ListedCluster> {
  const { manager, all } = reached;
  const [shared, perEngine, ofNodes] = await Promise.all([
    manager === undefined ? undefined : readSwarmObjects(manager.engine, signal),
    Promise.all(all.map((engine) => readVolumes(engine, signal))),
    Promise.all(all.map((engine) => readNodeObjects(engine, signal))),
  ]);
  const nodes = shared?.nodes ?? new Map<string, string>();
  const volumes = perEngine.flatMap(({ engine, values }) => {
    const node = engineNodeName(engine, nodes);
    return values
      .filter((value) => !isRecordVolume(value))
      .map((value) => toDefinition('volume', parseName(value.Name), value, value.Labels, node));
  });
  const isConfigOnly = ({ ConfigOnly }: Value) => manager !== undefined && ConfigOnly === true;
  const settings = mergeNodeNetworks(
    ofNodes.flatMap(({ engine, networks }) =>
      networks
        .filter(isConfigOnly)
        .map((value) => ({ node: engineNodeName(engine, nodes), value })),
    ),
  );
  const local = ofNodes.flatMap(({ engine, networks, containers }) => {
    const node = engineNodeName(engine, nodes);
    return [
      ...networks
        .filter((value) => !isConfigOnly(value) && !isPredefined(value))
        .map((value) => toDefinition('network', parseName(value.Name), value, value.Labels, node)),
      ...containers.map((value) =>
        toDefinition('container', containerNameOf(value), value, containerLabels(value), node),
      ),
    ];
  });
  const onNodes = ofNodes.map(({ engine, listed }) => ({
    node: engineNodeName(engine, nodes),
    listed,
  }));
  const definitions = sortDefinitions([
    ...(shared?.definitions ?? []).map((definition) => withRunningBuilds(definition, onNodes)),
    ...settings.map((value) => toDefinition('network', parseName(value.Name), value, value.Labels)),
    ...local,
    ...dedupeClusterVolumes(volumes),
  ]);
  const networks = shared?.networks ?? [];
  const records = recordsIn(
    perEngine.flatMap(({ engine: { node }, values }) => values.map((volume) => ({ node, volume }))),
  );
  return { definitions, nodes, networks, records, listings: ofNodes, swarm: shared !== undefined };
}

/** Returns definitions in the order in which a restore creates them. */
export function sortDefinitions(definitions: readonly Definition[]): Definition[] {
  const order = ({ kind }: Definition) => DEFINITION_KINDS.indexOf(kind);
  return [...definitions].sort((a, b) => order(a) - order(b) || compareCodeUnits(a.id, b.id));
}

/** Returns the swarm's name for an engine's node. */
export function engineNodeName(engine: NodeEngine, nodes: ReadonlyMap<string, string>): string {
  return (engine.nodeId === undefined ? undefined : nodes.get(engine.nodeId)) ?? engine.node;
}

/** Every manager lists a cluster volume (CSI). This keeps only the entry of the first node by name. */
function dedupeClusterVolumes(volumes: readonly Definition[]): Definition[] {
  const seen = new Set<unknown>();
  const inOrder = [...volumes].sort((a, b) => compareCodeUnits(a.id, b.id));
  return inOrder.filter(({ value }) => {
    const id = (value.ClusterVolume as Value | null | undefined)?.ID;
    if (id === undefined) return true;
    return !seen.has(id) && seen.add(id);
  });
}

/** Docker 17.06, the first version with configs. */
const OLDEST_SWARM_API = '1.30';
/** The first API version that can list plugin services. */
const PLUGIN_API = '1.31';

async function readSwarmObjects(engine: DockerEngine, signal: AbortSignal) {
  const api = await engine.apiVersion(signal);
  if (!isAtLeast(api, OLDEST_SWARM_API)) {
    throw dockerErrors.apiTooOld({
      message: `The Docker engine at ${engine.where} speaks API ${api}; backups of a swarm need ${OLDEST_SWARM_API} or newer.`,
      next: 'Update the engine to Docker 17.06 or newer.',
    });
  }
  // dockerode's types lack this filter.
  const runtimes: object = !isAtLeast(api, PLUGIN_API)
    ? {}
    : { filters: { runtime: ['container', 'plugin'] } };
  const list = (call: EngineCall, purpose: string) =>
    callEngine(engine, call, { purpose, signal }, listSchema).then((values) => values ?? []);
  const [swarm, nodeList, networks, secrets, configs, services] = await Promise.all([
    callEngine(
      engine,
      (docker) => docker.swarmInspect(),
      { purpose: 'describe its swarm', signal },
      objectSchema,
    ),
    list((docker) => docker.listNodes(), 'list its nodes'),
    list((docker) => docker.listNetworks({ filters: { scope: ['swarm'] } }), 'list its networks'),
    list((docker) => docker.listSecrets(), 'list its secrets'),
    list((docker) => docker.listConfigs(), 'list its configs'),
    list((docker) => docker.listServices(runtimes), 'list its services'),
  ]);
  const unlisted = await unlistedNetworks(engine, services, networks, signal);
  const nodes = nodeNames(nodesSchema.parse(nodeList));
  const specOf = ({ Spec }: Value) => (Spec ?? {}) as Value;
  const named = (kind: DefinitionKind, values: Value[]) =>
    values.map((value) =>
      toDefinition(kind, parseName(specOf(value).Name), value, specOf(value).Labels),
    );
  const definitions: Definition[] = [
    toDefinition('swarm', 'swarm', withoutTokens(swarm), undefined),
    ...nodeList.map((value) => {
      const id = parseName(value.ID);
      return toDefinition('node', nodes.get(id) ?? id, value, undefined);
    }),
    ...[...uniqueNetworks(networks).filter((value) => !isPredefined(value)), ...unlisted]
      .filter((value) => !isDefaultIngress(value, swarm))
      .map((value) => toDefinition('network', parseName(value.Name), value, value.Labels)),
    ...named('secret', secrets.map(withoutSecretValue)),
    ...named('config', configs),
    ...(await withFinished(named('service', services), engine, signal)),
  ];
  return { definitions, nodes, networks };
}

/**
 * Reads the networks that services use but lists omit: each node's `host` and `bridge`. The engine returns them only by
 * ID (moby daemon/cluster/networks.go).
 */
async function unlistedNetworks(
  engine: DockerEngine,
  services: readonly Value[],
  listed: readonly Value[],
  signal: AbortSignal,
): Promise<Value[]> {
  const known = new Set(listed.map(({ Id }) => Id));
  const unlistedIds = services.flatMap((service) => {
    const { Spec } = serviceSchema.parse(service);
    const networks = [...(Spec.TaskTemplate?.Networks ?? []), ...(Spec.Networks ?? [])];
    return networks.flatMap(({ Target }) =>
      Target === undefined || Target === '' || known.has(Target) ? [] : [Target],
    );
  });
  const found = await Promise.all(
    [...new Set(unlistedIds)].map(async (id) => {
      const request = { purpose: 'describe a network', signal };
      // The network may have just been deleted, leaving the service with an unknown ID.
      return unlessNotFound(
        callEngine(engine, (docker) => docker.getNetwork(id).inspect(), request, objectSchema),
      );
    }),
  );
  return uniqueNetworks(found.filter((network) => network !== undefined));
}

function isPredefined(value: Value): boolean {
  return isPredefinedNetwork({ name: parseName(value.Name), value });
}

export async function readVolumes(engine: NodeEngine, signal: AbortSignal) {
  const request = { purpose: 'list its volumes', signal };
  const { Volumes } = await callEngine(
    engine.engine,
    (docker) => docker.listVolumes(),
    request,
    volumesSchema,
  );
  return { engine, values: (Volumes ?? []).filter((one) => !isHelperVolume(one)) };
}

async function readNodeObjects(engine: NodeEngine, signal: AbortSignal) {
  const listing = listAllContainers(engine, signal);
  const [networks, containers] = await Promise.all([
    readLocalNetworks(engine, signal),
    listing.then((all) => readContainers(engine, signal, all)),
  ]);
  return { engine, listed: await listing, networks, containers };
}

function toDefinition(
  kind: DefinitionKind,
  name: string,
  value: Value,
  labels: unknown,
  node?: string,
): Definition {
  const stack = stackFromLabels(labels);
  return { id: definitionId(kind, name, node), kind, name, ...defined({ node, stack }), value };
}

/**
 * Removes the join tokens, which let a machine join the swarm, and the signing key, which lets it impersonate any node.
 */
function withoutTokens({ JoinTokens: _, ...swarm }: Value): Value {
  const spec = swarm.Spec as { CAConfig?: Value } | null | undefined;
  if (spec?.CAConfig?.SigningCAKey === undefined) return swarm;
  const { SigningCAKey: __, ...authority } = spec.CAConfig;
  return { ...swarm, Spec: { ...spec, CAConfig: authority } };
}

/** Removes a secret's value as a precaution. No engine returns it. */
function withoutSecretValue(secret: Value): Value {
  const { Data: _, ...spec } = (secret.Spec ?? {}) as Value;
  return { ...secret, Spec: spec };
}

function uniqueNetworks(networks: Value[]): Value[] {
  return [...new Map(networks.map((network) => [network.Id, network])).values()];
}

function parseName(value: unknown): string {
  return z.string().min(1).parse(value);
}

/** Describes a manager with a newer Docker version than the queried one, if there is one. */
export function newerManagerText(
  queriedVersion: string | undefined,
  definitions: readonly Definition[],
): string | undefined {
  for (const { kind, value } of definitions) {
    if (kind !== 'node') continue;
    const { Spec, Description } = nodeSchema.parse(value);
    const version = Description?.Engine?.EngineVersion;
    if (Spec.Role !== 'manager' || !isNewerEngineVersion(version, queriedVersion)) continue;
    return `${Description?.Hostname ?? 'another manager'} runs Docker ${version ?? ''}, the one that is asked ${queriedVersion ?? ''}`;
  }
  return undefined;
}
