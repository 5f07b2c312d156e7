import { copyOf, isObject, listAt, objectAt, textAt, type JsonObject } from '../jsonValues';
import { STACK_LABEL, type Definition } from '../layout';
import { differences, nameMapOf, portable, type NameMap, type Portable } from '../portable';
import type { Sections } from './container';
import {
  any,
  firstAddress,
  ownLabels,
  Remainder,
  Section,
  some,
  yamlText,
  type WrittenMap,
} from './section';
import { writeService } from './service';
import { shellWord } from '../../../../text/escape';

function subnet(config: Remainder): WrittenMap {
  const range = config.text('Subnet');
  const gateway = config.text('Gateway');
  if (gateway !== undefined && (range === undefined || firstAddress(range) !== gateway)) {
    config.lose('Gateway', 'not the first address, and Compose has no word for another');
  }
  return { subnet: range };
}

/** Converts a network that belongs to the stack. */
function writeNetwork(network: Remainder, stack: string): WrittenMap {
  network.text('Name');
  return (
    some({
      driver: network.text('Driver'),
      driver_opts: network.map('Options'),
      internal: network.flag('Internal'),
      attachable: network.flag('Attachable'),
      labels: ownLabels(network, stack),
      ipam: network.within('IPAM', (ipam) =>
        some({ driver: ipam.text('Driver'), config: any(ipam.each('Config', subnet)) }),
      ),
    }) ?? {}
  );
}

/**
 * Puts the original spelling back into a service's portable form. The swarm compares the exact text: deploying
 * `node.role==manager` instead of `node.role == manager`, or omitting an explicit default, recreates all tasks of the
 * service (moby/swarmkit manager/orchestrator/task.go, IsTaskDirty).
 */
function asWritten(portable: Portable, { value }: Definition, names: NameMap): Portable {
  if (portable.kind !== 'service') return portable;
  const body = copyOf(portable.body) as JsonObject;
  const task = objectAt(body, 'TaskTemplate');
  const written = objectAt(value, 'Spec', 'TaskTemplate');
  const constraints = listAt(written, 'Placement', 'Constraints');
  if (constraints.length > 0) objectAt(task, 'Placement').Constraints = copyOf(constraints);
  const restart = objectAt(written, 'RestartPolicy');
  if (Object.keys(restart).length > 0) task.RestartPolicy = copyOf(restart);
  const grace = objectAt(written, 'ContainerSpec').StopGracePeriod;
  if (typeof grace === 'number') objectAt(task, 'ContainerSpec').StopGracePeriod = grace;
  for (const network of listAt(task, 'Networks')) {
    const target = textAt(network, 'Target');
    const same = listAt(written, 'Networks').find((one) => {
      const id = textAt(one, 'Target') ?? '';
      return (names.network.get(id) ?? id) === target;
    });
    const aliases = listAt(same, 'Aliases');
    if (isObject(network) && aliases.length > 0) network.Aliases = copyOf(aliases);
  }
  return { ...portable, body };
}

/**
 * The Compose file, or the settings it cannot express: `service web_api: TaskTemplate.ContainerSpec.DNSConfig.Options`.
 */
export type Compose = { yaml: string } | { loss: string[] };

const PREDEFINED = new Set(['bridge', 'host', 'none']);

const stackOf = ({ body }: Portable): unknown => objectAt(body, 'Labels')[STACK_LABEL];

/** Lists the stack's networks that no service uses. Deploying would not create them. */
function unusedNetworks(networks: readonly Portable[], used: ReadonlySet<string>): string[] {
  return networks
    .filter(({ name }) => !used.has(name))
    .map(({ name }) => `network ${name}: (no service uses it, so deploying would not make it)`);
}

/** Lists how a volume differs from the one that its mounts would create. Each difference is a loss. */
function volumeLosses(volume: Portable, written: readonly WrittenMap[], stack: string): string[] {
  return written.flatMap((words) => {
    const labels = { ...(words.labels as Record<string, string> | undefined) };
    const made: Portable = {
      ...volume,
      body: {
        Name: volume.name,
        Driver: (words.driver as string | undefined) ?? 'local',
        Labels: { ...labels, [STACK_LABEL]: stack },
        ...(words.driver_opts !== undefined && {
          Options: words.driver_opts as Record<string, string>,
        }),
      },
    };
    return differences(volume, made).map((path) => `volume ${volume.name}: ${path}`);
  });
}

function outside(kind: string, section: Section): string[] {
  const names = Object.entries(section.inOrder())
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
export function composeOf(stack: string, definitions: readonly Definition[]): Compose {
  const names = nameMapOf(definitions);
  const all = definitions
    .map((definition) => asWritten(portable(definition, names), definition, names))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const of = (kind: Definition['kind']): Portable[] =>
    all.filter((one) => one.kind === kind && stackOf(one) === stack);
  const losses: string[] = [];
  const sections: Sections = {
    networks: new Section(stack),
    volumes: new Section(stack),
    secrets: new Section(stack),
    configs: new Section(stack),
  };
  const networks = of('network');
  const known = new Set(
    definitions.filter(({ kind }) => kind === 'network').map(({ name }) => name),
  );
  const written = new Map<string, WrittenMap>();
  const used = new Set<string>();
  const networkWords = (name: string): WrittenMap | undefined => {
    used.add(name);
    const network = networks.find((one) => one.name === name);
    if (network === undefined) {
      return known.has(name) || PREDEFINED.has(name) ? { external: true } : undefined;
    }
    const before = written.get(name);
    if (before !== undefined) return before;
    const remainder = new Remainder(network.body, losses, `network ${name}`);
    const words = writeNetwork(remainder, stack);
    remainder.close();
    written.set(name, words);
    return words;
  };

  const services = of('service').map((service) =>
    writeService(service, stack, sections, networkWords, losses),
  );
  if (services.length === 0) losses.push(`stack ${stack}: (it has no service)`);
  losses.push(...unusedNetworks(networks, used));
  for (const volume of of('volume')) {
    const mounts = Object.entries(sections.volumes.entries)
      .filter(([key, { name }]) => (name ?? `${stack}_${key}`) === volume.name)
      .map(([, words]) => words);
    losses.push(
      ...volumeLosses(
        volume,
        mounts.filter((words) => words.external !== true),
        stack,
      ),
    );
  }
  if (losses.length > 0) return { loss: [...new Set(losses)].sort() };

  const limits = services.some(([, service]) => JSON.stringify(service).includes('"pids"'));
  const file: WrittenMap = {
    version: limits ? '3.9' : '3.8',
    services: Object.fromEntries(services),
    ...some(
      Object.fromEntries(
        Object.entries(sections).map(([name, section]: [string, Section]) => [
          name,
          any(Object.keys(section.entries)) && section.inOrder(),
        ]),
      ),
    ),
  };
  const jobs = services.some(([, { deploy }]) => /-job"/.test(JSON.stringify(deploy)));
  return { yaml: yamlText(file, comment(stack, sections, jobs)) };
}

function comment(stack: string, sections: Sections, jobs: boolean): string[] {
  const before = [
    ...outside('networks', sections.networks),
    ...outside('volumes', sections.volumes),
    ...outside('secrets', sections.secrets),
    ...outside('configs', sections.configs),
  ];
  return [
    `docker stack deploy --compose-file FILE ${shellWord(stack)}`,
    ...(jobs ? ['Jobs need the docker command line 23.0 or newer.'] : []),
    ...(before.length === 0 ? [] : ['It must find:', ...before.map((line) => `  ${line}`)]),
  ];
}
