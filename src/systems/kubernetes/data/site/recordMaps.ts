import { RECORD_LABEL } from '../../objects/generated';
import { urlOf } from '../../objects/resource';
import { kubernetesErrors } from '../../errors';
import { agentRightsAdvice } from '../../cluster/agentRights';
import { type Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';

export const CONFIG_MAPS = {
  id: 'configmaps',
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespaced: true,
};
/** No tenant can write here, and it can't be deleted. */
export const TRUSTED = 'kube-system';

export interface Ref {
  namespace: string;
  name: string;
}

/** @throws StepError */
export async function assertMayRecord(cluster: Cluster, namespace: string): Promise<void> {
  for (const verb of ['list', 'create', 'patch', 'delete']) {
    if (await cluster.isDenied({ verb, resource: CONFIG_MAPS.id, namespace }))
      throw new StepError(
        `This user may not ${verb} the ConfigMap that records an unfinished restore. Grant the roles in docs/kubernetes-volumes.md.`,
      );
  }
}

/** Returns the refusal if the user lacks the right, and throws any other. */
export async function orDenial<T>(request: Promise<T>): Promise<T | Refusal> {
  const result = await orRefusal(request);
  if (result instanceof Refusal && result.status !== 403) throw recordError('read', result);
  return result;
}

export async function deleteMap(
  { client, signal }: Cluster,
  ref: Ref,
): Promise<Refusal | undefined> {
  const response = await client.send({ method: 'DELETE', path: urlOf(CONFIG_MAPS, ref), signal });
  return response.status < 300 || response.status === 404 ? undefined : new Refusal(response);
}

export async function putMap(
  cluster: Cluster,
  ref: Ref,
  id: string,
  data: Record<string, string>,
): Promise<Refusal | undefined> {
  const located = { resource: CONFIG_MAPS, ref: { resource: CONFIG_MAPS.id, ...ref } };
  const body = {
    metadata: { name: ref.name, labels: { [RECORD_LABEL]: id } },
    data,
  };
  let result = await orRefusal(cluster.patch(located, body));
  if (result instanceof Refusal && result.status === 404)
    result = await orRefusal(cluster.create(located, body));
  return result instanceof Refusal ? result : undefined;
}

/** Nothing can be written or started in a namespace that is missing or being deleted. */
export function lacksNamespace({ status, fields }: Refusal): boolean {
  return status === 404 || (status === 403 && fields.includes('metadata.namespace'));
}

export function recordError(action: string, { status, message }: Refusal) {
  const text = `The ConfigMap that records an unfinished restore could not be ${action}: ${message}.`;
  return status >= 500
    ? kubernetesErrors.failed({ message: text })
    : kubernetesErrors.denied({
        message: text,
        next:
          agentRightsAdvice(message) ??
          `Allow ConfigMaps with the label ${RECORD_LABEL} in that namespace: see docs/kubernetes-volumes.md.`,
      });
}
