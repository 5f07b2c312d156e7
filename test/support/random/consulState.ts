import type { RunningConsul } from '../../programs/consul/server';
import type { SeededRandom } from './seededRandom';

type Value = Record<string, unknown>;

/** Sends a request, and throws unless it succeeds. */
async function send(
  consul: RunningConsul,
  method: string,
  path: string,
  body?: Value | Buffer,
): Promise<unknown> {
  const sent = body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  const reply = await consul.request(method, path, sent === undefined ? {} : { body: sent });
  const text = reply.body.toString();
  if (reply.status !== 200) throw new Error(`${method} ${path}: ${reply.status} ${text}`);
  return text === '' ? undefined : (JSON.parse(text) as unknown);
}

const idOf = (made: unknown): string => (made as { ID: string }).ID;

/** Fills an empty Consul with a bit of everything. ACLs and Connect must be enabled. */
export async function fillConsul(consul: RunningConsul, draw: SeededRandom): Promise<void> {
  const services = await addNodes(consul, draw);
  await addConfigEntries(consul, draw, services);
  await addIntentions(consul, draw, services);
  await addAccess(consul, draw, services);
  for (const name of draw.subset(services)) {
    const Service = {
      Service: name,
      OnlyPassing: draw.chance(0.5),
      Near: draw.pick(['', '_agent']),
      Tags: draw.subset(['a', '!b']),
      Failover: { NearestN: draw.below(4) },
    };
    await send(consul, 'POST', '/v1/query', { Name: `find-${name}`, Service, Token: '' });
  }
  await addKeys(consul, draw);
}

/** Registers external nodes with services and checks, and returns the service names. */
async function addNodes(consul: RunningConsul, draw: SeededRandom): Promise<string[]> {
  const services = draw.times(
    1,
    5,
    (index) => `${draw.pick(['web', 'api', 'db_x', 'Mail'])}-${index}`,
  );
  const nodes = draw.times(1, 3, (index) => `outside-${index}`);
  for (const [number, Node] of nodes.entries()) {
    const Address = `192.0.2.${number + 1}`;
    const NodeMeta = { 'external-node': 'true', note: draw.text() };
    await send(consul, 'PUT', '/v1/catalog/register', { Node, Address, NodeMeta });
    for (const Service of draw.subset(services, 0.7)) {
      const ID = `${Service}:${draw.below(100)}`;
      await send(consul, 'PUT', '/v1/catalog/register', {
        Node,
        Address,
        SkipNodeUpdate: true,
        Service: {
          ID,
          Service,
          Port: draw.below(65_536),
          Tags: draw.times(0, 3, () => draw.text()),
          Address: draw.pick(['', '198.51.100.7', 'name.test']),
          Meta: { note: draw.text() },
          Weights: { Passing: draw.between(1, 9), Warning: draw.between(1, 9) },
          EnableTagOverride: draw.chance(0.3),
        },
        Check: {
          Node,
          CheckID: `check:${ID}`,
          Name: draw.text(),
          ServiceID: ID,
          Status: draw.pick(['passing', 'warning', 'critical']),
          Output: draw.text(),
        },
      });
    }
  }
  return services;
}

async function addConfigEntries(
  consul: RunningConsul,
  draw: SeededRandom,
  services: readonly string[],
) {
  const put = (entry: Value) => send(consul, 'PUT', '/v1/config', entry);
  if (draw.chance(0.5)) {
    const Config = { protocol: 'http', note: draw.text(), limits: { connections: draw.below(99) } };
    await put({ Kind: 'proxy-defaults', Name: 'global', Config });
  }
  // A router may lead to any service, and all of them need the same protocol.
  for (const Name of services) {
    const MeshGateway = { Mode: draw.pick(['', 'local', 'remote', 'none']) };
    await put({ Kind: 'service-defaults', Name, Protocol: 'http', MeshGateway });
  }
  for (const Name of services) {
    if (draw.chance(0.6)) {
      const Subsets = {
        v1: { Filter: 'Service.Meta.version == v1' },
        v2: { Filter: '"b" in Service.Tags', OnlyPassing: true },
      };
      const ConnectTimeout = `${draw.between(1, 90)}s`;
      const resolver = { DefaultSubset: draw.pick(['v1', 'v2']), Subsets, ConnectTimeout };
      await put({ Kind: 'service-resolver', Name, ...resolver });
      const first = draw.below(101);
      const Splits = [
        { Weight: first, ServiceSubset: 'v1' },
        { Weight: 100 - first, ServiceSubset: 'v2' },
      ];
      if (draw.chance(0.6)) await put({ Kind: 'service-splitter', Name, Splits });
    }
    if (draw.chance(0.4)) {
      const HTTP = { PathPrefix: `/${draw.below(9)}`, Header: [{ Name: 'x-a', Exact: 'b c' }] };
      const Destination = { Service: draw.pick([Name, ...services]), NumRetries: draw.below(9) };
      await put({ Kind: 'service-router', Name, Routes: [{ Match: { HTTP }, Destination }] });
    }
  }
}

async function addIntentions(
  consul: RunningConsul,
  draw: SeededRandom,
  services: readonly string[],
) {
  for (const DestinationName of draw.subset(services, 0.7)) {
    for (const SourceName of draw.subset(['*', ...services])) {
      const Action = draw.pick(['allow', 'deny']);
      const more = { Description: draw.text(), Meta: draw.labels(), SourceType: 'consul' };
      const intention = { SourceName, DestinationName, Action, ...more };
      await send(consul, 'POST', '/v1/connect/intentions', intention);
    }
  }
}

