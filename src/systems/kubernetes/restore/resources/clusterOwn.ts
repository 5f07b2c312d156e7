import { listAt, textAt } from '../../../shared/jsonValues';
import { isGenerated } from '../../objects/generated';
import { pathOf } from '../../objects/paths';
import { isHelper } from '../../objects/pods';
import type { SourceObject } from '../step';
import { endOf } from './jobs';
import { CLAIMS } from '../../objects/known';

const OWN_RESOURCES = ['nodes', 'csinodes.storage.k8s.io', 'servicecidrs.networking.k8s.io'];

const OWN_PATHS = [
  'namespace/default/services/kubernetes',
  'namespace/default/endpoints/kubernetes',
  'namespace/default/endpointslices.discovery.k8s.io/kubernetes',
  'namespace/kube-public/configmaps/cluster-info',
  'namespace/kube-system/configmaps/extension-apiserver-authentication',
  'namespace/kube-system/configmaps/kube-apiserver-legacy-service-account-token-tracking',
  'cluster/priorityclasses.scheduling.k8s.io/system-cluster-critical',
  'cluster/priorityclasses.scheduling.k8s.io/system-node-critical',
];

/** Whether the cluster or one of its controllers makes the object by itself. */
export function isMadeByCluster({ ref, object }: Pick<SourceObject, 'ref' | 'object'>): boolean {
  const label = (name: string) => textAt(object.metadata, 'labels', name);
  const annotation = (name: string) => textAt(object.metadata, 'annotations', name);
  const isOfPod = listAt(object.metadata, 'ownerReferences').some(
    (owner) => textAt(owner, 'kind') === 'Pod',
  );
  return (
    isGenerated(ref, object) ||
    isHelper(object) ||
    OWN_RESOURCES.includes(ref.resource) ||
    OWN_PATHS.includes(pathOf(ref)) ||
    (ref.resource === CLAIMS && isOfPod) ||
    (label('kubernetes.io/bootstrapping') === 'rbac-defaults' &&
      annotation('rbac.authorization.kubernetes.io/autoupdate') === 'true') ||
    label('kube-aggregator.kubernetes.io/automanaged') !== undefined ||
    annotation('apf.kubernetes.io/autoupdate-spec') === 'true'
  );
}

/** A controller made it, but can't make it again: earlier revisions and runs. They come back with their owner. */
export function isHistory({ ref, object }: SourceObject): boolean {
  const isRevision = ['replicasets.apps', 'controllerrevisions.apps'].includes(ref.resource);
  return (
    (isRevision || (ref.resource === 'jobs.batch' && endOf(object) !== undefined)) &&
    isGenerated(ref, object)
  );
}
