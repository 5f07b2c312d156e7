import { posix } from 'node:path';
import * as z from 'zod';
import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../shared/jsonValues';
import type { KubernetesObject } from './object';
import { claimUserOf, claimUserSchema, podSpecOf, statusOf } from './pods';

export interface Mount {
  target: string;
  /** Undefined for other volumes, and for a claim that the container can only read. */
  claim: string | undefined;
  /** The mounted folder in the volume. Undefined if only the kubelet knows it. */
  path: string | undefined;
}

/** What a temporary pod for a database takes from the pod of its server. */
export const serverPodSchema = z.object({
  user: claimUserSchema,
  pullSecrets: z.array(z.string()),
  pullPolicy: z.string().optional(),
  isReadOnly: z.boolean(),
});
export type ServerPod = z.infer<typeof serverPodSchema>;

/** Whether a container of a pod has failed, and does not run. */
export function hasFailed(pod: KubernetesObject, container: JsonObject): boolean {
  const status = statusOf(pod, container);
  const codes = ['state', 'lastState'].map((key) => valueAt(status, key, 'terminated', 'exitCode'));
  return valueAt(status, 'state', 'running') === undefined && Number(codes[0] ?? codes[1]) > 0;
}

/** @param pod the name of the pod, after which a StatefulSet names its own claims */
export function mountsOf(object: KubernetesObject, container: JsonObject, pod: string): Mount[] {
  const own = listAt(object, 'spec', 'volumeClaimTemplates').map((template) => {
    const name = textAt(template, 'metadata', 'name') ?? '';
    return { name, persistentVolumeClaim: { claimName: `${name}-${pod}` } };
  });
  const volumes = [...own, ...listAt(podSpecOf(object), 'volumes')];
  return listAt(container, 'volumeMounts').map((mount) => {
    const volume = volumes.find((one) => textAt(one, 'name') === textAt(mount, 'name'));
    const source = objectAt(volume, 'persistentVolumeClaim');
    const isReadOnly = [mount, source].some((one) => valueAt(one, 'readOnly') === true);
    const plain = (key: string) => posix.resolve('/', textAt(mount, key) ?? '');
    return {
      target: plain('mountPath'),
      claim: isReadOnly ? undefined : textAt(source, 'claimName'),
      path: textAt(mount, 'subPathExpr') ? undefined : plain('subPath').slice(1),
    };
  });
}

export function serverPodOf(object: KubernetesObject, container: JsonObject): ServerPod {
  return {
    user: claimUserOf(object, container),
    pullSecrets: listAt(podSpecOf(object), 'imagePullSecrets').flatMap(
      (one) => textAt(one, 'name') ?? [],
    ),
    pullPolicy: textAt(container, 'imagePullPolicy'),
    isReadOnly: valueAt(container, 'securityContext', 'readOnlyRootFilesystem') === true,
  };
}
