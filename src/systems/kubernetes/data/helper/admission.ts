import { randomBytes, randomUUID } from 'node:crypto';
import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import { volumeId } from '../../archive/storedData';
import { Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import { kubernetesErrors } from '../../errors';
import type { KubernetesObject } from '../../objects/object';
import { JOBS, PODS } from '../../objects/pods';
import type { DataRun } from '../dataRun';
import {
  containerNameOf,
  helperPod,
  type HelperRequest,
  type Identity,
  refusedError,
} from './helperPod';
import { lookUp } from './lookUp';

const NAMESPACES = { id: 'namespaces', apiVersion: 'v1', kind: 'Namespace', namespaced: false };

export const newHelperName = () => `cluster-backup-${randomBytes(5).toString('hex')}`;

/** The Job is an owner, but not the controller, which would release a pod that it has not made. */
export const ownerReferenceTo = (name: string, uid: string) => ({
  apiVersion: JOBS.apiVersion,
  kind: JOBS.kind,
  name,
  uid,
});

/** The dry run and the real request differ only in the owner's UID, so admission treats them alike. */
export async function createPod(
  cluster: Cluster,
  namespace: string,
  template: JsonObject,
  { name, uid }: { name: string; uid: string },
): Promise<KubernetesObject | string> {
  const metadata = {
    ...objectAt(template, 'metadata'),
    name,
    labels: { ...objectAt(template, 'metadata', 'labels'), 'job-name': name },
    ownerReferences: [ownerReferenceTo(name, uid)],
  };
  const pod = await orRefusal(
    cluster.create(
      { resource: PODS, ref: { resource: PODS.id, namespace, name } },
      { apiVersion: PODS.apiVersion, kind: PODS.kind, ...template, metadata },
    ),
  );
  // The name would make equal reasons differ.
  return pod instanceof Refusal ? pod.message.replace(/^pods "[^"]*" is forbidden: /, '') : pod;
}

/**
 * Returns a pod that the namespace admits, and that can start: as root if it may, or else as the user of the claim, or
 * else as the user that admission gives it.
 *
 * @throws `kubernetes.helperRefused`, `helperUnsafe`
 */
export async function admittedPod(
  run: DataRun,
  request: HelperRequest,
  name = newHelperName(),
): Promise<{ template: JsonObject; isRoot: boolean }> {
  const dryRun = new Cluster(run.cluster.client, run.cluster.signal, 'dryRun');
  const level = await defaultLevel(dryRun, request);
  const owner = run.helpers.owners.get(volumeId(request));
  let reason: string | undefined;
  for (const identity of identitiesOf(run, request)) {
    const template = helperPod({ ...request, owner }, run.settings, identity, level);
    const pod = await createPod(dryRun, request.namespace, template, { name, uid: randomUUID() });
    if (typeof pod === 'string') {
      // A quota is checked last, so the policies allow this user.
      if (pod.includes('exceeded quota')) throw refusedError(pod);
      if (identity !== 'assigned') reason = pod;
      continue;
    }
    const isRoot = uidOfPod(pod, request) === 0;
    if (isRoot && securityOf(pod, request)['runAsNonRoot'] === true) {
      reason ??= 'admission makes it both root and runAsNonRoot';
    } else if (isRoot || identity !== 'root') {
      assertHarmless(run, request, pod);
      return { template, isRoot };
    }
  }
  throw refusedError(reason ?? 'admission leaves it no user');
}

function identitiesOf({ helpers, settings }: DataRun, request: HelperRequest): Identity[] {
  // A database whose pod never starts as root needs no root here either.
  const needsNoRoot = request.database
    ? request.user?.runAsUser
    : helpers.squashed.has(volumeId(request)) ||
      valueAt(settings.claims?.pod?.spec, 'securityContext', 'runAsUser');
  return needsNoRoot ? ['user', 'assigned'] : ['root', 'user', 'assigned'];
}

/** OpenShift gives a namespace's pods one level, but not the pods that an administrator creates as root. */
async function defaultLevel(cluster: Cluster, { namespace, user }: HelperRequest) {
  if (user?.seLinuxOptions?.level) return undefined;
  const found = await lookUp(cluster, NAMESPACES, namespace);
  return textAt(found, 'metadata', 'annotations', 'openshift.io/sa.scc.mcs');
}

function securityOf(pod: JsonObject, request: HelperRequest): JsonObject {
  const own = listAt(pod, 'spec', 'containers').find(
    (one) => textAt(one, 'name') === containerNameOf(request),
  );
  return { ...objectAt(pod, 'spec', 'securityContext'), ...objectAt(own, 'securityContext') };
}

/** The images of restic and of databases name no user. */
export const uidOfPod = (pod: JsonObject, request: HelperRequest): number =>
  Number(securityOf(pod, request)['runAsUser'] ?? 0);

/** @throws `kubernetes.helperUnsafe` if this pod would change files that it must leave as they are */
export function assertHarmless(
  { helpers }: DataRun,
  request: HelperRequest,
  pod: JsonObject,
): void {
  if (request.cutsNetwork && valueAt(pod, 'spec', 'hostNetwork') === true)
    throw refusedError('admission gives it the network of its node');
  const harm = harmOf(pod, request, helpers.nodesWithoutSELinux);
  if (harm === undefined) return;
  throw kubernetesErrors.helperUnsafe({
    message: `The claim was not mounted, because its volume would be writable, and ${harm}.`,
  });
}

/** The kubelet applies neither an fsGroup nor a label to a read-only volume, and no container can write to it. */
export function harmOf(
  pod: JsonObject,
  request: HelperRequest,
  nodesWithoutSELinux: ReadonlySet<string>,
): string | undefined {
  const writable = listAt(pod, 'spec', 'volumes')
    .filter((one) => textAt(one, 'persistentVolumeClaim', 'claimName') === request.claim)
    .filter((one) => valueAt(one, 'persistentVolumeClaim', 'readOnly') !== true)
    .map((one) => textAt(one, 'name'));
  if (writable.length === 0) return undefined;
  const mayWrite = request.access === 'write' && request.isBeforeStop !== true;
  const other = ['initContainers', 'containers']
    .flatMap((key) => listAt(pod, 'spec', key))
    .filter((one) => textAt(one, 'name') !== containerNameOf(request))
    .find((one) =>
      listAt(one, 'volumeMounts').some(
        (mount) => writable.includes(textAt(mount, 'name')) && valueAt(mount, 'readOnly') !== true,
      ),
    );
  if (other !== undefined) return `the added container ${textAt(other, 'name') ?? ''} mounts it`;
  const { fsGroup, fsGroupChangePolicy } = objectAt(pod, 'spec', 'securityContext');
  if (typeof fsGroup === 'number') {
    if (!mayWrite) return "the helper's fsGroup would change the modes of its files";
    const isOwn = fsGroup === request.user?.fsGroup && fsGroupChangePolicy === 'OnRootMismatch';
    if (request.keepsFiles && !isOwn)
      return `the helper's fsGroup ${fsGroup} would change files that are not restored`;
  }
  if (mayWrite) return undefined;
  const level = textAt(securityOf(pod, request), 'seLinuxOptions', 'level');
  const keepsLabels =
    (Boolean(level) && level === request.user?.seLinuxOptions?.level) ||
    nodesWithoutSELinux.has(request.node ?? '');
  return keepsLabels ? undefined : 'SELinux may give its files another label';
}
