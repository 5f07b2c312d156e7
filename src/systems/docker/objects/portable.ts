import { defined } from '../../../core/util/defined';
import {
  cloneJson,
  deleteKey,
  isEmpty,
  isObject,
  listAt,
  objectAt,
  withSortedKeys,
  appendPathKey,
  pickKeys,
  textAt,
  toJson,
  omitKeys,
  type Json,
  type JsonObject,
} from '../../shared/jsonValues';
import { RESTORED_LABEL, type Definition, type DefinitionKind } from '../archive/layout';
import { portableContainerBody } from './containers/portable';
import type { ContainerNames } from './containers/references';
import {
  NETWORK_SETTINGS,
  REFERENCE_FIELDS,
  VXLAN_IDS,
  mapReferences,
  type ReferenceKind,
} from './references';
import { removeServiceDefaults } from './serviceDefaults';

/** A definition in a form that means the same on every cluster. */
export interface PortableDefinition {
  kind: DefinitionKind;
  name: string;
  node?: string;
  /** Has names instead of IDs, no allocated or default values, and sorted keys. */
  body: JsonObject;
  /**
   * When a secret was created. Docker never reveals its value, so only this shows that it was replaced. It is not in
   * `body`, because a restored secret is equivalent although it is newer.
   */
  created?: string;
}

/** Maps the IDs of the source cluster to names. */
export type NameMap = Readonly<Record<ReferenceKind, ReadonlyMap<string, string>>> & {
  readonly container?: ContainerNames;
};

/** Builds the name map. Pass all definitions of a backup or cluster. */
export function nameMapOf(definitions: readonly Definition[]): NameMap {
  const maps = {
    network: new Map<string, string>(),
    secret: new Map<string, string>(),
    config: new Map<string, string>(),
    node: new Map<string, string>(),
    container: new Map<string, string>(),
  };
  for (const { kind, name, value } of definitions) {
    if (!(kind in maps)) continue;
    const id = kind === 'network' || kind === 'container' ? value.Id : value.ID;
    if (typeof id === 'string') maps[kind as keyof typeof maps].set(id, name);
  }
  return maps;
}

/**
 * The key for each node's version of a config-only network, by node name. Such a network belongs to its node, and swarm
 * networks take their settings from it (`ConfigFrom`).
 */
export const ON_NODES = 'OnNodes';

/** The prefix of a host name that replaces a node ID. */
const NODE_NAME_PREFIX = '@';

/** Keys for which empty differs from absent: a service mode or config target is identified by its key alone. */
const KEPT_EMPTY = new Set(['Replicated', 'Global', 'ReplicatedJob', 'GlobalJob', 'Runtime']);
/** Maps with user-defined keys and values, which have no defaults. */
const USER_MAPS = new Set(['Labels', 'Options', 'DriverOpts', 'Sysctls', 'AuxiliaryAddresses']);
/** Numbers and booleans for which zero differs from absent. */
const KEPT_ZERO = new Set([
  'Replicas',
  'MaxConcurrent',
  'TotalCompletions',
  'StopGracePeriod',
  'Init',
  'SwapBytes',
  'MemorySwappiness',
]);
/** Objects that keep their zero values if they are present. */
const KEPT_COMPLETE = new Set([
  'UpdateConfig',
  'RollbackConfig',
  'RestartPolicy',
  'Ulimits',
  'File',
]);

/** Removes empty and null values. With `dropZeros`, also removes 0 and false. */
function withoutEmptyValues(value: Json, dropZeros: boolean): Json {
  if (Array.isArray(value)) {
    return value.map((item) => (isObject(item) ? withoutEmptyValues(item, dropZeros) : item));
  }
  if (!isObject(value)) return value;
  const kept: JsonObject = {};
  for (const key of Object.keys(value)) {
    // A parsed response has undefined in the place of null.
    const item = value[key] ?? null;
    const inner =
      USER_MAPS.has(key) && isObject(item)
        ? item
        : withoutEmptyValues(item, dropZeros && !KEPT_COMPLETE.has(key));
    if (isEmpty(inner) && !(KEPT_EMPTY.has(key) && isObject(inner))) continue;
    if (dropZeros && !KEPT_ZERO.has(key) && (inner === 0 || inner === false)) continue;
    kept[key] = inner;
  }
  return kept;
}

function serviceBody(value: JsonObject, names: NameMap): JsonObject {
  const spec = mapReferences(objectAt(value, 'Spec'), (kind, id, name) => {
    const found = names[kind].get(id) ?? name;
    return found === undefined ? id : kind === 'node' ? NODE_NAME_PREFIX + found : found;
  });
  const container = objectAt(spec, 'TaskTemplate', 'ContainerSpec');
  for (const [field, , id, name] of REFERENCE_FIELDS) {
    for (const reference of listAt(container, field)) {
      if (!isObject(reference)) continue;
      reference[name] = textAt(reference, name) ?? reference[id] ?? '';
      deleteKey(reference, id);
    }
  }
  removeServiceDefaults(spec);
  return withoutEmptyValues(spec, true) as JsonObject;
}

