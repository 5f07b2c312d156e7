import { defined } from '../../../core/util/defined';
import { counted } from '../../../text/figures';
import { containerFacts, type ContainerFacts } from './containers/facts';
import { type Json, listAt, objectAt, textAt, valueAt } from '../../shared/jsonValues';
import type { Definition, DefinitionKind } from '../archive/layout';

/** A short description of a service. */
export interface ServiceFacts {
  image: string;
  mode: 'replicated' | 'global' | 'replicatedJob' | 'globalJob';
  /** The desired number of tasks, if the mode has one. */
  replicas?: number;
  /** `volume data → /data (read-only)` */
  mounts: string[];
  /** `8080 → 80/tcp` */
  ports: string[];
  networks: string[];
  secrets: string[];
  configs: string[];
}

/** A definition for display in a list, without config data. */
export interface ListedDefinition extends Omit<Definition, 'value'> {
  service?: ServiceFacts;
  container?: ContainerFacts;
  /** A short description, for kinds other than services and containers: `overlay, attachable`. */
  detail?: string;
}

/**
 * Reduces definitions to the facts shown in a list.
 *
 * @param withValue the IDs of the secrets whose values the backup contains
 */
export function listDefinitions(
  definitions: readonly Definition[],
  withValue: readonly string[],
): ListedDefinition[] {
  const networks = new Map<unknown, string>();
  for (const { kind, name, value } of definitions) {
    if (kind === 'network') networks.set(value['Id'] ?? value['ID'], name);
  }
  return definitions.map(({ value, ...summary }) => {
    if (summary.kind === 'service') return { ...summary, service: serviceFacts(value, networks) };
    if (summary.kind === 'container') return { ...summary, container: containerFacts(value) };
    if (summary.kind === 'secret') {
      return {
        ...summary,
        detail: `${withValue.includes(summary.id) ? 'with' : 'without'} its value`,
      };
    }
    const detail = definitionDetail(summary.kind, value);
    return { ...summary, ...(detail !== '' && { detail }) };
  });
}

function serviceFacts(value: unknown, networkNames: Map<unknown, string>): ServiceFacts {
  const spec = objectAt(value, 'Spec');
  const task = objectAt(spec, 'TaskTemplate');
  const container = objectAt(task, 'ContainerSpec');
  const mode = objectAt(spec, 'Mode');
  const replicas = numberAt(objectAt(mode, 'Replicated'), 'Replicas');
  const completions = numberAt(objectAt(mode, 'ReplicatedJob'), 'TotalCompletions');
  const desiredTasks = replicas ?? completions;
  const networks = [...listAt(task, 'Networks'), ...listAt(spec, 'Networks')];
  return {
    image: (textAt(container, 'Image') ?? '').replace(/@sha256:[0-9a-f]+$/, ''),
    mode:
      'ReplicatedJob' in mode
        ? 'replicatedJob'
        : 'GlobalJob' in mode
          ? 'globalJob'
          : 'Global' in mode
            ? 'global'
            : 'replicated',
    ...defined({ replicas: desiredTasks }),
    mounts: listAt(container, 'Mounts').map(mountText),
    ports: listAt(spec, 'EndpointSpec', 'Ports').map(portText),
    networks: networks.map((network) => {
      const target = textAt(network, 'Target') ?? '';
      return networkNames.get(target) ?? target;
    }),
    secrets: listAt(container, 'Secrets').map((secret) => textAt(secret, 'SecretName') ?? ''),
    configs: listAt(container, 'Configs').map((config) => textAt(config, 'ConfigName') ?? ''),
  };
}

function mountText(mount: Json): string {
  const source = textAt(mount, 'Source') ?? '';
  const isReadOnly = valueAt(mount, 'ReadOnly') === true;
  return `${textAt(mount, 'Type') ?? 'bind'} ${source} → ${textAt(mount, 'Target') ?? ''}${
    isReadOnly ? ' (read-only)' : ''
  }`;
}

function portText(port: Json): string {
  const published = numberAt(port, 'PublishedPort');
  const target = `${numberAt(port, 'TargetPort') ?? '?'}/${textAt(port, 'Protocol') ?? 'tcp'}`;
  return `${published === undefined ? 'chosen by the engine' : published} → ${target}`;
}

function definitionDetail(kind: DefinitionKind, value: unknown): string {
  const spec = objectAt(value, 'Spec');
  const details: (string | undefined)[] = [];
  if (kind === 'network') {
    details.push(textAt(value, 'Driver'));
    for (const flag of ['Ingress', 'Attachable', 'Internal']) {
      if (valueAt(value, flag) === true) details.push(flag.toLowerCase());
    }
    if ('encrypted' in objectAt(value, 'Options')) details.push('encrypted');
    for (const range of listAt(value, 'IPAM', 'Config')) details.push(textAt(range, 'Subnet'));
  } else if (kind === 'node') {
    details.push(
      textAt(spec, 'Role'),
      textAt(spec, 'Availability'),
      textAt(value, 'Status', 'Addr'),
    );
  } else if (kind === 'volume') details.push(textAt(value, 'Driver'));
  else if (kind === 'folder') details.push(textAt(value, 'Type'));
  else if (kind === 'config') {
    details.push(counted(Buffer.byteLength(textAt(spec, 'Data') ?? '', 'base64'), 'byte'));
  }
  return details.filter((word) => word !== undefined && word !== '').join(', ');
}

function numberAt(parent: unknown, key: string): number | undefined {
  const value = valueAt(parent, key);
  return typeof value === 'number' ? value : undefined;
}
