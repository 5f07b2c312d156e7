import type { RunContext } from '../../../core/ports';
import { listedContainerName } from '../engine/apiSchemas';
import { listAt, objectAt, textAt } from '../../shared/jsonValues';
import { definitionId, type Definition } from '../archive/layout';
import type { ListedContainers } from '../inventory/readContainers';
import { nameMapOf } from '../objects/portable';
import type { NodeEngine, ReachedEngines } from '../cluster/engines';
import { lastingIdOf } from '../cluster/nodeNames';
import { engineNodeName, readDefinitions } from '../inventory/readDefinitions';
import { isHelperContainer } from '../helperContainers/helperContainers';
import { isUnnamedVolume } from '../inventory/unnamedVolumes';
import type { DockerConnections } from '../cluster/connections';
import { buildPauseRules } from '../data/pause/pauseRules';
import type { LiveVolume, RestoreTarget, TargetNode } from './model';
import { specLabels } from '../objects/labels';
import { subnetsOf } from '../objects/networks';
import { findOwnContainerIds } from '../cluster/ownContainer';

/** The target's current state, and the engine of each reachable node. */
export interface LiveTarget {
  target: RestoreTarget;
  reached: ReachedEngines;
  engines: ReadonlyMap<string, NodeEngine>;
}

/** Reads the current state of the cluster that is restored to. */
export async function readTarget(
  reached: ReachedEngines,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<LiveTarget> {
  const { definitions, nodes, networks, swarm, records, listings } = await readDefinitions(
    reached,
    signal,
  );
  const engines = new Map(reached.all.map((engine) => [engineNodeName(engine, nodes), engine]));
  const users = listings.map(({ engine, listed }) =>
    containerUsages(engineNodeName(engine, nodes), listed),
  );
  const { main } = reached;
  const networkUsers = new Map<string, string[]>();
  const volumeUsers = new Map<string, string[]>();
  const unnamedVolumes = new Map<string, LiveVolume[]>();
  for (const { service, unnamed } of users.flat()) {
    if (service === undefined || unnamed === undefined) continue;
    unnamedVolumes.set(service, [...(unnamedVolumes.get(service) ?? []), unnamed]);
  }
  for (const { network, volume, user } of [...serviceUsages(definitions), ...users.flat()]) {
    if (network !== undefined) addUser(networkUsers, network, user);
    if (volume !== undefined) addUser(volumeUsers, volume, user);
  }
  const taskNodes = new Map<string, string[]>();
  for (const { engine, listed } of listings) {
    const services = listed.flatMap(
      ({ Labels }) => Labels?.['com.docker.swarm.service.name'] ?? [],
    );
    for (const service of services) addUser(taskNodes, service, engineNodeName(engine, nodes));
  }
  const ownIds = await findOwnContainerIds();
  const ownContainer = listings
    .flatMap(({ listed }) => listed)
    .find(({ Id }) => ownIds.some((id) => Id.startsWith(id)));
  const targetNodes = swarm ? swarmNodes(definitions, engines) : standaloneNodes(reached);
  // The objects of a node that is down say so themselves.
  const unreached = reached.unreached.filter(
    ({ node }) => !targetNodes.some(({ name, isDown }) => name === node && isDown),
  );
  const target: RestoreTarget = {
    swarm,
    swarmId: textAt(definitions.find(({ kind }) => kind === 'swarm')?.value, 'ID'),
    state: main.state,
    engine: {
      name: main.node,
      version: main.info.ServerVersion ?? '',
      architecture: main.info.Architecture,
    },
    definitions,
    names: nameMapOf(definitions),
    nodes: targetNodes,
    subnets: networks.flatMap((network) =>
      subnetsOf(network).map((subnet) => ({ network: textAt(network, 'Name') ?? '', subnet })),
    ),
    ...ingressOf(networks),
    networkUsers,
    volumeUsers,
    taskNodes,
    unnamedVolumes,
    ownService: ownContainer?.Labels?.['com.docker.swarm.service.name'],
    records,
    unreached: unreached.map(({ where, node, reason }) => `${node ?? where}: ${reason}`),
  };
  return { target, reached, engines };
}

/** As `TargetFacts.ownPorts`. */
export async function ownPortsOf(docker: DockerConnections, { all }: ReachedEngines) {
  const targets = all.flatMap(({ engine }) => docker.targetOf(engine) ?? []);
  return (await buildPauseRules(targets, docker.backupFolder, [], [])).ports;
}

function swarmNodes(
  definitions: readonly Definition[],
  engines: ReadonlyMap<string, NodeEngine>,
): TargetNode[] {
  return definitions
    .filter(({ kind }) => kind === 'node')
    .map(({ name, value }) => ({
      name,
      id: textAt(value, 'ID'),
      role: textAt(value, 'Spec', 'Role') ?? 'worker',
      labels: specLabels(value.Spec),
      reached: engines.has(name),
      isDown: textAt(value, 'Status', 'State') === 'down',
      isUnavailable: textAt(value, 'Spec', 'Availability') !== 'active',
    }));
}

/** Without a swarm, each engine counts as a node. */
function standaloneNodes({ all }: ReachedEngines): TargetNode[] {
  return all.map((on) => ({
    name: on.node,
    id: undefined,
    engineId: lastingIdOf(on),
    role: 'manager',
    labels: {},
    reached: true,
  }));
}

function ingressOf(networks: readonly Record<string, unknown>[]): Pick<RestoreTarget, 'ingress'> {
  const found = networks.find(({ Ingress }) => Ingress === true);
  const id = textAt(found, 'Id');
  const name = textAt(found, 'Name');
  return id === undefined || name === undefined ? {} : { ingress: { id, name } };
}

interface Usage {
  user: string;
  network?: string;
  volume?: string;
  /** For a running task: its service, and an unnamed volume that is deleted with the task. */
  service?: string | undefined;
  unnamed?: LiveVolume;
}

/** Lists the networks that services use, running or not. Such a network can't be deleted. */
function serviceUsages(definitions: readonly Definition[]): Usage[] {
  const networks = new Map(
    definitions.flatMap(({ kind, name, value }) =>
      kind === 'network' ? [[textAt(value, 'Id') ?? name, name] as const] : [],
    ),
  );
  return definitions.flatMap(({ kind, name, value }) => {
    if (kind !== 'service') return [];
    const spec = objectAt(value, 'Spec');
    const attached = [...listAt(spec, 'TaskTemplate', 'Networks'), ...listAt(spec, 'Networks')];
    return attached.map((network) => {
      const id = textAt(network, 'Target') ?? '';
      return { user: `service ${name}`, network: networks.get(id) ?? id };
    });
  });
}

/**
 * Lists the networks and volumes that containers use. Stopped containers are included, because the engine counts them
 * too.
 */
function containerUsages(node: string, containers: ListedContainers): Usage[] {
  return containers.flatMap(({ Id, Names, State, Labels, Mounts, NetworkSettings }) => {
    if (isHelperContainer(Labels)) return [];
    const service = Labels?.['com.docker.swarm.service.name'];
    const name = listedContainerName({ Id, Names });
    const user = service === undefined ? `container ${name}` : `service ${service}`;
    const volumes = (Mounts ?? []).flatMap(({ Type, Name, Destination }) => {
      if (Type !== 'volume' || typeof Name !== 'string' || Name === '') return [];
      const isLost = State !== 'exited' && isUnnamedVolume(Name);
      const unnamed = { node, name: Name, path: Destination ?? '' };
      const use: Usage = { user, volume: definitionId('volume', Name, node) };
      return [isLost ? { ...use, service, unnamed } : use];
    });
    const networks = Object.keys(NetworkSettings?.Networks ?? {}).map((network) => ({
      user,
      network,
    }));
    return [...volumes, ...networks];
  });
}

function addUser(map: Map<string, string[]>, key: string, user: string): void {
  const users = map.get(key) ?? [];
  if (!users.includes(user)) users.push(user);
  map.set(key, users);
}
