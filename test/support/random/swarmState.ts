import { join } from 'node:path';
import type { RunningEngine } from '../../programs/docker/engine';
import { engineRequest } from '../swarm/engineApi';
import type { SeededRandom } from './seededRandom';
import { describeFolder, fillFolder } from './files';

type Value = Record<string, unknown>;

/** Both engines need these images, or they would contact a registry. */
export const IMAGES = ['shell:1', 'team/a_b.c:1.2-x'] as const;

const folderOf = (engine: RunningEngine, volume: string): string =>
  join(engine.dataRoot, 'volumes', volume, '_data');

/** Fills a new swarm of one node with a bit of everything. No task of its services ever runs. */
export async function fillSwarm(engine: RunningEngine, draw: SeededRandom): Promise<void> {
  const create = async (kind: string, body: Value): Promise<string> => {
    const made = (await engineRequest(engine.socket, 'POST', `/${kind}/create`, body)) as Value;
    return String(made['ID'] ?? made['Id'] ?? made['Name']);
  };
  const stack = draw.chance(0.5) ? { 'com.docker.stack.namespace': 'shop' } : {};
  const labels = (): Record<string, string> => ({
    ...draw.labels(),
    ...(draw.chance(0.5) ? stack : {}),
  });
  const volumes: string[] = [];
  for (const Name of draw.times(
    1,
    3,
    (index) => `${draw.pick(['data', 'A_b.c-d', '0'])}-${index}`,
  )) {
    await create('volumes', { Name, Labels: labels() });
    await fillFolder(folderOf(engine, Name), draw);
    volumes.push(Name);
  }
  const configs: Value[] = [];
  for (const Name of draw.times(
    0,
    4,
    (index) => `${draw.pick(['site.conf', 'Key', 'x_'])}-${index}`,
  )) {
    const data = draw.chance(0.5)
      ? draw.bytes(draw.between(1, 3000))
      : Buffer.from(`${draw.text()}.`);
    const body = { Name, Labels: labels(), Data: data.toString('base64') };
    configs.push({ ConfigName: Name, ConfigID: await create('configs', body) });
  }
  const networks: string[] = [];
  for (const index of draw.times(0, 3, (number) => number)) {
    const Subnet = `10.${60 + index}.${draw.below(256)}.0/24`;
    networks.push(
      await create('networks', {
        Name: `net-${index}`,
        Driver: 'overlay',
        Labels: labels(),
        Attachable: draw.chance(0.5),
        Internal: draw.chance(0.3),
        ...(draw.chance(0.5) ? { IPAM: { Driver: 'default', Config: [{ Subnet }] } } : {}),
        ...(draw.chance(0.3) ? { Options: { 'com.docker.network.driver.mtu': '1400' } } : {}),
      }),
    );
  }
  for (const index of draw.times(1, 5, (number) => number)) {
    await create('services', serviceOf(index, draw, { labels, volumes, configs, networks }));
  }
}

interface ServiceReferences {
  labels: () => Record<string, string>;
  volumes: readonly string[];
  configs: readonly Value[];
  networks: readonly string[];
}