function networkBody(value: JsonObject): JsonObject {
  const body = pickKeys(value, 'Name', ...NETWORK_SETTINGS, 'ConfigFrom');
  const ipam = pickKeys(objectAt(value, 'IPAM'), 'Driver', 'Options', 'Config');
  if (ipam.Driver === 'default') delete ipam.Driver;
  const options = omitKeys(objectAt(value, 'Options'), VXLAN_IDS);
  const result = withoutEmptyValues({ ...body, Options: options, IPAM: ipam }, true) as JsonObject;
  // IPv4 is on by default, and engines before API 1.47 do not report it.
  if (value.EnableIPv4 === false) result.EnableIPv4 = false;
  else delete result.EnableIPv4;
  const nodes = Object.entries(objectAt(value, ON_NODES));
  if (nodes.length > 0) {
    result[ON_NODES] = Object.fromEntries(
      nodes.map(([node, own]) => [node, networkBody(own as JsonObject)]),
    );
  }
  return result;
}

function swarmBody(value: JsonObject): JsonObject {
  const spec = cloneJson(objectAt(value, 'Spec')) as JsonObject;
  const authority = omitKeys(
    objectAt(spec, 'CAConfig'),
    'SigningCACert',
    'SigningCAKey',
    'ForceRotate',
  );
  for (const external of listAt(authority, 'ExternalCAs')) {
    if (isObject(external)) deleteKey(external, 'Options');
  }
  return withoutEmptyValues({ ...spec, CAConfig: authority }, false) as JsonObject;
}

function portableBody({ kind, node }: Definition, value: JsonObject, names: NameMap): JsonObject {
  const spec = objectAt(value, 'Spec');
  switch (kind) {
    case 'service':
      return serviceBody(value, names);
    case 'network':
      return networkBody(value);
    case 'secret':
    case 'config': {
      const own = pickKeys(spec, 'Name', 'Labels', 'Templating');
      deleteKey(objectAt(own, 'Labels'), RESTORED_LABEL);
      const more = pickKeys(spec, kind === 'config' ? 'Data' : 'Driver');
      // `File` has the mode and owner of a file that a Compose project mounts.
      return withoutEmptyValues(
        { ...own, ...more, ...pickKeys(value, 'File') },
        true,
      ) as JsonObject;
    }
    case 'node':
      return withoutEmptyValues(
        pickKeys(spec, 'Name', 'Labels', 'Role', 'Availability'),
        true,
      ) as JsonObject;
    case 'volume': {
      const cluster = objectAt(value, 'ClusterVolume', 'Spec');
      const own = pickKeys(value, 'Name', 'Driver', 'Options', 'Labels');
      deleteKey(objectAt(own, 'Labels'), RESTORED_LABEL);
      return withoutEmptyValues({ ...own, ClusterVolumeSpec: cluster }, true) as JsonObject;
    }
    case 'folder':
      return pickKeys(value, 'Name', 'Type');
    case 'container':
      return portableContainerBody({ value, ...defined({ node }) }, names.container ?? new Map());
    case 'swarm':
      return swarmBody(value);
  }
}

/**
 * Removes what is specific to a cluster from a definition: IDs become names, and allocated, counted and default values
 * are dropped. Two definitions are equivalent if their portable forms are equal.
 *
 * An ID that is not in `names` is kept, so it differs from every name.
 */
export function portable(definition: Definition, names: NameMap): PortableDefinition {
  const { kind, name, node } = definition;
  const value = cloneJson(definition.value as JsonObject) as JsonObject;
  const body = withSortedKeys(portableBody(definition, value, names)) as JsonObject;
  const created = kind === 'secret' ? textAt(value, 'CreatedAt') : undefined;
  return { kind, name, ...defined({ node, created }), body };
}

/** Decodes base64 to text. Returns undefined if the text is unreadable or does not encode back to the same bytes. */
export function readableText(base64: string): string | undefined {
  const bytes = Buffer.from(base64, 'base64');
  const text = bytes.toString('utf8');
  // eslint-disable-next-line no-control-regex -- these are what a text has not
  if (/[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text)) return undefined;
  return Buffer.from(text, 'utf8').equals(bytes) ? text : undefined;
}

/**
 * Formats a portable definition as JSON for a line-by-line comparison. A config's UTF-8 data appears as lines under
 * `Data (text)`, which give the data when joined by line feeds. Other data stays base64.
 */
export function portableText(portable: PortableDefinition): string {
  const body: Record<string, Json> = {};
  for (const [key, value] of Object.entries(portable.body)) {
    const text =
      portable.kind === 'config' && key === 'Data' && typeof value === 'string'
        ? readableText(value)
        : undefined;
    if (text === undefined) body[key] = value;
    else body['Data (text)'] = text.split('\n');
  }
  return toJson({ ...body, ...defined({ CreatedAt: portable.created }) });
}

function collectDifferences(
  a: Json | undefined,
  b: Json | undefined,
  path: string,
  found: string[],
): void {
  if (a === b) return;
  if (isObject(a) && isObject(b)) {
    const keys = [...new Set([...Object.keys(a), ...Object.keys(b)])].sort();
    for (const key of keys) collectDifferences(a[key], b[key], appendPathKey(path, key), found);
    return;
  }
  if (Array.isArray(a) && Array.isArray(b) && a.length === b.length) {
    const objects = [...a, ...b].every(isObject);
    const before = found.length;
    a.forEach((item, index) => collectDifferences(item, b[index], `${path}[${index}]`, found));
    // For a list of plain values, report the list instead of its items.
    if (!objects && found.length > before) found.splice(before, Infinity, path);
    return;
  }
  found.push(path);
}

/**
 * Lists the paths at which two portable definitions differ: `TaskTemplate.ContainerSpec.Image`,
 * `Labels["com.example.tier"]`.
 */
export function differingPaths(a: PortableDefinition, b: PortableDefinition): string[] {
  const found: string[] = [];
  collectDifferences(a.body, b.body, '', found);
  return found;
}
