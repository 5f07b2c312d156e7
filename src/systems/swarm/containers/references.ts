import {
  copyOf,
  drop,
  isObject,
  listAt,
  objectAt,
  textAt,
  type Json,
  type JsonObject,
} from '../archive/jsonValues';

/** What a container may refer to, by the name that it has where it is wanted. */
export interface Naming {
  network(name: string): string;
  volume(name: string): string;
  container(name: string): string;
}

/** Every name stays what it is. */
const SAME: Naming = {
  network: (name) => name,
  volume: (name) => name,
  container: (name) => name,
};

/** Names of containers by their ids: `container:ID` stands where one shares the network of another. */
export type ContainerNames = ReadonlyMap<string, string>;

/** Fields of `HostConfig` that may name a container whose namespace is shared. */
const SHARED = ['NetworkMode', 'PidMode', 'IpcMode'] as const;
/** Networks that every engine has. */
const BUILT_IN = new Set(['default', 'bridge', 'host', 'none', 'nat']);

/** Name of a container's main network; undefined where it is one that every engine has, or another container's. */
export function mainNetwork(value: unknown): string | undefined {
  const mode = textAt(value, 'HostConfig', 'NetworkMode') ?? 'default';
  return BUILT_IN.has(mode) || mode.startsWith('container:') ? undefined : mode;
}

/** Names of the networks a container is in, but for those that every engine has. */
export function networksOf(value: unknown): string[] {
  const names = Object.keys(objectAt(value, 'NetworkSettings', 'Networks'));
  const main = mainNetwork(value);
  const all = main === undefined ? names : [main, ...names];
  return [...new Set(all)].filter((name) => !BUILT_IN.has(name));
}

/** Names of the volumes a container mounts, those without a name of their own included. */
export function volumesOf(value: unknown): string[] {
  return listAt(value, 'Mounts').flatMap((mount) => {
    const name = textAt(mount, 'Name');
    return textAt(mount, 'Type') === 'volume' && name !== undefined ? [name] : [];
  });
}

/** Names of the containers that have to be there before it, and that Compose starts before it. */
export function containersOf(value: unknown, names: ContainerNames): string[] {
  const host = objectAt(value, 'HostConfig');
  const nameOf = (reference: string) => names.get(reference) ?? reference;
  const found = SHARED.flatMap((field) => {
    const reference = /^container:(.+)$/.exec(textAt(host, field) ?? '')?.[1];
    return reference === undefined ? [] : [nameOf(reference)];
  });
  for (const from of texts(host, 'VolumesFrom')) found.push(nameOf(from.split(':')[0] ?? ''));
  for (const link of texts(host, 'Links')) found.push(plainLink(link).split(':')[0] ?? '');
  return found;
}

/** `/db:/web/alias`, as an engine has a link, in the form in which it takes one: `db:alias`. */
function plainLink(link: string): string {
  const [from = '', to = ''] = link.split(':');
  return `${from.replace(/^\//, '')}:${to.slice(to.lastIndexOf('/') + 1)}`;
}

/**
 * A container in which names stand for ids, under the names of where it is wanted. Volumes without a name of their own
 * are mounted by the name that the engine gave them, as the container would get new, empty ones otherwise.
 */
export function withNames(
  container: JsonObject,
  names: ContainerNames,
  naming: Naming = SAME,
): JsonObject {
  const value = copyOf(container) as JsonObject;
  const host = objectAt(value, 'HostConfig');
  const other = (reference: string) => naming.container(names.get(reference) ?? reference);
  const main = mainNetwork(value);
  for (const field of SHARED) {
    const reference = /^container:(.+)$/.exec(textAt(host, field) ?? '')?.[1];
    if (reference !== undefined) host[field] = `container:${other(reference)}`;
  }
  if (main !== undefined) host.NetworkMode = naming.network(main);
  if (Array.isArray(host.VolumesFrom)) {
    host.VolumesFrom = texts(host, 'VolumesFrom').map((from) => from.replace(/^[^:]+/, other));
  }
  if (Array.isArray(host.Links)) {
    host.Links = texts(host, 'Links').map((link) => plainLink(link).replace(/^[^:]+/, other));
  }
  nameVolumes(value, host, naming);
  const settings = objectAt(value, 'NetworkSettings');
  settings.Networks = Object.fromEntries(
    Object.entries(objectAt(settings, 'Networks')).map(([name, endpoint]) => [
      naming.network(name),
      endpoint,
    ]),
  );
  dropGivenHostname(value, host);
  return value;
}

function nameVolumes(value: JsonObject, host: JsonObject, naming: Naming): void {
  const covered = new Set<string>();
  if (Array.isArray(host.Binds)) {
    host.Binds = texts(host, 'Binds').map((bind) => {
      const [source = '', target = ''] = bind.split(':');
      covered.add(target);
      return source.startsWith('/') ? bind : bind.replace(/^[^:]+/, (name) => naming.volume(name));
    });
  }
  const given = listAt(value, 'Mounts').filter(isObject);
  for (const mount of given) {
    const name = textAt(mount, 'Name');
    if (mount.Type === 'volume' && name !== undefined) mount.Name = naming.volume(name);
  }
  const mounts = listAt(host, 'Mounts').filter(isObject);
  for (const mount of mounts) {
    if (mount.Type !== 'volume') continue;
    const target = textAt(mount, 'Target') ?? '';
    const there = given.find((one) => one.Destination === target);
    mount.Source = textAt(there, 'Name') ?? naming.volume(textAt(mount, 'Source') ?? '');
  }
  for (const mount of mounts) covered.add(textAt(mount, 'Target') ?? '');
  const nameless = given.flatMap((mount): Json[] => {
    const target = textAt(mount, 'Destination') ?? '';
    if (mount.Type !== 'volume' || covered.has(target)) return [];
    return [
      {
        Type: 'volume',
        Source: textAt(mount, 'Name') ?? '',
        Target: target,
        ...(mount.RW === false && { ReadOnly: true }),
      },
    ];
  });
  if (mounts.length + nameless.length > 0) host.Mounts = [...mounts, ...nameless];
}

/** A host name that the engine chose: the beginning of the id, or that of the machine. */
function dropGivenHostname(value: JsonObject, host: JsonObject): void {
  const config = objectAt(value, 'Config');
  const mode = textAt(host, 'NetworkMode') ?? '';
  const isShared = mode === 'host' || mode.startsWith('container:') || host.UTSMode === 'host';
  const id = textAt(value, 'Id') ?? '';
  if (isShared || config.Hostname === id.slice(0, 12)) drop(config, 'Hostname');
}

function texts(parent: JsonObject, key: string): string[] {
  return listAt(parent, key).filter((item) => typeof item === 'string');
}