function serviceOf(
  index: number,
  draw: SeededRandom,
  { labels, volumes, configs, networks }: ServiceReferences,
): Value {
  const seconds = () => draw.between(1, 90) * 1_000_000_000;
  const update = () => ({
    Parallelism: draw.below(4),
    Delay: seconds(),
    Monitor: seconds(),
    FailureAction: draw.pick(['pause', 'continue']),
    MaxFailureRatio: 0,
    Order: draw.pick(['start-first', 'stop-first']),
  });
  return {
    Name: `${draw.pick(['web', 'Db_1', 'x-y'])}-${index}`,
    Labels: labels(),
    Mode: draw.pick<Value>([{ Replicated: { Replicas: 0 } }, { Global: {} }]),
    TaskTemplate: {
      ContainerSpec: {
        Image: draw.pick(IMAGES),
        Labels: draw.labels(),
        Env: draw.times(0, 3, (n) => `VAR_${n}=${draw.text()}`),
        Command: ['sh', '-c'],
        Args: draw.times(0, 2, () => draw.text()),
        Dir: draw.pick(['', '/srv/a b']),
        User: draw.pick(['', '1000:1000']),
        Init: draw.chance(0.5),
        ReadOnly: draw.chance(0.3),
        TTY: draw.chance(0.2),
        StopGracePeriod: seconds(),
        Hosts: draw.subset(['192.0.2.1 name.test']),
        Sysctls: draw.chance(0.2) ? { 'net.core.somaxconn': '1024' } : {},
        Mounts: draw.subset(volumes).map((Source) => ({
          Type: 'volume',
          Source,
          Target: `/mnt/${Source}`,
          ReadOnly: draw.chance(0.3),
        })),
        Configs: draw.subset(configs).map((config) => ({
          ...config,
          File: { Name: `/etc/${String(config['ConfigName'])}`, UID: '0', GID: '5', Mode: 0o440 },
        })),
      },
      Resources: {
        Limits: { MemoryBytes: draw.between(8, 99) << 20, NanoCPUs: draw.between(1, 9) * 1e8 },
        Reservations: draw.chance(0.5) ? { MemoryBytes: 4 << 20 } : {},
      },
      RestartPolicy: { Condition: draw.pick(['any', 'none', 'on-failure']), Delay: seconds() },
      // No node has this label, so that a global service has no task either.
      Placement: { Constraints: ['node.labels.none == here'] },
      Networks: draw
        .subset(networks)
        .map((Target) => ({ Target, Aliases: draw.subset(['a', 'b.c']) })),
    },
    ...(draw.chance(0.5) ? { UpdateConfig: update(), RollbackConfig: update() } : {}),
    EndpointSpec: {
      Mode: 'vip',
      Ports: draw.times(0, 2, (n) => ({
        Protocol: draw.pick(['tcp', 'udp']),
        TargetPort: draw.between(1, 65_535),
        PublishedPort: 20_000 + index * 10 + n,
        PublishMode: draw.pick(['ingress', 'host']),
      })),
    },
  };
}

const IGNORED_KEYS = ['cluster-backup.restored', 'com.docker.network.driver.overlay.vxlanid_list'];

/** Reads the whole state of a single-node swarm. IDs differ between swarms, so they are replaced with names. */
export async function readSwarmState(engine: RunningEngine): Promise<Record<string, unknown>> {
  const get = async (path: string) => (await engineRequest(engine.socket, 'GET', path)) as Value[];
  const networks = (await get('/networks')).filter(
    ({ Driver, Ingress }) => Driver === 'overlay' && Ingress !== true,
  );
  const configs = await get('/configs');
  const services = await get('/services');
  const { Volumes } = (await engineRequest(engine.socket, 'GET', '/volumes')) as {
    Volumes: Value[] | null;
  };
  const names = new Map<string, string>();
  for (const { Id, Name } of networks) names.set(String(Id), `network ${String(Name)}`);
  for (const { ID, Spec } of configs)
    names.set(String(ID), `config ${String((Spec as Value)['Name'])}`);
  const plain = (value: unknown): unknown =>
    JSON.parse(
      JSON.stringify(value, (key, one: unknown) => {
        if (IGNORED_KEYS.includes(key)) return undefined;
        return typeof one === 'string' ? (names.get(one) ?? one) : one;
      }),
    );
  const state: Record<string, unknown> = {};
  for (const { Name, Options, Labels, Attachable, Internal, IPAM, EnableIPv6 } of networks) {
    const { Config } = IPAM as { Config: unknown };
    const subnet = (Config as Value[] | null)?.some(({ Subnet }) =>
      /^10\.6\d\./.test(String(Subnet)),
    );
    // Other subnets are assigned by the swarm.
    const own = subnet === true ? { Config } : {};
    state[`network ${String(Name)}`] = plain({
      Options,
      Labels,
      Attachable,
      Internal,
      EnableIPv6,
      own,
    });
  }
  for (const [kind, list] of Object.entries({ config: configs, service: services })) {
    for (const { Spec } of list) state[`${kind} ${String((Spec as Value)['Name'])}`] = plain(Spec);
  }
  for (const { Name, Driver, Labels, Options } of Volumes ?? []) {
    const files = describeFolder(folderOf(engine, String(Name)));
    // An engine reports missing labels and options as null or as an empty object, depending on how the volume was
    // created.
    const own = { Driver, Labels: Labels ?? {}, Options: Options ?? {} };
    state[`volume ${String(Name)}`] = { ...(plain(own) as Value), files };
  }
  return state;
}
