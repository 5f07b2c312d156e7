import {
  isEmpty,
  isObject,
  listAt,
  objectAt,
  picked,
  sortedBy,
  textAt,
  without,
  type Json,
  type JsonObject,
} from '../archive/jsonValues';
import { withNames, type ContainerNames, type Naming } from './references';

/** Fields of `Config` that are the container's own settings. */
const SETTINGS = [
  ...['Hostname', 'Domainname', 'User', 'Env', 'Cmd', 'Entrypoint', 'WorkingDir', 'Healthcheck'],
  ...['Labels', 'StopSignal', 'StopTimeout', 'Tty', 'OpenStdin', 'StdinOnce', 'Shell'],
];
/** Fields of `HostConfig` that say once more what stands in `Mounts`, or only where the container was made. */
const REPEATED = ['Binds', 'Mounts', 'ContainerIDFile', 'ConsoleSize', 'VolumesFrom'];
/** Where absent and zero differ. */
const KEPT_ZERO = new Set(['MemorySwappiness', 'StopTimeout']);
/** Maps of the user's own keys and values. */
const FREE = new Set(['Labels', 'DriverOpts', 'Sysctls', 'Tmpfs', 'Annotations', 'StorageOpt']);

/** A container in a form in which two of them can be compared: as it was asked for, without what an engine fills in. */
export function containerBody(
  container: JsonObject,
  names: ContainerNames,
  naming?: Naming,
): JsonObject {
  const value = withNames(container, names, naming);
  const config = objectAt(value, 'Config');
  const host = objectAt(value, 'HostConfig');
  // Two names for one thing; which one an engine says depends on its version.
  if (host.NetworkMode === 'default') host.NetworkMode = 'bridge';
  const id = (textAt(container, 'Id') ?? '').slice(0, 12);
  const networks = Object.entries(objectAt(value, 'NetworkSettings', 'Networks'));
  return said({
    Name: (textAt(value, 'Name') ?? '').replace(/^\//, ''),
    Image: textAt(config, 'Image') ?? '',
    ...picked(config, ...SETTINGS),
    ExposedPorts: Object.keys(objectAt(config, 'ExposedPorts')).sort(),
    HostConfig: without(host, ...REPEATED),
    Mounts: sortedBy(
      [
        ...listAt(value, 'Mounts').map(mountBody),
        ...listAt(host, 'Mounts').filter((mount) => textAt(mount, 'Type') === 'tmpfs'),
      ],
      (mount) => textAt(mount, 'Target') ?? '',
    ),
    Networks: Object.fromEntries(
      networks.map(([name, endpoint]) => [name, { In: true, ...endpointBody(endpoint, id) }]),
    ),
  }) as JsonObject;
}

function mountBody(mount: Json): JsonObject {
  const isVolume = textAt(mount, 'Type') === 'volume';
  return {
    Type: textAt(mount, 'Type') ?? 'bind',
    // A volume's folder is the engine's own affair.
    Source: textAt(mount, isVolume ? 'Name' : 'Source') ?? '',
    Target: textAt(mount, 'Destination') ?? '',
    ReadOnly: isObject(mount) && mount.RW === false,
  };
}

/** What was asked for of a container's place in a network: aliases, static addresses, links. */
export function endpointBody(endpoint: Json, shortId: string): JsonObject {
  const body = isObject(endpoint)
    ? picked(endpoint, 'IPAMConfig', 'Links', 'Aliases', 'DriverOpts', 'GwPriority')
    : {};
  // Engines before 25 add the id by themselves.
  body.Aliases = [...new Set(listAt(body, 'Aliases'))].filter((alias) => alias !== shortId);
  return said(body) as JsonObject;
}

/** Without what is empty, unsaid or nought. */
function said(value: Json): Json {
  if (!isObject(value)) return value;
  const kept: JsonObject = {};
  for (const [key, item] of Object.entries(value)) {
    const inner = FREE.has(key) ? item : said(item);
    const isZero = (inner === 0 || inner === false) && !KEPT_ZERO.has(key);
    if (!isEmpty(inner) && !isZero) kept[key] = inner;
  }
  return kept;
}
