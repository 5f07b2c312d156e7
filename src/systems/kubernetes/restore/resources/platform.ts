import { isDeepStrictEqual } from 'node:util';
import {
  deleteKey,
  type JsonObject,
  listAt,
  objectAt,
  pickKeys,
  textAt,
  valueAt,
} from '../../../shared/jsonValues';
import { CLAIMS, VOLUMES } from '../../objects/known';
import { OF_MACHINES, REQUESTS } from '../../objects/neverRestored';
import type { Planning } from '../planning';
import { note, omit, type SourceObject, type Step } from '../step';
import { podSpecOf } from '../../objects/pods';
import type { ObjectRef } from '../../objects/paths';
import { isHistory } from './clusterOwn';

/** Second APIs for objects that are stored as another resource. */
const VIEWS =
  /^(projects\.project|\w+\.authorization|(images|imagetags|imagestreamtags)\.image)\.openshift\.io$|^\w+\.projectcalico\.org$/;
const NODE_SECRETS = /\.node-password\.(k3s|rke2)$|^(k3s|rke2)-serving$/;
const PUBLISHED_CAS = ['openshift-service-ca.crt', 'istio-ca-root-cert'];
const PULL_SECRET = /-dockercfg-[a-z\d]{5}$/;

/** Whether the object describes the cluster's machines, or the platform makes its own with other content. */
export function belongsToPlatform({ ref, object }: Pick<SourceObject, 'ref' | 'object'>): boolean {
  const { resource, namespace, name } = ref;
  const has = (key: string) => textAt(object.metadata, 'annotations', key) !== undefined;
  const isOwnedBy = (kind: string) =>
    listAt(object.metadata, 'ownerReferences').some(
      (owner) => textAt(owner, 'kind') === kind && textAt(owner, 'apiVersion') === 'v1',
    );
  if (resource === VOLUMES.id || resource === CLAIMS) return false;
  if (isOwnedBy('Node') || OF_MACHINES.includes(resource) || REQUESTS.includes(resource))
    return true;
  if (resource === 'configmaps') return PUBLISHED_CAS.includes(name);
  if (resource !== 'secrets')
    return VIEWS.test(resource) && !resource.startsWith('rolebindingrestrictions.');
  const isOfAccount =
    isOwnedBy('ServiceAccount') ||
    has('kubernetes.io/service-account.name') ||
    has('openshift.io/internal-registry-auth-token.service-account');
  return (
    (namespace === 'kube-system' && NODE_SECRETS.test(name)) ||
    (isOfAccount && textAt(object, 'type')?.startsWith('kubernetes.io/docker') === true) ||
    textAt(object.metadata, 'annotations', 'kubernetes.io/created-by') ===
      'openshift.io/create-dockercfg-secrets' ||
    has('service.beta.openshift.io/originating-service-name')
  );
}

/** What controllers and network drivers note about the running object. */
const FILLED_ANNOTATIONS =
  /^(openshift\.io\/internal-registry-pull-secret-ref|cloud\.google\.com\/neg-status|field\.cattle\.io\/publicEndpoints|k8s\.ovn\.org\/pod-networks|k8s\.v1\.cni\.cncf\.io\/networks?-status|cni\.projectcalico\.org\/(podIPs?|containerID))$/;
/** Admission derives them from a pod's classes, and refuses other values. */
const FILLED_IN_PODS = ['priority', 'preemptionPolicy', 'overhead'];

type Adapted = Pick<Step, 'ref' | 'wanted' | 'live' | 'isCopy'>;

/** Replaces what the old cluster had filled in with what this one has, or leaves it to be filled in. */
export function takeFilledIn(step: Adapted, planning?: Planning): void {
  const { ref, wanted, live, isCopy } = step;
  const asLive = (path: string[], keys: string[]) => {
    const parent = objectAt(wanted, ...path);
    for (const key of keys) deleteKey(parent, key);
    return Object.assign(parent, pickKeys(objectAt(live, ...path), ...keys));
  };
  const path = ['metadata', 'annotations'];
  const filled = Object.keys({ ...objectAt(wanted, ...path), ...objectAt(live, ...path) }).filter(
    (key) => FILLED_ANNOTATIONS.test(key),
  );
  if (filled.length > 0) wanted.metadata['annotations'] = asLive(path, filled);
  if (ref.resource === 'pods') {
    asLive(['spec'], FILLED_IN_PODS);
    adaptPullSecrets(step, ['spec'], 'imagePullSecrets', planning);
  }
  if (ref.resource === 'serviceaccounts')
    for (const field of ['secrets', 'imagePullSecrets'])
      adaptPullSecrets(step, [], field, planning);
  // OpenShift derives it from the namespace and the cluster's domain.
  if (isCopy && textAt(wanted, ...path, 'openshift.io/host.generated') === 'true')
    asLive(['spec'], ['host']);
}

function adaptPullSecrets(step: Adapted, path: string[], field: string, planning?: Planning): void {
  const isOfPlatform = (entry: unknown) => {
    const name = textAt(entry, 'name') ?? '';
    const secret = planning?.stepAt({ ...step.ref, resource: 'secrets', name });
    return secret ? belongsToPlatform(secret) : PULL_SECRET.test(name);
  };
  const parent: JsonObject = objectAt(step.wanted, ...path);
  const own = listAt(parent, field).filter((one) => !isOfPlatform(one));
  const live = listAt(step.live, ...path, field);
  const isEqual = isDeepStrictEqual(
    live.filter((one) => !isOfPlatform(one)),
    own,
  );
  const entries = isEqual ? live : [...own, ...live.filter(isOfPlatform)];
  if (entries.length > 0) parent[field] = entries;
  else deleteKey(parent, field);
}

/** Created again, such an object would take a snapshot of today's data under the old name. */
export function adaptSnapshot(step: Step): void {
  const source = (field: string) => valueAt(step.wanted, 'spec', 'source', field);
  if (step.live === undefined && (source('persistentVolumeClaimName') ?? source('volumeHandle')))
    omit(step, 'It would take a new snapshot, instead of bringing back the old one.', 'snapshot');
}

export const PRIORITY_CLASSES = 'priorityclasses.scheduling.k8s.io';

export function priorityClassOf(workload: JsonObject): ObjectRef | undefined {
  const name = textAt(podSpecOf(workload), 'priorityClassName');
  return name ? { resource: PRIORITY_CLASSES, name } : undefined;
}

/** The server accepts a workload with any class, and then refuses its pods. */
export async function noteMissingPriority(step: Step, planning: Planning): Promise<void> {
  const name = isHistory(step) ? undefined : priorityClassOf(step.wanted)?.name;
  if (!name || planning.stepAt({ resource: PRIORITY_CLASSES, name })?.action === 'create') return;
  if ((await planning.list(PRIORITY_CLASSES))?.every(({ metadata }) => metadata.name !== name))
    note(step, `Its priority class ${name} does not exist.`, 'priorityClass');
}
