import * as z from 'zod';
import { maskText } from '../../../core/masking/mask';
import type { ContentsGroup, ContentsItem } from '../../../core/model/model';
import type { RunContext } from '../../../core/ports';
import type { Definition } from '../archive/layout';
import { containerFacts, containerState, containerUserLabels } from '../objects/containers/facts';
import { containerVolumes } from '../objects/containers/references';
import { callEngine } from '../engine/callEngine';
import type { ReachedEngines } from '../cluster/engines';
import { readCurrentDefinitions } from '../inventory/readDefinitions';
import { FINISHED_STOPPER, stopperOf } from '../cluster/stoppedServices';
import {
  readVolumeSizes,
  parseServices,
  unreachedNodes,
  findUnreachedVolumes,
  servicesMounting,
  type VolumeSize,
} from '../inventory/volumes';
import { nodeSchema, serviceSchema, volumeSchema, type SwarmService } from '../engine/apiSchemas';
import { bytesText, counted } from '../../../text/figures';
import type { DockerConnections } from '../cluster/connections';
import { relayableNodes } from '../relay/relay';
import { readFolderItems, type FolderItem } from './treeItems';
import { isDockerType, runsWithoutSwarm, wrongTypeWarnings } from '../swarm/withoutSwarm';
import { FINISHED } from '../objects/serviceMode';

/** The time limit for measuring volumes. After that, the tree shows no sizes. */
const VOLUME_SIZES_TIMEOUT_SECONDS = 5;

/** Reads a cluster's objects for the tree: nodes, stacks and services, and volumes. */
export async function readClusterTree(
  connections: DockerConnections,
  { signal, log }: RunContext,
): Promise<ContentsGroup[]> {
  const reached = await connections.reach(signal, log);
  const cluster = await readCurrentDefinitions(reached, signal);
  const [sizes, states, unreached, folders] = await Promise.all([
    readVolumeSizes(reached, cluster.nodes, VOLUME_SIZES_TIMEOUT_SECONDS, signal),
    serviceStates(reached, signal),
    findUnreachedVolumes(reached, cluster, signal),
    readFolderItems({ connections, reached, cluster }, { signal, log }),
  ]);
  const ofKind = (kind: Definition['kind']) =>
    cluster.definitions.filter((one) => one.kind === kind);
  const isStandalone = await runsWithoutSwarm(connections, reached.main, signal);
  const [wrongType] = wrongTypeWarnings(connections, reached.main);
  const swarmWarning = isStandalone
    ? {}
    : wrongType
      ? { warning: wrongType }
      : noSwarmWarning(reached);
  const containers = ofKind('container');
  const nodes: ContentsGroup = {
    id: 'nodes',
    title: 'Nodes',
    items: ofKind('node').map(nodeItem),
    ...swarmWarning,
  };
  const stacks: ContentsGroup = {
    id: 'stacks',
    title: isDockerType(connections) ? 'Projects and Containers' : 'Stacks and Services',
    items: stackItems(cluster.definitions, states, folders),
    ...swarmWarning,
  };
  const services = parseServices(cluster.definitions);
  // Without a running relay, a node's volumes are those that its tasks mount.
  const isRelayIdle = connections.connection.relay === true && !connections.startsRelay;
  const swarmNodes = ofKind('node').map(({ value }) => nodeSchema.parse(value));
  const relayed = isRelayIdle ? relayableNodes(swarmNodes, cluster.nodes) : [];
  const unreachableNodes = unreachedNodes(reached, cluster.nodes).filter(
    (name) => !relayed.includes(name),
  );
  const volumes: ContentsGroup = {
    id: 'volumes',
    title: 'Volumes',
    items: [
      ...ofKind('volume').map((volume) =>
        volumeItem(
          volume,
          volumeUsers(volume, services, containers),
          sizes.get(volume.id),
          isStandalone,
        ),
      ),
      ...unreached.map(({ node, name, services: users }): ContentsItem => ({
        id: `volume/${node}/${name}`,
        kind: 'volume',
        name,
        ...(relayed.includes(node)
          ? { description: `on ${node}`, state: 'good' }
          : { description: `on ${node}, not reached`, state: 'unknown', outOfReach: true }),
        facts: [
          ['Node', node],
          ['Used by', users.join(', ')],
        ],
      })),
    ],
    ...unreachableWarning(unreachableNodes, reached),
  };
  return [...(isDockerType(connections) ? [] : [nodes]), stacks, volumes];
}

