import {
  cloneJson,
  isObject,
  listAt,
  objectAt,
  textAt,
  type JsonObject,
} from '../../../shared/jsonValues';
import { STACK_LABEL, type Definition } from '../../archive/layout';
import {
  differingPaths,
  nameMapOf,
  portable,
  type NameMap,
  type PortableDefinition,
} from '../../objects/portable';
import type { Sections } from './container';
import {
  nonEmptyList,
  firstAddress,
  userLabels,
  UnconvertedFields,
  ComposeSection,
  compactMap,
  yamlText,
  type ComposeMap,
} from './document';
import { writeService } from './service';
import { shellWord } from '../../../../text/escape';

function writeSubnet(config: UnconvertedFields): ComposeMap {
  const range = config.text('Subnet');
  const gateway = config.text('Gateway');
  if (gateway !== undefined && (range === undefined || firstAddress(range) !== gateway)) {
    config.recordLoss('Gateway', 'not the first address, and Compose has no word for another');
  }
  return { subnet: range };
}

/** Converts a network that belongs to the stack. */
function writeNetwork(network: UnconvertedFields, stack: string): ComposeMap {
  network.text('Name');
  return (
    compactMap({
      driver: network.text('Driver'),
      driver_opts: network.map('Options'),
      internal: network.flag('Internal'),
      attachable: network.flag('Attachable'),
      labels: userLabels(network, stack),
      ipam: network.nested('IPAM', (ipam) =>
        compactMap({
          driver: ipam.text('Driver'),
          config: nonEmptyList(ipam.each('Config', writeSubnet)),
        }),
      ),
    }) ?? {}
  );
}

/**
 * Puts the original spelling back into a service's portable form. The swarm compares the exact text: deploying
 * `node.role==manager` instead of `node.role == manager`, or omitting an explicit default, recreates all tasks of the
 * service (moby/swarmkit manager/orchestrator/task.go, IsTaskDirty).
 */
function withOriginalSpelling(
  portable: PortableDefinition,
  { value }: Definition,
  names: NameMap,
): PortableDefinition {
  if (portable.kind !== 'service') return portable;
  const body = cloneJson(portable.body) as JsonObject;
  const task = objectAt(body, 'TaskTemplate');
  const written = objectAt(value, 'Spec', 'TaskTemplate');
  const constraints = listAt(written, 'Placement', 'Constraints');
  if (constraints.length > 0) objectAt(task, 'Placement').Constraints = cloneJson(constraints);
  const restart = objectAt(written, 'RestartPolicy');
  if (Object.keys(restart).length > 0) task.RestartPolicy = cloneJson(restart);
  const grace = objectAt(written, 'ContainerSpec').StopGracePeriod;
  if (typeof grace === 'number') objectAt(task, 'ContainerSpec').StopGracePeriod = grace;
  for (const network of listAt(task, 'Networks')) {
    const target = textAt(network, 'Target');
    const same = listAt(written, 'Networks').find((one) => {
      const id = textAt(one, 'Target') ?? '';
      return (names.network.get(id) ?? id) === target;
    });
    const aliases = listAt(same, 'Aliases');
    if (isObject(network) && aliases.length > 0) network.Aliases = cloneJson(aliases);
  }
  return { ...portable, body };
}

/**
 * The Compose file, or the settings it cannot express: `service web_api: TaskTemplate.ContainerSpec.DNSConfig.Options`.
 */
export type ComposeResult = { yaml: string } | { loss: string[] };

const PREDEFINED_NETWORKS = new Set(['bridge', 'host', 'none']);

const stackOf = ({ kind, value }: Definition) =>
  textAt(kind === 'service' ? value.Spec : value, 'Labels', STACK_LABEL);

/** Lists the stack's networks that no service uses. Deploying would not create them. */
function unusedNetworks(
  networks: readonly PortableDefinition[],
  used: ReadonlySet<string>,
): string[] {
  return networks
    .filter(({ name }) => !used.has(name))
    .map(({ name }) => `network ${name}: (no service uses it, so deploying would not make it)`);
}

