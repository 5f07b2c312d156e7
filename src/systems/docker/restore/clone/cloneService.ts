import {
  deleteKey,
  isObject,
  listAt,
  objectAt,
  textAt,
  type JsonObject,
} from '../../../shared/jsonValues';
import { STACK_LABEL, type Definition } from '../../archive/layout';
import { cloneDefinitionValue } from '../../changes/expectedState';
import { serviceMounts } from '../../changes/unnamed';
import { isInMemoryVolume } from '../../objects/volumeStorage';
import { REFERENCE_FIELDS } from '../../objects/references';
import type { CloneNames } from './cloneNames';

/** Reverse proxies find services by these labels, and would send the original's requests to the clone. */
const ROUTE_LABEL = /^(?:traefik\.|caddy(?:$|[._])|com\.df\.)/;
const SERVICE_TEMPLATE = /\{\{\s*\.Service\.Name\s*\}\}/g;
const STACK_TEMPLATE = /\{\{\s*index \.Service\.Labels "com\.docker\.stack\.namespace"\s*\}\}/g;

export interface ServiceCloning {
  names: CloneNames;
  /** The objects of the backup that are cloned. */
  originals: readonly Definition[];
  keepsPorts: boolean;
}

/** Returns the volume that a mount names, without the templates that would mean another name in the clone. */
export function mountedVolumeOf(
  mount: unknown,
  { name, stack = '' }: Definition,
): string | undefined {
  const source = textAt(mount, 'Type') === 'volume' ? textAt(mount, 'Source') : undefined;
  return source?.replace(SERVICE_TEMPLATE, name).replace(STACK_TEMPLATE, stack) || undefined;
}

/** Old services list their networks outside the task template. */
export function networkAttachments({ value }: Pick<Definition, 'value'>): JsonObject[] {
  const current = listAt(value, 'Spec', 'TaskTemplate', 'Networks');
  return [...current, ...listAt(value, 'Spec', 'Networks')].filter(isObject);
}

export function isAttachedTo(attachment: JsonObject, { kind, name, value }: Definition): boolean {
  return kind === 'network' && [name, value.Id].includes(attachment.Target);
}

export function hasRoutes({ value }: Definition): boolean {
  return labelSetsOf(value).some((labels) => Object.keys(labels).some(isRouteLabel));
}

const isRouteLabel = (key: string) => ROUTE_LABEL.test(key);

function labelSetsOf(service: unknown): JsonObject[] {
  const spec = objectAt(service, 'Spec');
  return [objectAt(spec, 'Labels'), objectAt(spec, 'TaskTemplate', 'ContainerSpec', 'Labels')];
}

/** Returns the value of a service that uses the clone's objects, and gets none of the original's requests. */
export function cloneService(service: Definition, cloning: ServiceCloning): JsonObject {
  const { names, originals, keepsPorts } = cloning;
  const value = cloneDefinitionValue(service);
  delete value.PreviousSpec;
  for (const labels of labelSetsOf(value)) {
    if (STACK_LABEL in labels) labels[STACK_LABEL] = names.to;
    const routes = Object.keys(labels).filter(isRouteLabel);
    for (const key of routes) deleteKey(labels, key);
    // Traefik exposes a service without labels by default.
    if (routes.some((key) => key.startsWith('traefik.'))) labels['traefik.enable'] = 'false';
  }
  for (const mount of serviceMounts({ value }).filter(isObject)) cloneMount(mount, service, names);
  for (const attachment of networkAttachments({ value })) attach(attachment, service, cloning);
  const container = objectAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec');
  for (const [field, kind, , nameField] of REFERENCE_FIELDS) {
    for (const reference of listAt(container, field).filter(isObject)) {
      const used = originals.find(
        (original) => original.kind === kind && original.name === reference[nameField],
      );
      if (used !== undefined) reference[nameField] = names.of(kind, used.name);
    }
  }
  const ports = keepsPorts ? [] : listAt(value, 'Spec', 'EndpointSpec', 'Ports');
  for (const port of ports.filter(isObject)) delete port.PublishedPort;
  return value;
}

function cloneMount(mount: JsonObject, service: Definition, names: CloneNames): void {
  if (mount.Type !== 'volume') return;
  const volume = mountedVolumeOf(mount, service);
  if (volume !== undefined) mount.Source = names.of('volume', volume);
  const options = objectAt(mount, 'VolumeOptions');
  const labels = objectAt(options, 'Labels');
  if (STACK_LABEL in labels) labels[STACK_LABEL] = names.to;
  // With these settings, each node would create a volume on the original's storage.
  const { Name: Driver, Options } = objectAt(options, 'DriverConfig');
  if (!isInMemoryVolume({ value: { Driver: Driver || undefined, Options } }))
    delete options.DriverConfig;
}

function attach(attachment: JsonObject, service: Definition, cloning: ServiceCloning): void {
  const { names, originals } = cloning;
  const network = originals.find((original) => isAttachedTo(attachment, original));
  if (network === undefined) {
    // The original has these names in the same network.
    delete attachment.Aliases;
    return;
  }
  if (attachment.Target === network.name) attachment.Target = names.of('network', network.name);
  if (originals.some((original) => mentions(original, service.name)))
    attachment.Aliases = [...listAt(attachment, 'Aliases'), service.name];
}

/** Whether settings reach a service by its full name, as `DB_HOST=shop_db` does. */
function mentions({ value }: Definition, service: string): boolean {
  const container = objectAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec');
  const config = Buffer.from(textAt(value, 'Spec', 'Data') ?? '', 'base64').toString();
  return [config, ...['Env', 'Command', 'Args'].flatMap((field) => listAt(container, field))].some(
    (text) => typeof text === 'string' && text.split(/[^\w-]/).includes(service),
  );
}
