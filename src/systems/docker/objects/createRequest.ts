import {
  cloneJson,
  deleteKey,
  isObject,
  type Json,
  type JsonObject,
  listAt,
  objectAt,
  pickKeys,
  textAt,
} from '../../shared/jsonValues';
import { type Definition, RESTORED_LABEL } from '../archive/layout';
import type { NameMap } from './portable';
import {
  mapReferences,
  NETWORK_SETTINGS,
  REFERENCE_FIELDS,
  type ReferenceKind,
  VXLAN_IDS,
} from './references';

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

export interface CreateOptions {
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
export interface UnresolvedReference {
  kind: ReferenceKind;
  name: string;
}

interface CreateRequest {
  /**
   * The body for `POST /services/create`, `/networks/create`, `/secrets/create`, `/configs/create`, `/volumes/create`,
   * `/nodes/{id}/update` or `/swarm/update`. Send it only if `unresolved` is empty.
   */
  body: JsonObject;
  unresolved: UnresolvedReference[];
}

/** The networks that every node has. The engine finds them by name. */
const PREDEFINED_NETWORKS = new Set(['host', 'bridge', 'none', 'nat']);

function serviceBody(
  value: JsonObject,
  names: NameMap,
  target: TargetIds,
  options: CreateOptions,
): CreateRequest {
  const unresolved = new Map<string, UnresolvedReference>();
  const find = (kind: ReferenceKind, id: string, name?: string): TargetId => {
    const sourceName = names[kind].get(id) ?? name ?? id;
    const found = target[kind](sourceName);
    if (found !== undefined) return found;
    if (kind === 'network' && PREDEFINED_NETWORKS.has(sourceName))
      return { id: sourceName, name: sourceName };
    unresolved.set(`${kind}/${sourceName}`, { kind, name: sourceName });
    return { id, name: sourceName };
  };
  const renamed = new Map<string, string>();
  const body = mapReferences(objectAt(value, 'Spec'), (kind, id, name) => {
    const found = find(kind, id, name);
    renamed.set(`${kind}/${found.id}`, found.name);
    return found.id;
  });
  const container = objectAt(body, 'TaskTemplate', 'ContainerSpec');
  for (const [field, kind, idField, nameField] of REFERENCE_FIELDS) {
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
function pinPorts(spec: JsonObject, assignedPorts: Json[]): void {
  for (const port of listAt(spec, 'EndpointSpec', 'Ports')) {
    if (!isObject(port) || (port.PublishedPort ?? 0) !== 0) continue;
    const match = assignedPorts.find(
      (other) =>
        isObject(other) &&
        other.TargetPort === port.TargetPort &&
        (other.Protocol ?? 'tcp') === (port.Protocol ?? 'tcp'),
    );
    const number = isObject(match) ? match.PublishedPort : undefined;
    if (number !== undefined) port.PublishedPort = number;
  }
}

function networkBody(value: JsonObject, options: CreateOptions): JsonObject {
  // The engine rejects a config-only network with other fields (moby libnetwork, validateConfiguration).
  if (value.ConfigOnly === true) {
    return pickKeys(value, 'Name', 'ConfigOnly', 'EnableIPv6', 'IPAM', 'Options', 'Labels');
  }
  const body = pickKeys(value, 'Name', ...NETWORK_SETTINGS, 'Scope', 'IPAM');
  const from = textAt(value, 'ConfigFrom', 'Network');
  if (from !== undefined && from !== '') body.ConfigFrom = { Network: from };
  deleteKey(objectAt(body, 'Options'), VXLAN_IDS);
  if (options.freeAddresses) delete objectAt(body, 'IPAM').Config;
  // Engines before API 1.47 do not support this field, and IPv4 is the default.
  if (body.EnableIPv4 === true) delete body.EnableIPv4;
  body.Labels ??= {};
  return body;
}

function createBodyOf({ kind, value }: Definition, options: CreateOptions): JsonObject {
  const copy = cloneJson(value as JsonObject) as JsonObject;
  const spec = objectAt(copy, 'Spec');
  switch (kind) {
    case 'network':
      return networkBody(copy, options);
    case 'volume': {
      const body = pickKeys(copy, 'Name', 'Driver', 'Labels');
      deleteKey(objectAt(body, 'Labels'), RESTORED_LABEL);
      const cluster = objectAt(copy, 'ClusterVolume', 'Spec');
      body.DriverOpts = objectAt(copy, 'Options');
      if (Object.keys(cluster).length > 0) body.ClusterVolumeSpec = cluster;
      return body;
    }
    case 'secret': {
      const body = pickKeys(spec, 'Name', 'Labels', 'Driver', 'Templating');
      deleteKey(objectAt(body, 'Labels'), RESTORED_LABEL);
      return options.data === undefined ? body : { ...body, Data: options.data };
    }
    case 'config':
      return pickKeys(spec, 'Name', 'Labels', 'Data', 'Templating');
    case 'node':
      return pickKeys(spec, 'Name', 'Labels', 'Role', 'Availability');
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
export function buildCreateRequest(
  definition: Definition,
  names: NameMap,
  target: TargetIds,
  options: CreateOptions = {},
): CreateRequest {
  if (definition.kind === 'service') {
    return serviceBody(definition.value as JsonObject, names, target, options);
  }
  const body = createBodyOf(definition, options);
  const named = definition.kind !== 'swarm' && definition.kind !== 'node';
  if (named && options.name !== undefined) body.Name = options.name;
  return { body, unresolved: [] };
}

const notFound = (): undefined => undefined;

/** Lookups for definitions that refer to no IDs. */
export const NO_IDS: TargetIds = {
  network: notFound,
  secret: notFound,
  config: notFound,
  node: notFound,
};
