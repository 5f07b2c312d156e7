import * as z from 'zod';
import { parseJson } from '../../../../core/util/parseJson';
import type { JsonObject } from '../../../shared/jsonValues';
import { type Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import { NODES } from '../../objects/nodes';
import type { KubernetesObject } from '../../objects/object';
import { type Resource, urlOf } from '../../objects/resource';

const listSchema = z.object({ items: z.array(z.record(z.string(), z.json())) });

/** Returns undefined if the server refuses. */
export async function withField(
  { client, signal }: Cluster,
  resource: Resource,
  namespace: string | undefined,
  fieldSelector: string,
): Promise<JsonObject[] | undefined> {
  const path = urlOf(resource, { namespace });
  const { status, text } = await client.send({ path, query: { fieldSelector }, signal });
  return status === 200 ? parseJson(text, listSchema)?.items : undefined;
}

/**
 * The roles for a backup may list but not get, and those for one namespace may only get it.
 *
 * @returns undefined if it is missing, or if this user may do neither
 * @throws Refusal for any other error
 */
export async function lookUp(
  cluster: Cluster,
  resource: Resource,
  name: string,
  namespace?: string,
): Promise<JsonObject | undefined> {
  const listed = await withField(cluster, resource, namespace, `metadata.name=${name}`);
  if (listed !== undefined) return listed[0];
  return unlessDenied(cluster.get({ resource, ref: { resource: resource.id, namespace, name } }));
}

/** Returns undefined if this user may not list them. */
export function listNodes(cluster: Cluster): Promise<KubernetesObject[] | undefined> {
  return unlessDenied(cluster.list(NODES));
}

async function unlessDenied<T>(request: Promise<T>): Promise<T | undefined> {
  const result = await orRefusal(request);
  if (!(result instanceof Refusal)) return result;
  if (result.status === 403) return undefined;
  throw result;
}
