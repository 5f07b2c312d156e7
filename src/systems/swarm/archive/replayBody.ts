import { copyOf, drop, isObject, listAt, objectAt, picked, textAt } from './jsonValues';
import type { Json, JsonObject } from './jsonValues';
import { RESTORED_LABEL } from './layout';
import type { Definition } from './layout';
import type { NameMap } from './portable';
import { NETWORK_SETTINGS, REFERENCES, VXLAN_IDS, withReferences } from './references';
import type { ReferenceKind } from './references';

/** The object on the target cluster that corresponds to a name in the backup. */
interface TargetId {
  id: string;
  /** Differs from the name in the backup if the object was restored under another name. */
  name: string;
}

/** Looks up names from the backup on the target cluster. Nodes are looked up by host name. */
export type TargetIds = Readonly<Record<ReferenceKind, (name: string) => TargetId | undefined>> & {
  /** Returns the new name of a volume that is restored under another name. */
  volume?: (name: string) => string | undefined;
};

export interface ReplayOptions {
  /** Create it under this name. */
  name?: string;
  /** A secret's value, in base64. */
  data?: string;
  /** Publish the ports that the engine had assigned, instead of getting new ones. */
  pinPorts?: boolean;
  /** Run the image by its tag, not by the digest that was resolved when the service was created. */
  stripDigest?: boolean;
  /** Let the engine choose a network's addresses, instead of those that were in use. */
  freeAddresses?: boolean;
}

/** A reference that the target cluster lacks. `name` is an ID if the backup has no name for it. */
export interface Missing {
  kind: ReferenceKind;
  name: string;
}

interface Replay {
  /**
   * The body for `POST /services/create`, `/networks/create`, `/secrets/create`, `/configs/create`, `/volumes/create`,
   * `/nodes/{id}/update` or `/swarm/update`. Send it only if `unresolved` is empty.
   */
  body: JsonObject;
  unresolved: Missing[];
}

/** The networks that every node has. The engine finds them by name. */
const PREDEFINED = new Set(['host', 'bridge', 'none', 'nat']);

function serviceBody(
  value: JsonObject,
  names: NameMap,
  target: TargetIds,
  options: ReplayOptions,
): Replay {
  const unresolved = new Map<string, Missing>();
  const find = (kind: ReferenceKind, id: string, name?: string): TargetId => {
    const known = names[kind].get(id) ?? name ?? id;
    const found = target[kind](known);
    if (found !== undefined) return found;
    if (kind === 'network' && PREDEFINED.has(known)) return { id: known, name: known };
    unresolved.set(`${kind}/${known}`, { kind, name: known });
    return { id, name: known };
  };
  const renamed = new Map<string, string>();
  const body = withReferences(objectAt(value, 'Spec'), (kind, id, name) => {
    const found = find(kind, id, name);
    renamed.set(`${kind}/${found.id}`, found.name);
    return found.id;
  });
  const container = objectAt(body, 'TaskTemplate', 'ContainerSpec');
  for (const [field, kind, idField, nameField] of REFERENCES) {
    for (const reference of listAt(container, field)) {
      const name = renamed.get(`${kind}/${textAt(reference, idField) ?? ''}`);
      if (isObject(reference) && name !== undefined) reference[nameField] = name;
    }
  }
  for (const mount of listAt(container, 'Mounts')) {
    const source = textAt(mount, 'Source');
    const isVolume = isObject(mount) && (mount.Type === 'volume' || mount.Type === 'cluster');
    if (!isVolume || source === undefined) continue;
    mount.Source = target.volume?.(source) ?? source;
  }
  const image = textAt(container, 'Image');
  if (options.stripDigest && image !== undefined) container.Image = image.replace(/@.*$/, '');
  if (options.pinPorts) pinPorts(body, listAt(value, 'Endpoint', 'Ports'));
  if (options.name !== undefined) body.Name = options.name;
  return { body, unresolved: [...unresolved.values()] };
}

/** Gives each port without a published number the one that the engine had assigned. */
function pinPorts(spec: JsonObject, given: Json[]): void {
  for (const port of listAt(spec, 'EndpointSpec', 'Ports')) {
    if (!isObject(port) || (port.PublishedPort ?? 0) !== 0) continue;
    const match = given.find(
      (other) =>
        isObject(other) &&
        other.TargetPort === port.TargetPort &&
        (other.Protocol ?? 'tcp') === (port.Protocol ?? 'tcp'),
    );
    const number = isObject(match) ? match.PublishedPort : undefined;
    if (number !== undefined) port.PublishedPort = number;
  }
}

function networkBody(value: JsonObject, options: ReplayOptions): JsonObject {
  // The engine rejects a config-only network with other fields (moby libnetwork, validateConfiguration).
  if (value.ConfigOnly === true) {
    return picked(value, 'Name', 'ConfigOnly', 'EnableIPv6', 'IPAM', 'Options', 'Labels');
  }
  const body = picked(value, 'Name', ...NETWORK_SETTINGS, 'Scope', 'IPAM');
  const from = textAt(value, 'ConfigFrom', 'Network');
  if (from !== undefined && from !== '') body.ConfigFrom = { Network: from };
  drop(objectAt(body, 'Options'), VXLAN_IDS);
  if (options.freeAddresses) delete objectAt(body, 'IPAM').Config;
  // Engines before API 1.47 do not support this field, and IPv4 is the default.
  if (body.EnableIPv4 === true) delete body.EnableIPv4;
  body.Labels ??= {};
  return body;
}

function bodyOf({ kind, value }: Definition, options: ReplayOptions): JsonObject {
  const whole = copyOf(value as JsonObject) as JsonObject;
  const spec = objectAt(whole, 'Spec');
  switch (kind) {
    case 'network':
      return networkBody(whole, options);
    case 'volume': {
      const body = picked(whole, 'Name', 'Driver', 'Labels');
      drop(objectAt(body, 'Labels'), RESTORED_LABEL);
      const cluster = objectAt(whole, 'ClusterVolume', 'Spec');
      body.DriverOpts = objectAt(whole, 'Options');
      if (Object.keys(cluster).length > 0) body.ClusterVolumeSpec = cluster;
      return body;
    }
    case 'secret': {
      const body = picked(spec, 'Name', 'Labels', 'Driver', 'Templating');
      return options.data === undefined ? body : { ...body, Data: options.data };
    }
    case 'config':
      return picked(spec, 'Name', 'Labels', 'Data', 'Templating');
    case 'node':
      return picked(spec, 'Name', 'Labels', 'Role', 'Availability');
    default: {
      // Do not repeat a CA rotation.
      delete objectAt(spec, 'CAConfig').ForceRotate;
      return spec;
    }
  }
}

/**
 * Builds the request body that recreates a definition, with the target cluster's IDs. It keeps all explicit settings,
 * and leaves out what the source cluster had allocated.
 *
 * @param names `nameMapOf` of all definitions in the backup
 */
export function replayBody(
  definition: Definition,
  names: NameMap,
  target: TargetIds,
  options: ReplayOptions = {},
): Replay {
  if (definition.kind === 'service') {
    return serviceBody(definition.value as JsonObject, names, target, options);
  }
  const body = bodyOf(definition, options);
  const named = definition.kind !== 'swarm' && definition.kind !== 'node';
  if (named && options.name !== undefined) body.Name = options.name;
  return { body, unresolved: [] };
}
