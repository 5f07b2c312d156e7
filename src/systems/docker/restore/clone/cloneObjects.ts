import { listAt, objectAt, omitKeys, textAt, type JsonObject } from '../../../shared/jsonValues';
import { definitionId, STACK_LABEL, type Definition } from '../../archive/layout';
import type { SwarmHead } from '../../archive/headReader';
import { cloneDefinitionValue } from '../../changes/expectedState';
import { serviceMounts } from '../../changes/unnamed';
import { mountMatchesVolume } from '../../inventory/volumes';
import { foldersMountedBy } from '../../objects/folders/mounts';
import { configNetworkOf } from '../../objects/networks';
import { REFERENCE_FIELDS } from '../../objects/references';
import { externalStorageOf } from '../../objects/volumeStorage';
import type { CloneNames } from './cloneNames';
import {
  cloneService,
  isAttachedTo,
  mountedVolumeOf,
  networkAttachments,
  type ServiceCloning,
} from './cloneService';

/** The objects of a backup that a clone needs. */
export interface StackObjects {
  /** The clone gets its own: all of the stack's, and each volume, folder and overlay network that it uses. */
  originals: Definition[];
  /** The clone uses them as they are: external secrets and configs, which can't change, and networks of machines. */
  shared: Definition[];
}

export function stackObjectsOf(
  { manifest, definitions }: Pick<SwarmHead, 'manifest' | 'definitions'>,
  { from, to }: CloneNames,
): StackObjects {
  const services = definitions.filter(({ kind, stack }) => kind === 'service' && stack === from);
  const folders = services.flatMap((service) => foldersMountedBy(service, definitions));
  const isOfTask = ({ id }: Definition) => {
    const user = manifest.volumes.find((volume) => volume.id === id)?.mountedBy?.service;
    return services.some(({ name }) => name === user);
  };
  const needed = definitions.filter((object) => {
    const { kind, node, stack } = object;
    if (kind === 'folder') return folders.includes(object);
    // What else belongs to one node is part of a Compose project.
    if (kind !== 'volume' && node !== undefined) return false;
    const isUsed = services.some((service) => uses(service, object, stack === to));
    return stack === from || isUsed || isOfTask(object);
  });
  const isShared = (object: Definition) =>
    object.kind === 'network'
      ? !isOwnable(object, from)
      : ['secret', 'config'].includes(object.kind) && object.stack !== from;
  return {
    originals: needed.filter((object) => !isShared(object)),
    shared: needed.filter(isShared),
  };
}

/** @param isOfClone the volumes of an earlier clone may match a template by chance */
function uses(service: Definition, object: Definition, isOfClone: boolean): boolean {
  const { kind, name } = object;
  if (kind === 'network')
    return networkAttachments(service).some((attachment) => isAttachedTo(attachment, object));
  if (kind === 'volume')
    return serviceMounts(service)
      .flatMap((mount) => mountedVolumeOf(mount, service) ?? [])
      .some((source) => source === name || (!isOfClone && mountMatchesVolume(source, name)));
  const container = objectAt(service.value, 'Spec', 'TaskTemplate', 'ContainerSpec');
  return REFERENCE_FIELDS.some(
    ([field, ofKind, , nameField]) =>
      ofKind === kind && listAt(container, field).some((used) => textAt(used, nameField) === name),
  );
}

/** Whether a second network with these settings is separate from the first. */
function isOwnable(network: Definition, stack: string): boolean {
  const { Driver, Ingress } = network.value;
  if (Ingress === true || configNetworkOf(network) !== undefined) return false;
  return Driver === 'overlay' || (Driver === 'bridge' && network.stack === stack);
}

/** Returns an object as if it had been backed up from the clone. A folder keeps its path until the user moves it. */
export function cloneObject(original: Definition, cloning: ServiceCloning): Definition {
  const { kind, node } = original;
  const { names } = cloning;
  if (kind === 'folder') return { ...original, stack: names.to };
  const name = names.of(kind, original.name);
  const value = kind === 'service' ? cloneService(original, cloning) : withOwnResources(original);
  const settings = kind === 'network' || kind === 'volume' ? value : objectAt(value, 'Spec');
  settings.Name = name;
  settings.Labels = { ...objectAt(settings, 'Labels'), [STACK_LABEL]: names.to };
  return { ...original, id: definitionId(kind, name, node), name, stack: names.to, value };
}

function withOwnResources(original: Definition): JsonObject {
  const value = cloneDefinitionValue(original);
  if (original.kind === 'network') delete objectAt(value, 'IPAM').Config;
  // A secret with another ID than in the backup would count as created again.
  if (original.kind === 'secret') delete value.ID;
  if (original.kind !== 'volume' || externalStorageOf(original) === undefined) return value;
  return { ...omitKeys(value, 'ClusterVolume'), Driver: 'local', Scope: 'local', Options: {} };
}