/** Lists how a volume differs from the one that its mounts would create. Each difference is a loss. */
function volumeLosses(
  volume: PortableDefinition,
  written: readonly ComposeMap[],
  stack: string,
): string[] {
  return written.flatMap((entry) => {
    const labels = { ...(entry.labels as Record<string, string> | undefined) };
    const made: PortableDefinition = {
      ...volume,
      body: {
        Name: volume.name,
        Driver: (entry.driver as string | undefined) ?? 'local',
        Labels: { ...labels, [STACK_LABEL]: stack },
        ...(entry.driver_opts !== undefined && {
          Options: entry.driver_opts as Record<string, string>,
        }),
      },
    };
    return differingPaths(volume, made).map((path) => `volume ${volume.name}: ${path}`);
  });
}

function externalNames(kind: string, section: ComposeSection): string[] {
  const names = Object.entries(section.sorted())
    .filter(([, entry]) => entry.external === true)
    .map(([key, entry]) => (typeof entry.name === 'string' ? entry.name : key));
  return names.length === 0 ? [] : [`${kind}: ${names.join(', ')}`];
}

/**
 * Converts a stack to a Compose file from which `docker stack deploy` creates the same services and networks. If that
 * is impossible, returns what would be lost. Secrets and configs are external: their values are not included. This is
 * the reverse of docker/cli `cli/compose/convert`.
 *
 * @param definitions all definitions of the backup or cluster, to look up networks outside the stack
 */
export function composeOf(stack: string, definitions: readonly Definition[]): ComposeResult {
  const names = nameMapOf(definitions);
  const members = definitions
    .filter((definition) => stackOf(definition) === stack)
    .map((definition) => withOriginalSpelling(portable(definition, names), definition, names))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const ofKind = (kind: Definition['kind']): PortableDefinition[] =>
    members.filter((member) => member.kind === kind);
  const losses: string[] = [];
  const sections: Sections = {
    networks: new ComposeSection(stack),
    volumes: new ComposeSection(stack),
    secrets: new ComposeSection(stack),
    configs: new ComposeSection(stack),
  };
  const networks = ofKind('network');
  const known = new Set(
    definitions.filter(({ kind }) => kind === 'network').map(({ name }) => name),
  );
  const written = new Map<string, ComposeMap>();
  const used = new Set<string>();
  const networkDefinition = (name: string): ComposeMap | undefined => {
    used.add(name);
    const network = networks.find((one) => one.name === name);
    if (network === undefined) {
      return known.has(name) || PREDEFINED_NETWORKS.has(name) ? { external: true } : undefined;
    }
    const before = written.get(name);
    if (before !== undefined) return before;
    const remainder = new UnconvertedFields(network.body, losses, `network ${name}`);
    const entry = writeNetwork(remainder, stack);
    remainder.close();
    written.set(name, entry);
    return entry;
  };

  const services = ofKind('service').map((service) =>
    writeService(service, stack, sections, networkDefinition, losses),
  );
  if (services.length === 0) losses.push(`stack ${stack}: (it has no service)`);
  losses.push(...unusedNetworks(networks, used));
  for (const volume of ofKind('volume')) {
    const mounts = Object.entries(sections.volumes.entries)
      .filter(([key, { name }]) => (name ?? `${stack}_${key}`) === volume.name)
      .map(([, entry]) => entry);
    losses.push(
      ...volumeLosses(
        volume,
        mounts.filter((entry) => entry.external !== true),
        stack,
      ),
    );
  }
  if (losses.length > 0) return { loss: [...new Set(losses)].sort() };

  const limits = services.some(([, service]) => JSON.stringify(service).includes('"pids"'));
  const file: ComposeMap = {
    version: limits ? '3.9' : '3.8',
    services: Object.fromEntries(services),
    ...compactMap(
      Object.fromEntries(
        Object.entries(sections).map(([name, section]: [string, ComposeSection]) => [
          name,
          nonEmptyList(Object.keys(section.entries)) && section.sorted(),
        ]),
      ),
    ),
  };
  const jobs = services.some(([, { deploy }]) => /-job"/.test(JSON.stringify(deploy)));
  return { yaml: yamlText(file, headerComment(stack, sections, jobs)) };
}

function headerComment(stack: string, sections: Sections, jobs: boolean): string[] {
  const before = [
    ...externalNames('networks', sections.networks),
    ...externalNames('volumes', sections.volumes),
    ...externalNames('secrets', sections.secrets),
    ...externalNames('configs', sections.configs),
  ];
  return [
    `docker stack deploy --compose-file FILE ${shellWord(stack)}`,
    ...(jobs ? ['Jobs need the docker command line 23.0 or newer.'] : []),
    ...(before.length === 0 ? [] : ['It must find:', ...before.map((line) => `  ${line}`)]),
  ];
}
