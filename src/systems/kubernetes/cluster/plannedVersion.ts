import type { KubernetesObject } from '../objects/object';
import { type Cluster, isBeingDeleted, type Located, orRefusal, Refusal } from './cluster';
import { versionOf } from './differences';

const ATTEMPTS = 8;

/**
 * Only these are deleted to change an immutable field, because no data goes with them. Pods that no longer fit a
 * selector would run for good, so they are deleted too. A StatefulSet may own its claims.
 */
const DELETIONS: Readonly<Record<string, 'Orphan' | 'Background'>> = {
  configmaps: 'Orphan',
  secrets: 'Orphan',
  services: 'Background',
  'deployments.apps': 'Background',
  'daemonsets.apps': 'Background',
  'statefulsets.apps': 'Orphan',
  'rolebindings.rbac.authorization.k8s.io': 'Orphan',
  'clusterrolebindings.rbac.authorization.k8s.io': 'Orphan',
  'storageclasses.storage.k8s.io': 'Orphan',
};

export function deletionOf({ ref }: Located): 'Orphan' | 'Background' | undefined {
  return DELETIONS[ref.resource];
}

export function changedRefusal(): Refusal {
  return new Refusal({
    status: 409,
    text: JSON.stringify({ message: 'it was changed after the plan was made' }),
  });
}

/**
 * Makes a write that names the object's resource version. Controllers change that with each new status, so the write
 * is repeated as long as nothing else has changed.
 *
 * @throws a `Refusal` with the status 409 if the object is no longer the planned one
 */
export async function onPlannedVersion<T>(
  cluster: Cluster,
  located: Located,
  planned: KubernetesObject,
  write: (current: KubernetesObject) => Promise<T>,
): Promise<T> {
  let current = planned;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const result = await orRefusal(write(current));
    if (!(result instanceof Refusal)) return result;
    if (result.status !== 409 && result.status !== 404) throw result;
    const found = await cluster.get(located);
    if (
      !found ||
      isBeingDeleted(found) ||
      versionOf(located.ref, found) !== versionOf(located.ref, planned)
    )
      break;
    if (result.status === 404) throw result;
    current = found;
  }
  throw changedRefusal();
}
