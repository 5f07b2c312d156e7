import {
  isEmpty,
  isObject,
  type JsonObject,
  listAt,
  objectAt,
  omitKeys,
  pickKeys,
  textAt,
  valueAt,
} from '../../shared/jsonValues';
import type { ObjectRef } from './paths';

const CONTROLLERS_ANNOTATIONS = [
  'deployment.kubernetes.io/revision',
  'cluster-backup/filling',
  'cluster-backup/filled-from',
  'deprecated.daemonset.template.generation',
  'batch.kubernetes.io/job-tracking',
  'control-plane.alpha.kubernetes.io/leader',
  'kubernetes.io/service-account.uid',
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
  'volume.beta.kubernetes.io/storage-provisioner',
];

const JOB_LABELS = ['controller-uid', 'job-name'].flatMap((name) => [
  name,
  `batch.kubernetes.io/${name}`,
]);

/** What people have set: an object without what controllers change, or what differs after a correct restore. */
export function portableOf({ resource }: ObjectRef, object: JsonObject): JsonObject {
  const metadata = pickKeys(
    objectAt(object, 'metadata'),
    'name',
    'namespace',
    'labels',
    'annotations',
    'finalizers',
  );
  const owners = listAt(object, 'metadata', 'ownerReferences').map((owner) =>
    omitKeys(objectAt(owner), 'uid'),
  );
  let portable: JsonObject = {
    ...omitKeys(object, 'status'),
    metadata: { ...metadata, ...(owners.length > 0 && { ownerReferences: owners }) },
  };
  const drop = (path: string[], ...keys: string[]) => {
    portable = without(portable, path, keys);
  };
  drop(['metadata', 'annotations'], ...CONTROLLERS_ANNOTATIONS);
  // Servers before 1.34 send it as null.
  drop(['spec', 'template', 'metadata'], 'creationTimestamp');
  if (resource === 'cronjobs.batch') {
    drop(['spec', 'jobTemplate', 'metadata'], 'creationTimestamp');
    drop(['spec', 'jobTemplate', 'spec', 'template', 'metadata'], 'creationTimestamp');
  }
  const claims = listAt(object, 'spec', 'volumeClaimTemplates');
  if (resource === 'statefulsets.apps' && claims.length > 0) {
    const volumeClaimTemplates = claims.map((claim) =>
      without(pickKeys(objectAt(claim), 'metadata', 'spec'), ['metadata'], ['creationTimestamp']),
    );
    portable['spec'] = { ...objectAt(portable, 'spec'), volumeClaimTemplates };
  }
  if (resource === 'persistentvolumes') drop(['spec', 'claimRef'], 'uid', 'resourceVersion');
  if (resource === 'pods') drop(['spec'], 'nodeName');
  if (resource === 'clusterroles.rbac.authorization.k8s.io' && 'aggregationRule' in object)
    drop([], 'rules');
  if (resource === 'secrets' && textAt(object, 'type') === 'kubernetes.io/service-account-token') {
    drop(['data'], 'token', 'ca.crt', 'namespace');
    drop(['metadata', 'labels'], 'kubernetes.io/legacy-token-last-used');
  }
  if (resource === 'jobs.batch' && valueAt(object, 'spec', 'manualSelector') !== true) {
    drop(['spec'], 'selector');
    drop(['metadata', 'labels'], ...JOB_LABELS);
    drop(['spec', 'template', 'metadata', 'labels'], ...JOB_LABELS);
  }
  return portable;
}

/** Copies only the objects along the path, and leaves out those that end up empty. */
function without(parent: JsonObject, [first, ...rest]: string[], keys: string[]): JsonObject {
  if (first === undefined) return omitKeys(parent, ...keys);
  const child = parent[first];
  if (!isObject(child)) return parent;
  const left = without(child, rest, keys);
  return isEmpty(left) ? omitKeys(parent, first) : { ...parent, [first]: left };
}
