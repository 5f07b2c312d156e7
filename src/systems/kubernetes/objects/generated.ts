import { type JsonObject, listAt, textAt, valueAt } from '../../shared/jsonValues';
import type { ObjectRef } from './paths';

const ALWAYS = [
  'events',
  'events.events.k8s.io',
  'leases.coordination.k8s.io',
  'ipaddresses.networking.k8s.io',
  'certificatesigningrequests.certificates.k8s.io',
  'volumeattachments.storage.k8s.io',
  'csinodes.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'resourceslices.resource.k8s.io',
];

const IF_CONTROLLED = [
  'pods',
  'replicasets.apps',
  'controllerrevisions.apps',
  'endpointslices.discovery.k8s.io',
];

const ENDPOINTS = ['endpoints', 'endpointslices.discovery.k8s.io'];

/** On the ConfigMaps that record an unfinished restore. */
export const RECORD_LABEL = 'cluster-backup/restore';

export const isRestoreRecord = (object: JsonObject): boolean =>
  textAt(object, 'metadata', 'labels', RECORD_LABEL) !== undefined;

/** Whether Kubernetes' own controllers make the object and keep changing it. */
export function isGenerated({ resource, namespace, name }: ObjectRef, object: JsonObject): boolean {
  // The API servers list their own addresses in these.
  if (namespace === 'default' && name === 'kubernetes' && ENDPOINTS.includes(resource)) return true;
  const owners = listAt(object, 'metadata', 'ownerReferences');
  const controller = textAt(
    owners.find((owner) => valueAt(owner, 'controller') === true),
    'kind',
  );
  switch (resource) {
    case 'secrets':
    case 'persistentvolumeclaims':
      return false;
    case 'configmaps':
      return name === 'kube-root-ca.crt' || isRestoreRecord(object);
    case 'jobs.batch':
      return controller === 'CronJob';
    case 'endpoints':
      return isOfSelector(object);
    default:
      return (
        ALWAYS.includes(resource) ||
        (controller !== undefined && IF_CONTROLLED.includes(resource)) ||
        owners.some((owner) => textAt(owner, 'kind') === 'Pod')
      );
  }
}

/** The label exists since Kubernetes 1.33. */
function isOfSelector(endpoints: JsonObject): boolean {
  const field = (...path: string[]) => textAt(endpoints, 'metadata', ...path);
  return (
    field('labels', 'endpoints.kubernetes.io/managed-by') === 'endpoint-controller' ||
    field('annotations', 'endpoints.kubernetes.io/last-change-trigger-time') !== undefined ||
    listAt(endpoints, 'metadata', 'managedFields').some(
      (one) => textAt(one, 'manager') === 'kube-controller-manager',
    )
  );
}
