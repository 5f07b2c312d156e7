import { listAt, objectAt, pickKeys } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { uidOf } from '../../cluster/cluster';

const LIMIT_RANGER = 'kubernetes.io/limit-ranger';

/** Takes over what a pod got from its account or a LimitRange when it was created again. */
export function keepAdmitted(wanted: KubernetesObject, live: KubernetesObject): void {
  if (uidOf(wanted) === uidOf(live)) return;
  const spec = objectAt(wanted, 'spec');
  const liveSpec = objectAt(live, 'spec');
  if (spec['imagePullSecrets'] === undefined)
    Object.assign(spec, pickKeys(liveSpec, 'imagePullSecrets'));
  const annotation = pickKeys(objectAt(live.metadata, 'annotations'), LIMIT_RANGER);
  if (annotation[LIMIT_RANGER] === undefined) return;
  wanted.metadata['annotations'] = { ...objectAt(wanted.metadata, 'annotations'), ...annotation };
  for (const list of ['containers', 'initContainers']) {
    for (const [at, container] of listAt(spec, list).entries()) {
      const own = objectAt(container, 'resources');
      const admitted = objectAt(listAt(liveSpec, list)[at], 'resources');
      for (const field of ['requests', 'limits'].filter((one) => one in admitted))
        own[field] = { ...objectAt(admitted, field), ...objectAt(own, field) };
    }
  }
}