async function serviceStates(
  { manager }: ReachedEngines,
  signal: AbortSignal,
): Promise<Map<string, SwarmService>> {
  if (manager === undefined) return new Map();
  const request = { purpose: 'list its services', signal };
  const list = await callEngine(
    manager.engine,
    (docker) => docker.listServices({ status: true }),
    request,
    z.array(serviceSchema).nullable(),
  );
  return new Map((list ?? []).map((service) => [service.ID, service]));
}

function noSwarmWarning({ main, manager }: ReachedEngines): { warning?: string } {
  if (manager !== undefined) return {};
  return {
    warning:
      main.state === 'inactive'
        ? `The engine on ${main.node} is in no swarm.`
        : main.state === 'active'
          ? `${main.node} is a worker. Only a manager lists them.`
          : `The swarm on ${main.node} is in state "${main.state}".`,
  };
}

function unreachableWarning(
  unreachableNodes: string[],
  { unreached }: ReachedEngines,
): { warning?: string } {
  const named =
    unreachableNodes.length > 0
      ? unreachableNodes
      : unreached.map(({ node, where }) => node ?? where);
  if (named.length === 0) return {};
  return {
    warning:
      `On ${named.join(', ')}, only volumes that services mount are listed. ` +
      'To reach these nodes, check "relay" or "engines" in the configuration.',
  };
}

function nodeItem({ id, name, value }: Definition): ContentsItem {
  const node = nodeSchema.parse(value);
  const manager = node.ManagerStatus;
  const up = node.Status?.State === 'ready';
  const reachable = manager === undefined || manager.Reachability === 'reachable';
  const role = manager?.Leader === true ? 'leader' : manager === undefined ? 'worker' : 'manager';
  const availability = node.Spec.Availability ?? 'active';
  const details = [role];
  if (!up) details.push(node.Status?.State ?? 'unknown');
  else if (!reachable) details.push('unreachable');
  if (availability !== 'active') details.push(availability);
  return {
    id,
    kind: 'node',
    name,
    description: details.join(', '),
    state: !up ? 'bad' : !reachable || availability !== 'active' ? 'warning' : 'good',
    facts: factRows({
      Id: node.ID,
      Role: node.Spec.Role,
      State: node.Status?.State,
      Availability: availability,
      Address: manager?.Addr ?? node.Status?.Addr,
      Engine: node.Description?.Engine?.EngineVersion,
      Labels: labelText(node.Spec.Labels),
    }),
  };
}

function stackItems(
  definitions: readonly Definition[],
  states: ReadonlyMap<string, SwarmService>,
  folders: readonly FolderItem[],
): ContentsItem[] {
  const kinds = ['service', 'container', 'folder', 'network', 'config', 'secret'];
  const item = (one: Definition) =>
    one.kind === 'service'
      ? serviceItem(one, states)
      : one.kind === 'container'
        ? containerItem(one)
        : plainItem(one);
  const listed = [
    ...definitions
      .filter(({ kind }) => kinds.includes(kind))
      .map((one) => ({ item: item(one), stack: one.stack })),
    ...folders,
  ];
  const stacks = new Map<string, ContentsItem[]>();
  for (const one of listed) {
    if (one.stack === undefined) continue;
    stacks.set(one.stack, [...(stacks.get(one.stack) ?? []), one.item]);
  }
  const order = (one: ContentsItem) => kinds.indexOf(one.kind);
  return [
    ...[...stacks].sort().map(([name, children]): ContentsItem => {
      children.sort((a, b) => order(a) - order(b));
      const services = children.filter(({ kind }) => kind === 'service');
      const containers = children.filter(({ kind }) => kind === 'container');
      const counts = [
        ...(services.length > 0 || containers.length === 0
          ? [counted(services.length, 'service')]
          : []),
        ...(containers.length > 0 ? [counted(containers.length, 'container')] : []),
      ];
      return {
        id: `stack/${name}`,
        kind: 'stack',
        name,
        description: counts.join(', '),
        state: worstState([...services, ...containers]),
        facts: [],
        children,
      };
    }),
    ...listed
      .filter(({ stack }) => stack === undefined)
      .map((one) => one.item)
      .sort((a, b) => order(a) - order(b)),
  ];
}

