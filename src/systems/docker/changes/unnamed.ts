import { listAt, textAt } from '../../shared/jsonValues';
import { findDefinition, serversOf, streamsOf, type Definition } from '../archive/layout';
import { placeOf } from '../../../core/protection/movedServices';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { isUnnamedVolume, type MountedBy } from '../inventory/unnamedVolumes';
import { modeText } from '../objects/serviceMode';
import { BLOCKER_CODES, type DefinitionChange, type RestoreSource } from './model';
import { containerVolumes } from '../objects/containers/references';

/** The answer that restores unnamed volumes under their old names, even though no service mounts them. */
export const KEEP_UNNAMED = 'keepUnnamed';

/** An unnamed volume of a backup, and the service that used it. */
export interface UnnamedVolume extends MountedBy {
  /** The volume's ID. */
  id: string;
  node: string;
}

/** Whether the backup has a volume or folder, but no data in it. A database's data may be in a dump alone. */
export function isEmptyPlace(id: string, { contents }: RestoreSource): boolean {
  const { fileBytes, loads, refused } = contents.get(id) ?? {};
  return fileBytes === 0 && loads === undefined && refused === undefined;
}

/**
 * Whether an unnamed volume is left to the engine, which gives each task a new one. That holds if the volumes at its
 * path are empty, or belong to replicas on several nodes that are no databases. Names would tie these to their nodes.
 */
export function isScratchVolume(volumeId: string, source: RestoreSource): boolean {
  const { manifest, definitions } = source;
  const user = manifest.volumes.find(({ id }) => id === volumeId)?.mountedBy;
  const service = user && findDefinition(definitions, 'service', user.service);
  if (user === undefined || service === undefined) return false;
  const atPath = manifest.volumes.filter(
    ({ mountedBy }) => mountedBy?.service === user.service && mountedBy.path === user.path,
  );
  const filled = atPath.filter(({ id }) => !isEmptyPlace(id, source));
  if (filled.length === 0) return true;
  const isDatabase = [...streamsOf(manifest), ...serversOf(manifest)].some((dump) =>
    dump.database
      ? atPath.some(({ id }) => id === dump.database?.place)
      : dump.service === user.service,
  );
  const isSpread = new Set(atPath.map(({ node }) => node)).size > 1;
  return isSpread && !isDatabase && !modeText(service).includes('global');
}

/** The unnamed volumes that have data of a known service, by the service's name. */
export function unnamedVolumesByService(source: RestoreSource): Map<string, UnnamedVolume[]> {
  const found = new Map<string, UnnamedVolume[]>();
  for (const { id, node, mountedBy } of source.manifest.volumes) {
    if (mountedBy === undefined || isScratchVolume(id, source)) continue;
    const { service } = mountedBy;
    found.set(service, [...(found.get(service) ?? []), { id, node, ...mountedBy }]);
  }
  return found;
}

/** Returns the service that used a volume that is still unnamed in this plan. Undefined for all other volumes. */
export function unnamedVolumeUser(
  source: RestoreSource,
  definition: Definition,
): MountedBy | undefined {
  if (hasNewName(definition)) return undefined;
  return source.manifest.volumes.find(({ id }) => id === definition.id)?.mountedBy;
}

/** Returns an object's name in the backup. An unnamed volume may have been given another since. */
export function nameInBackup({ id, kind, name, node }: Definition): string {
  return node !== undefined && ['volume', 'folder', 'config', 'secret'].includes(kind)
    ? placeOf(id).name
    : name;
}

/** Whether an unnamed volume has been given a name, or a folder or file another path. */
export function hasNewName(definition: Definition): boolean {
  return nameInBackup(definition) !== definition.name;
}

export function serviceMounts(service: Pick<Definition, 'value'>) {
  return listAt(service.value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Mounts');
}

/** Returns the source that a service mounts at a path. Undefined if there is no mount, or it has no name. */
export function mountSourceAt(service: Definition, path: string): string | undefined {
  const mount = serviceMounts(service).find((one) => isSamePath(textAt(one, 'Target'), path));
  return textAt(mount, 'Source') || undefined;
}

/** Compares paths, ignoring trailing slashes. */
export function isSamePath(one: string | undefined, other: string): boolean {
  return one !== undefined && one.replace(/\/+$/, '') === other.replace(/\/+$/, '');
}

/** Whether any service or container mounts a volume by exactly this name. */
export function isMountedByName(definitions: readonly Definition[], volume: string): boolean {
  return definitions.some(
    (one) =>
      containerVolumes(one.value).includes(volume) ||
      serviceMounts(one).some((mount) => textAt(mount, 'Source') === volume),
  );
}

/** Describes which service mounts a restored volume that had no name. */
export function unnamedMountText(
  { service, path }: MountedBy,
  isRestored: boolean,
  name = service,
): string {
  return isRestored
    ? `The service ${name} mounts it at ${path}.`
    : `No service mounts it yet: ${service} used it at ${path}.`;
}

export const UNKNOWN_SERVICE_NOTE =
  'It has no name, and the backup does not show which service used it: no service will mount it.';

/** Adds to an unnamed volume's change how its service will use it. Call it when all changes are decided. */
export function withUnnamedNote(
  change: DefinitionChange,
  definition: Definition,
  source: RestoreSource,
  changes: readonly DefinitionChange[],
): DefinitionChange {
  const { id, action, chosen } = change;
  if (change.kind !== 'volume' || !chosen || isScratchVolume(id, source)) return change;
  const user = source.manifest.volumes.find((one) => one.id === id)?.mountedBy;
  const add = (text: string) => ({
    ...change,
    reason: [change.reason, text].filter((part) => part !== undefined).join(' '),
  });
  if (user === undefined) {
    const isLost =
      isUnnamedVolume(definition.name) && !isMountedByName(source.definitions, definition.name);
    return isActiveChange(change) && isLost ? add(UNKNOWN_SERVICE_NOTE) : change;
  }
  const service = changes.find((one) => one.id === `service/${user.service}`);
  if (hasNewName(definition)) {
    if (action === 'cannot' || action === 'conflict') return change;
    const isRestored =
      service?.chosen === true && (isActiveChange(service) || service.action === 'leave');
    return add(unnamedMountText(user, isRestored, service?.target));
  }
  const isStopped = changes.some((one) => isActiveChange(one) && one.stops?.includes(user.service));
  if (action !== 'leave' || !isStopped) return change;
  return {
    ...change,
    action: 'cannot',
    code: BLOCKER_CODES.dependencyMissing,
    reason: `It has no name, so it is deleted when the service ${user.service} stops. Restore the service as well, with "replace".`,
  };
}
