/**
 * Tells the subnets that Docker chose from those that somebody fixed. The engine reports both alike. In doubt, a subnet
 * counts as fixed, and the plan names it.
 */
import { createHash } from 'node:crypto';
import { defined } from '../../../core/util/defined';
import {
  listAt,
  objectAt,
  textAt,
  withSortedKeys,
  type Json,
  type JsonObject,
} from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';

const HASH_LABEL = 'com.docker.compose.config-hash';
/** What an engine with default settings chooses from (libnetwork/ipamutils), and its random IPv6 prefix. */
const DEFAULT_POOLS = [
  /^172\.(1[7-9]|2\d|3[01])\.0\.0\/16$/,
  /^192\.168\.\d+\.0\/20$/,
  /^fd[\da-f]{2}(:[\da-f]{1,4}){2,3}::\/64$/,
];

const poolsOf = (network: Pick<Definition, 'value'>) => listAt(network.value, 'IPAM', 'Config');
const subnetOf = (pool: Json) => textAt(pool, 'Subnet') ?? '';
const isIpv6 = (pool: Json) => subnetOf(pool).includes(':');

/** Returns a network as it is created: without the subnets that Docker chose. @param all the backup's definitions */
export function withFixedSubnets(network: Definition, all: readonly Definition[]): Definition {
  if (network.node === undefined) return network;
  return withPools(
    network,
    poolsOf(network).filter((pool) => !wasChosenByDocker(pool, network, all)),
  );
}

export function hasChosenSubnet(network: Definition, all: readonly Definition[]): boolean {
  return poolsOf(withFixedSubnets(network, all)).length < poolsOf(network).length;
}

/** Returns a network of the backup and an existing one, without the addresses that may differ. */
export function comparableNetworks(
  network: Definition,
  live: Definition,
  all: readonly Definition[],
): [Definition, Definition] {
  // The networks of a clone have no addresses, so that the swarm chooses them.
  if (network.node === undefined)
    return [network, poolsOf(network).length === 0 ? withPools(live, []) : live];
  const fixed = poolsOf(withFixedSubnets(network, all));
  const livePools = poolsOf(live).filter((pool) =>
    fixed.some((one) => isIpv6(one) === isIpv6(pool)),
  );
  // Some engines report a gateway that they chose only after their restart.
  const plain = (pool: Json) =>
    hasDefaultGateway(pool) ? { ...(pool as JsonObject), Gateway: '' } : pool;
  return [withPools(network, fixed.map(plain)), withPools(live, livePools.map(plain))];
}

function withPools(network: Definition, Config: Json[]): Definition {
  const IPAM = { ...objectAt(network.value, 'IPAM'), Config };
  return { ...network, value: { ...network.value, IPAM } };
}

function wasChosenByDocker(pool: Json, network: Definition, all: readonly Definition[]): boolean {
  const { value } = network;
  const isPlainBridge =
    value.Driver === 'bridge' &&
    /^(default|host-local)?$/.test(textAt(value, 'IPAM', 'Driver') ?? '');
  if (!isPlainBridge || hasStaticAddress(pool, network, all)) return false;
  if (matchesComposeHash(network, [])) return true;
  const subnet = subnetOf(pool);
  return (
    DEFAULT_POOLS.some((pattern) => pattern.test(subnet)) &&
    // Along with a subnet, the engine reports the gateway that it chose.
    hasDefaultGateway(pool) &&
    !textAt(pool, 'IPRange') &&
    Object.keys(objectAt(pool, 'AuxiliaryAddresses')).length === 0 &&
    !matchesComposeHash(network, [{ subnet }]) &&
    !matchesComposeHash(network, [{ subnet, gateway: textAt(pool, 'Gateway') ?? '' }]) &&
    !isInProjectFile(subnet, network, all)
  );
}

function hasDefaultGateway(pool: Json): boolean {
  const first = subnetOf(pool).replace(/0?\/\d+$/, '1');
  return textAt(pool, 'Gateway')?.replace(/\/\d+$/, '') === first;
}

function hasStaticAddress(pool: Json, { name, node }: Definition, all: readonly Definition[]) {
  const field = isIpv6(pool) ? 'IPv6Address' : 'IPv4Address';
  return all.some(
    (one) =>
      one.node === node &&
      Boolean(textAt(one.value, 'NetworkSettings', 'Networks', name, 'IPAMConfig', field)),
  );
}

function isInProjectFile(subnet: string, { stack }: Definition, all: readonly Definition[]) {
  return all.some(
    (one) =>
      one.kind === 'config' &&
      one.stack === stack &&
      Buffer.from(textAt(one.value, 'Spec', 'Data') ?? '', 'base64').includes(subnet),
  );
}

/**
 * Whether Compose created the network from a file with these pools. Its label is the checksum of the network's settings
 * as JSON (compose pkg/compose/hash.go; compose-go types.NetworkConfig).
 */
function matchesComposeHash({ name, value }: Definition, config: JsonObject[]): boolean {
  const own = (key: string, added: RegExp) => {
    const entries = Object.entries(objectAt(value, key)).filter(([one]) => !added.test(one));
    return entries.length === 0 ? undefined : withSortedKeys(Object.fromEntries(entries));
  };
  return [undefined, 'bridge'].some((driver) => {
    const settings = JSON.stringify({
      name,
      driver,
      driver_opts: own('Options', /^com\.docker\.network\.enable_ipv[46]$/),
      ipam: defined({ config: config.length === 0 ? undefined : config }),
      internal: value.Internal === true || undefined,
      attachable: value.Attachable === true || undefined,
      labels: own('Labels', /^com\.docker\.compose\./),
      enable_ipv6: value.EnableIPv6 === true || undefined,
    });
    const hash = createHash('sha256').update(settings).digest('hex');
    return hash === textAt(value, 'Labels', HASH_LABEL);
  });
}