/** Policies, roles and tokens. */
async function addAccess(consul: RunningConsul, draw: SeededRandom, services: readonly string[]) {
  const policies: { ID: string }[] = [];
  const roles: { ID: string }[] = [];
  for (const Name of draw.times(
    1,
    4,
    (index) => `${draw.pick(['ops', 'Read_only', '0'])}-${index}`,
  )) {
    const Rules = `key_prefix "${draw.below(99)}/ü" { policy = "${draw.pick(['read', 'write', 'deny'])}" }\n`;
    const policy = { Name, Rules, Description: draw.text() };
    policies.push({ ID: idOf(await send(consul, 'PUT', '/v1/acl/policy', policy)) });
  }
  const identities = (isLocal = false) =>
    draw.subset(services).map((name) => ({
      ServiceName: name.toLowerCase().replace('_', '-'),
      // A local token is valid in its own datacenter only.
      ...(!isLocal && draw.chance(0.5) ? { Datacenters: ['dc1'] } : {}),
    }));
  for (const Name of draw.times(0, 3, (index) => `role-${index}`)) {
    const linked = { Policies: [policies[0], ...draw.subset(policies.slice(1))] };
    const role = { Name, Description: draw.text(), ...linked, ServiceIdentities: identities() };
    roles.push({ ID: idOf(await send(consul, 'PUT', '/v1/acl/role', role)) });
  }
  for (let left = draw.below(6); left > 0; left--) {
    const Local = draw.chance(0.3);
    const linked = { Policies: draw.subset(policies), Roles: draw.subset(roles) };
    await send(consul, 'PUT', '/v1/acl/token', {
      Description: draw.text(),
      ...linked,
      ServiceIdentities: identities(Local),
      Local,
      ...(draw.chance(0.3) ? { ExpirationTTL: '23h' } : {}),
    });
  }
}

/** Keys with odd names and values; some of them are locked by a session. */
async function addKeys(consul: RunningConsul, draw: SeededRandom): Promise<void> {
  const segment = () =>
    draw.pick([draw.text(), `k${draw.below(50)}`, 'a'.repeat(draw.between(1, 200)), '..', '%41']);
  const keys = draw.times(10, 60, () => draw.times(1, 4, segment).join('/')).filter(Boolean);
  const writes: string[] = [];
  for (const Key of new Set(keys)) {
    const value = draw.chance(0.5)
      ? Buffer.from(draw.text())
      : draw.bytes(draw.pick([0, 1, 100, 5000, draw.below(60_000)]));
    const isLocked = draw.chance(0.1);
    const session = isLocked ? { Session: await addSession(consul, draw) } : {};
    const Verb = isLocked ? 'lock' : 'set';
    const operation = JSON.stringify({ Verb, Key, Value: value.toString('base64'), ...session });
    // Flags have 64 bits, which do not fit in a JavaScript number.
    const flags = draw.chance(0.3) ? (BigInt(draw.word()) << 32n) + BigInt(draw.word()) : 0n;
    writes.push(`{"KV":${operation.slice(0, -1)},"Flags":${flags}}}`);
  }
  // Uses transactions, because Consul refuses some key names in a URL path.
  while (writes.length > 0) {
    await send(consul, 'PUT', '/v1/txn', Buffer.from(`[${writes.splice(0, 5).join()}]`));
  }
}

async function addSession(consul: RunningConsul, draw: SeededRandom): Promise<string> {
  return idOf(
    await send(consul, 'PUT', '/v1/session/create', {
      Node: 'outside-0',
      NodeChecks: [],
      Checks: [],
      Name: draw.text(),
      Behavior: draw.pick(['release', 'delete']),
      LockDelay: `${draw.below(60)}s`,
    }),
  );
}

const KINDS = [
  'proxy-defaults',
  'service-defaults',
  'service-resolver',
  'service-router',
  'service-splitter',
];

/**
 * Reads a Consul's whole state through its API. Omits what differs between clusters: the servers and their `consul`
 * service.
 */
export async function readConsulState(consul: RunningConsul): Promise<Record<string, unknown>> {
  const get = (path: string) => send(consul, 'GET', path);
  const state: Record<string, unknown> = {};
  const each = async (list: string, path: string, id: string) => {
    const all = ((await get(list)) ?? []) as Record<string, string>[];
    for (const one of all) {
      const itemPath = `${path}/${one[id] ?? ''}`;
      state[itemPath] = await get(itemPath);
    }
  };
  // Not parsed, because flags do not fit in a JavaScript number.
  const keys = await consul.request('GET', '/v1/kv/?recurse');
  for (const line of keys.body.toString().split('},{')) {
    state[`key ${/"Key":"(?:\\.|[^"\\])*"/.exec(line)?.[0] ?? line}`] = line.replace(
      /^\[\{|\}\]$/g,
      '',
    );
  }
  await each('/v1/acl/policies', '/v1/acl/policy', 'ID');
  await each('/v1/acl/roles', '/v1/acl/role', 'ID');
  await each('/v1/acl/tokens', '/v1/acl/token', 'AccessorID');
  for (const kind of KINDS) state[kind] = await get(`/v1/config/${kind}`);
  for (const path of ['/v1/connect/intentions', '/v1/query', '/v1/session/list']) {
    state[path] = await get(path);
  }
  const nodes = (await get('/v1/catalog/nodes')) as { Node: string }[];
  for (const { Node } of nodes.filter((one) => one.Node.startsWith('outside-'))) {
    state[`node ${Node}`] = await get(`/v1/catalog/node/${Node}`);
    state[`checks of ${Node}`] = await get(`/v1/health/node/${Node}`);
  }
  return state;
}
