import {
  cloneJson,
  isObject,
  type JsonObject,
  listAt,
  objectAt,
  textAt,
} from '../../shared/jsonValues';

/** The option with an overlay network's VNI, which the allocator assigns. */
export const VXLAN_IDS = 'com.docker.network.driver.overlay.vxlanid_list';

/** The kinds of objects that a service can refer to by ID. */
export type ReferenceKind = 'network' | 'secret' | 'config' | 'node';

/** The fields in which a service lists secrets and configs, each with its ID and name field. */
export const REFERENCE_FIELDS = [
  ['Secrets', 'secret', 'SecretID', 'SecretName'],
  ['Configs', 'config', 'ConfigID', 'ConfigName'],
] as const;

/** Fields of a network that are both compared and restored. */
export const NETWORK_SETTINGS = [
  'Driver',
  'Internal',
  'Attachable',
  'Ingress',
  'ConfigOnly',
  'EnableIPv4',
  'EnableIPv6',
  'Options',
  'Labels',
];

/** Returns the replacement for a reference. */
export type ReferenceMapper = (kind: ReferenceKind, id: string, name: string | undefined) => string;

const NODE_CONSTRAINT = /^(\s*node\.id\s*(?:==|!=)\s*)(\S+)(\s*)$/i;

/** Returns the node ID in a placement constraint, if there is one. */
export function constrainedNode(constraint: string): string | undefined {
  return NODE_CONSTRAINT.exec(constraint)?.[2];
}

/**
 * Copies a service's spec and replaces every ID using `rename`. Networks that old services list outside the task
 * template are moved into it, where the engine looks first. Follows moby `daemon/cluster/services.go`
 * populateNetworkID, `api/types/swarm/container.go`.
 */
export function mapReferences(spec: JsonObject, rename: ReferenceMapper): JsonObject {
  const service = cloneJson(spec) as JsonObject;
  const task = objectAt(service, 'TaskTemplate');
  const networks = listAt(task, 'Networks');
  if (networks.length === 0 && listAt(service, 'Networks').length > 0) {
    task.Networks = listAt(service, 'Networks');
    service.TaskTemplate = task;
  }
  delete service.Networks;
  for (const network of listAt(task, 'Networks')) {
    const target = textAt(network, 'Target');
    if (isObject(network) && target !== undefined) {
      network.Target = rename('network', target, undefined);
    }
  }
  const container = objectAt(task, 'ContainerSpec');
  for (const [field, kind, id, name] of REFERENCE_FIELDS) {
    for (const reference of listAt(container, field)) {
      if (!isObject(reference)) continue;
      const renamed = rename(kind, textAt(reference, id) ?? '', textAt(reference, name));
      reference[id] = renamed;
    }
  }
  const credentials = objectAt(container, 'Privileges', 'CredentialSpec');
  const config = textAt(credentials, 'Config');
  if (config !== undefined && config !== '') {
    credentials.Config = rename('config', config, undefined);
  }
  const placement = objectAt(task, 'Placement');
  if (Array.isArray(placement.Constraints)) {
    placement.Constraints = placement.Constraints.map((constraint) => {
      const [, head, id, tail] =
        typeof constraint === 'string' ? (NODE_CONSTRAINT.exec(constraint) ?? []) : [];
      return id === undefined
        ? constraint
        : `${head ?? ''}${rename('node', id, undefined)}${tail ?? ''}`;
    });
  }
  return service;
}
