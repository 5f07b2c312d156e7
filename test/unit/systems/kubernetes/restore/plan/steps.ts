import type { KubernetesObject } from '../../../../../../src/systems/kubernetes/objects/object';
import { pathOf } from '../../../../../../src/systems/kubernetes/objects/paths';
import type { Step } from '../../../../../../src/systems/kubernetes/restore/step';
import { objectOf, resourceOf } from '../../../../../support/kubernetes/archives';

/** The step that creates an object. */
export function stepOf(...args: Parameters<typeof objectOf>): Step {
  const made = objectOf(...args);
  const resource = resourceOf(made);
  const object = made as KubernetesObject;
  const ref = {
    resource: resource.id,
    name: made.metadata.name,
    namespace: made.metadata.namespace,
  };
  return {
    id: pathOf(ref),
    ref,
    resource,
    object,
    wanted: object,
    action: 'create',
    owners: new Map(),
    needs: [],
    notes: [],
  };
}
