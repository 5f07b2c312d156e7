import { coreErrors } from '../../../../core/errors';
import { deleteKey } from '../../../shared/jsonValues';
import { isReleaseRecord } from '../../objects/helm';
import { pathOf } from '../../objects/paths';
import { renameRecord } from './helmRecord';
import { type Namespaces, renamedObject, typeOf } from './renamedObject';
import { isMadeByCluster } from '../resources/clusterOwn';
import { isCustom, VOLUMES } from '../../objects/known';
import { claimOfVolume } from '../resources/volumes';
import type { SourceObject } from '../step';

/**
 * Adapts objects to the new names of their namespaces. Leaves out their volumes, which stay with the original.
 *
 * @throws if two objects would get the same name
 */
export function renamed(objects: SourceObject[], namespaces: Namespaces): SourceObject[] {
  const names = new Map([...namespaces].filter(([from, to]) => from !== to));
  if (names.size === 0) return objects;
  const namespacedTypes = new Set(
    objects.flatMap(({ resource }) => (resource.namespaced ? typeOf(resource) : [])),
  );
  const byPath = new Map<string, SourceObject>();
  for (const source of objects) {
    const claim = source.ref.resource === VOLUMES.id ? claimOfVolume(source.object) : undefined;
    if (names.has(claim?.namespace ?? '')) continue;
    const object = renamedObject(source.object, names);
    const { name, namespace } = object.metadata;
    const copy = { ...source, object, ref: { ...source.ref, name, namespace } };
    // Such as the Service `kubernetes`, which is recognized by its namespace.
    if (isMadeByCluster(source) && !isMadeByCluster(copy)) continue;
    if (isRenamed(copy)) {
      if (isReleaseRecord(copy.ref)) renameRecord(copy, names, namespacedTypes);
      // The status names what an operator has made for the original. If the copy kept it, deleting the copy would
      // delete that too.
      if (isCustom(copy.resource)) deleteKey(object, 'status');
    }
    const path = pathOf(copy.ref);
    const other = byPath.get(path);
    if (other !== undefined) {
      throw coreErrors.unsupported({
        message: `${other.id} and ${source.id} would both be restored as ${path}.`,
        next: 'Choose another name, or restore one namespace at a time.',
      });
    }
    byPath.set(path, copy);
  }
  return [...byPath.values()];
}

export function isRenamed({ id, ref }: SourceObject): boolean {
  return id !== pathOf(ref);
}
