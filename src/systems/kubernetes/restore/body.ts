import { type JsonObject, listAt, objectAt, pickKeys, textAt } from '../../shared/jsonValues';
import type { KubernetesObject } from '../objects/object';
import { isNew, markField, markOf } from './mark';
import { withJobSelector } from './resources/jobs';
import { isCustom } from '../objects/known';
import type { Step } from './step';
import { MARK } from '../objects/marks';

/**
 * The first write of a step. It names no owner of the backup, because the garbage collector deletes an object whose
 * owner's UID is gone.
 *
 * @param live the version that it replaces
 */
export function bodyOf(step: Step, live?: KubernetesObject): JsonObject {
  const { wanted, meanwhile, resource } = step;
  const { status, ...rest } = wanted;
  const field = markField(step);
  // What an interrupted restore has created still needs the backup's status.
  const isReplaced = !isNew({ ...step, live });
  const metadata = {
    ...pickKeys(wanted.metadata, 'name', 'generateName', 'namespace', 'labels', 'annotations'),
    ...pickKeys((live ?? wanted).metadata, 'finalizers'),
    ...(live && {
      ...pickKeys(live.metadata, 'uid', 'resourceVersion'),
      ownerReferences: keptOwners(wanted, live),
    }),
    ...(step.isSingleWrite !== true && {
      [field]: { ...objectAt(wanted.metadata, field), [MARK]: markOf(step, isReplaced) },
    }),
  };
  // Without a status subresource, the status is written with the rest. An existing one is newer than the backup's.
  const ownStatus = isCustom(resource) ? (live?.['status'] ?? status) : undefined;
  const body = {
    ...rest,
    metadata,
    ...(meanwhile && { spec: { ...objectAt(wanted, 'spec'), ...meanwhile } }),
    ...(ownStatus !== undefined && { status: ownStatus }),
  };
  return resource.id === 'jobs.batch' ? withJobSelector(body, live) : body;
}

function keptOwners(wanted: KubernetesObject, live: KubernetesObject) {
  const keyOf = (owner: unknown) => [textAt(owner, 'kind'), textAt(owner, 'name')].join('/');
  const keys = listAt(wanted.metadata, 'ownerReferences').map(keyOf);
  return listAt(live.metadata, 'ownerReferences').filter((owner) => keys.includes(keyOf(owner)));
}