function serviceItem(
  { id, name, value }: Definition,
  states: ReadonlyMap<string, SwarmService>,
): ContentsItem {
  const { ID, Spec } = serviceSchema.parse(value);
  const status = states.get(ID)?.ServiceStatus;
  const running = status?.RunningTasks ?? 0;
  const desired = status?.DesiredTasks ?? 0;
  const hasFinished = value[FINISHED] === true;
  const isJob = Spec.Mode?.ReplicatedJob !== undefined || Spec.Mode?.GlobalJob !== undefined;
  const isScaledDown = (stopperOf(value) ?? FINISHED_STOPPER) !== FINISHED_STOPPER;
  const counts = isJob ? `job, ${running} running` : `${running} of ${desired} running`;
  const state = running >= desired ? 'good' : running > 0 ? 'warning' : 'bad';
  return {
    id,
    kind: 'service',
    name,
    ...(status !== undefined && {
      description: isScaledDown ? 'scaled to zero by a restore' : hasFinished ? 'finished' : counts,
    }),
    state:
      status === undefined
        ? 'unknown'
        : isScaledDown
          ? 'warning'
          : isJob || hasFinished
            ? 'good'
            : state,
    facts: factRows({
      Image: Spec.TaskTemplate?.ContainerSpec?.Image?.replace(/@sha256:.*/, ''),
      Mode: Object.keys(Spec.Mode ?? {})[0],
    }),
  };
}

function containerItem({ id, name, node, value }: Definition): ContentsItem {
  const { image, service, networks } = containerFacts(value);
  const { text, state } = containerState(value);
  return {
    id,
    kind: 'container',
    name,
    description: text,
    state,
    facts: factRows({
      Image: image,
      Machine: node,
      Service: service,
      Networks: networks.join(', '),
      Labels: labelText(containerUserLabels(value)),
    }),
  };
}

/** Services and containers that mount a volume. */
function volumeUsers(
  { name, node }: Definition,
  services: readonly SwarmService[],
  containers: readonly Definition[],
): string[] {
  return [
    ...servicesMounting(services, name).map(({ Spec }) => Spec.Name),
    ...containers
      .filter((one) => one.node === node && containerVolumes(one.value).includes(name))
      .map((one) => one.name),
  ];
}

/** A network, config or secret does not run. In green, it would look as if it were backed up. */
function plainItem({ id, kind, name, value }: Definition): ContentsItem {
  const driver = typeof value.Driver === 'string' ? value.Driver : undefined;
  return { id, kind, name, description: kind, state: 'idle', facts: factRows({ Driver: driver }) };
}

function volumeItem(
  { id, name, node, stack, value }: Definition,
  users: readonly string[],
  size: VolumeSize | undefined,
  isStandalone: boolean,
): ContentsItem {
  const volume = volumeSchema.parse(value);
  const where = `on ${node ?? 'an unknown node'}`;
  return {
    id,
    kind: 'volume',
    name,
    description: size === undefined ? where : `${bytesText(size.bytes)} ${where}`,
    state: 'good',
    facts: factRows({
      [isStandalone ? 'Machine' : 'Node']: node,
      'Size now': size === undefined ? undefined : bytesText(size.bytes),
      Driver: volume.Driver,
      [isStandalone ? 'Project' : 'Stack']: stack,
      'Used by': users.length > 0 ? users.join(', ') : undefined,
      Labels: labelText(volume.Labels),
    }),
  };
}

function worstState(items: readonly ContentsItem[]): ContentsItem['state'] {
  for (const state of ['bad', 'warning', 'unknown'] as const) {
    if (items.some((item) => item.state === state)) return state;
  }
  return 'good';
}

function factRows(values: Record<string, string | null | undefined>): [string, string][] {
  return Object.entries(values).filter((entry): entry is [string, string] => !!entry[1]);
}

function labelText(labels: Readonly<Record<string, string>> | null | undefined): string {
  return Object.entries(labels ?? {})
    .map(([key, value]) => (value === '' ? key : maskText(`${key}=${value}`)))
    .join(', ');
}
