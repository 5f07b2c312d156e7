import { posix } from 'node:path';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import { volumeId } from '../archive/storedData';
import type { KubernetesObject } from '../objects/object';
import { podSpecOf, containersOf } from '../objects/pods';

/** The types of volumes that a pod can write to, and that no backup contains. */
const UNSAVED_VOLUMES = ['emptyDir', 'hostPath', 'ephemeral', 'nfs'];

/** A claim that a container can write to. */
export interface ClaimMount {
  id: string;
  /** The container is that of a pod, not of a template. */
  isInUse: boolean;
  /** The paths in the container at which volumes without a backup lie inside the claim. */
  inner: string[];
}

/** @param object a pod or a workload. Of a StatefulSet's own claims, the first stands for all */
export function claimMountsOf(object: KubernetesObject): ClaimMount[] {
  const { namespace = '', name: workload } = object.metadata;
  const spec = podSpecOf(object);
  const own = listAt(object, 'spec', 'volumeClaimTemplates').map((template) => {
    const name = textAt(template, 'metadata', 'name') ?? '';
    return { name, persistentVolumeClaim: { claimName: `${name}-${workload}-0` } };
  });
  const volumes = new Map(
    [...listAt(spec, 'volumes'), ...own].map((one) => [textAt(one, 'name'), one]),
  );
  return containersOf(object).flatMap((container) => {
    const mounts = listAt(container, 'volumeMounts')
      .filter((mount) => valueAt(mount, 'readOnly') !== true)
      .map((mount) => ({
        path: posix.join('/', textAt(mount, 'mountPath') ?? '', '/'),
        volume: volumes.get(textAt(mount, 'name')),
      }));
    const unsaved = mounts.filter(({ volume }) =>
      UNSAVED_VOLUMES.some((type) => valueAt(volume, type) !== undefined),
    );
    return mounts.flatMap(({ path, volume }) => {
      const claim = textAt(volume, 'persistentVolumeClaim', 'claimName');
      if (!claim || valueAt(volume, 'persistentVolumeClaim', 'readOnly') === true) return [];
      return {
        id: volumeId({ namespace, claim }),
        isInUse: object['kind'] === 'Pod',
        inner: unsaved.flatMap((one) => (one.path.startsWith(path) ? one.path.slice(0, -1) : [])),
      };
    });
  });
}
