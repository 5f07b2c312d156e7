import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import {
  type JsonObject,
  listAt,
  objectAt,
  pickKeys,
  textAt,
  valueAt,
} from '../../shared/jsonValues';
import type { KubernetesObject } from './object';
import { hasCondition } from './readiness';

export const PODS = { id: 'pods', apiVersion: 'v1', kind: 'Pod', namespaced: true };
export const JOBS = { id: 'jobs.batch', apiVersion: 'batch/v1', kind: 'Job', namespaced: true };
export const HELPER_LABEL = 'cluster-backup/helper';

export const isHelper = (object: JsonObject): boolean =>
  textAt(object, 'metadata', 'labels', HELPER_LABEL) !== undefined;
export const isRunning = (pod: JsonObject): boolean => textAt(pod, 'status', 'phase') === 'Running';
export const isReady = (pod: JsonObject): boolean => hasCondition(pod, 'Ready');
export const hasEnded = (pod: JsonObject): boolean =>
  ['Succeeded', 'Failed'].includes(textAt(pod, 'status', 'phase') ?? '');

/** Of a pod, or of a workload's pods. */
export function podSpecOf(object: JsonObject): JsonObject {
  return objectAt(podTemplateOf(object), 'spec');
}

function podTemplateOf(object: JsonObject): JsonObject {
  const workload = valueAt(object, 'spec', 'jobTemplate') ?? object;
  return objectAt(valueAt(workload, 'spec', 'template') ?? workload);
}

/** The containers that keep running. An init container that is restarted is a sidecar, and counts too. */
export function containersOf(object: JsonObject): JsonObject[] {
  const spec = podSpecOf(object);
  const isSidecar = (one: unknown) => textAt(one, 'restartPolicy') === 'Always';
  const all = [...listAt(spec, 'containers'), ...listAt(spec, 'initContainers').filter(isSidecar)];
  return all.map((one) => objectAt(one));
}

export function statusOf(pod: KubernetesObject, container: JsonObject): JsonObject {
  return objectAt(
    ['containerStatuses', 'initContainerStatuses']
      .flatMap((key) => listAt(pod, 'status', key))
      .find((one) => textAt(one, 'name') === textAt(container, 'name')),
  );
}

export function claimsOf(object: JsonObject): string[] {
  return listAt(podSpecOf(object), 'volumes').flatMap(
    (one) => textAt(one, 'persistentVolumeClaim', 'claimName') ?? [],
  );
}

export function controllerOf({ metadata }: KubernetesObject): JsonObject {
  return objectAt(
    listAt(metadata, 'ownerReferences').find((owner) => valueAt(owner, 'controller') === true),
  );
}

/** A name that outlasts the pod. A StatefulSet's pods have their own data, and keep their names. */
export function lastingNameOf(pod: KubernetesObject): string {
  const { kind, name } = controllerOf(pod);
  if (kind !== 'ReplicaSet' || typeof name !== 'string') return pod.metadata.name;
  return name.replace(`-${textAt(pod.metadata, 'labels', 'pod-template-hash') ?? '/'}`, '');
}

const json = z.record(z.string(), z.json());

const ownerSchema = z.object({ uid: z.int(), gid: z.int() });
export type Owner = z.infer<typeof ownerSchema>;

/** What a helper takes from the pod that uses a claim. */
export const claimUserSchema = z.object({
  pod: z.string(),
  runAsUser: z.int().optional(),
  runAsGroup: z.int().optional(),
  /** Without `runAsUser`. Only newer runtimes report it. */
  imageUser: ownerSchema.optional(),
  fsGroup: z.int().optional(),
  supplementalGroups: z.array(z.int()).optional(),
  seLinuxOptions: z
    .object({ level: z.string().default(''), type: z.string().optional() })
    .optional(),
  nodeSelector: json.optional(),
  nodeAffinity: json.optional(),
  tolerations: z.array(json).optional(),
  /** Where the pod ran. */
  node: z.string().optional(),
  labels: z.record(z.string(), z.string()).optional(),
  podAntiAffinity: json.optional(),
  topologySpreadConstraints: z.array(json).optional(),
});
export type ClaimUser = z.infer<typeof claimUserSchema>;

/** Undefined if it is not known. */
export const uidOfUser = (user: ClaimUser | undefined) => user?.runAsUser ?? user?.imageUser?.uid;

function containerWith(pod: KubernetesObject, claim: string): JsonObject {
  const spec = podSpecOf(pod);
  const volume = listAt(spec, 'volumes').find(
    (one) => textAt(one, 'persistentVolumeClaim', 'claimName') === claim,
  );
  // A StatefulSet names its own claims TEMPLATE-SET-NUMBER.
  const name =
    textAt(volume, 'name') ?? claim.slice(0, claim.lastIndexOf(`-${pod.metadata.name}-`));
  return objectAt(
    containersOf(pod).find((one) =>
      listAt(one, 'volumeMounts').some((mount) => textAt(mount, 'name') === name),
    ),
  );
}

export function claimUserOf(pod: KubernetesObject, container: JsonObject): ClaimUser {
  const spec = podSpecOf(pod);
  return claimUserSchema.parse({
    pod: pod.metadata.name,
    ...objectAt(spec, 'securityContext'),
    ...objectAt(container, 'securityContext'),
    ...objectAt(spec, 'affinity'),
    ...pickKeys(spec, 'nodeSelector', 'tolerations', 'topologySpreadConstraints'),
    ...pickKeys(objectAt(podTemplateOf(pod), 'metadata'), 'labels'),
    ...defined({ node: textAt(spec, 'nodeName') }),
  });
}

/** @param object a pod or a workload. A StatefulSet has one pod for each of its own claims */
export function userOfClaim(object: KubernetesObject, claim: string): ClaimUser {
  const { name } = object.metadata;
  const container = containerWith(object, claim);
  const user = claimUserOf(object, container);
  const started = ownerSchema.safeParse(valueAt(statusOf(object, container), 'user', 'linux'));
  if (user.runAsUser === undefined && started.success) user.imageUser = started.data;
  if (claimsOf(object).includes(claim)) return user;
  return { ...user, pod: `${name}${claim.slice(claim.lastIndexOf('-'))}` };
}
