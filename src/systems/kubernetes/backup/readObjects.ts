import { isDeepStrictEqual } from 'node:util';
import pLimit from 'p-limit';
import { defined } from '../../../core/util/defined';
import { HOLLOW } from '../archive/gaps';
import { isCustom } from '../objects/known';
import { listObjects, type TakeObject } from '../api/list';
import { groupOf, type Resource, urlOf } from '../objects/resource';
import { reasonOf } from '../api/responses';
import type { Gap } from '../archive/layout';
import type { KubernetesClient } from '../connection/client';
import { type KubernetesObject, parseObject } from '../objects/object';
import { gapOf, NAMESPACES, PARALLEL_LISTS, type Survey } from '../cluster/survey';

/** The cluster no longer has the state that the backup was reading. */
export class MomentLostError extends Error {
  /** @param apart the resources that can't be listed at a version, so the next attempt must not ask for one */
  constructor(
    message: string,
    readonly apart: readonly string[] = [],
  ) {
    super(message);
  }
}

/** Compacted (410), or a CRD was deleted (404). */
const MOMENT_LOST = [410, 404];
/** Their lists are known to lack the spec: github.com/kubescape/storage. */
const HOLLOW_GROUPS = ['spdx.softwarecomposition.kubescape.io'];

/**
 * Reads the lists of a survey, and returns what could not be read.
 *
 * @throws MomentLostError
 */
export async function readObjects(
  client: KubernetesClient,
  { lists, unlisted, moment }: Pick<Survey, 'lists' | 'unlisted' | 'moment'>,
  takerOf: (resource: Resource) => TakeObject,
  signal: AbortSignal,
): Promise<Gap[]> {
  const gaps: Gap[] = [];
  for (const name of unlisted) {
    const response = await client.send({ path: urlOf(NAMESPACES, { name }), signal });
    const object = parseObject(response.text);
    if (object !== undefined)
      await takerOf(NAMESPACES)(object, Buffer.from(response.text.trimEnd()));
    else if (response.status === 404)
      gaps.push({ reason: 'notFound', resource: NAMESPACES.id, name });
    else gaps.push(gapOf({ resource: NAMESPACES, namespace: undefined }, response));
  }
  const apart = new Set<string>();
  await pLimit(PARALLEL_LISTS).map(lists, async ({ resource, namespace }) => {
    const at = moment?.except.includes(resource.id) ? undefined : moment?.resourceVersion;
    const take = takerOf(resource);
    // A server that shares the cluster's moment is Kubernetes' own.
    const list: { isHollow?: boolean } =
      at === undefined && isCustom(resource) ? {} : { isHollow: false };
    const refusal = await listObjects(
      client,
      { resource, namespace, at, signal },
      async (object, json) => {
        list.isHollow ??= await isHollow(client, resource, object, signal);
        if (!list.isHollow) await take(object, json);
      },
    );
    if (list.isHollow)
      gaps.push({
        reason: 'unavailable',
        resource: resource.id,
        ...defined({ namespace }),
        detail: HOLLOW,
      });
    if (refusal === undefined) return;
    if (at !== undefined && MOMENT_LOST.includes(refusal.status)) {
      throw new MomentLostError(`${resource.id}: ${reasonOf(refusal)}.`);
    }
    if (at !== undefined && refusal.status !== 403) apart.add(resource.id);
    else gaps.push(gapOf({ resource, namespace }, refusal));
  });
  if (apart.size > 0) {
    const ids = [...apart];
    throw new MomentLostError(`The cluster can't list ${ids.join(', ')} at a version.`, ids);
  }
  return gaps;
}

/** Compares a listed object with the one that the server has under its name, if the user may read that. */
async function isHollow(
  client: KubernetesClient,
  resource: Resource,
  listed: KubernetesObject,
  signal: AbortSignal,
): Promise<boolean> {
  const { text } = await client.send({ path: urlOf(resource, listed.metadata), signal });
  const whole = parseObject(text);
  if (whole === undefined) return HOLLOW_GROUPS.includes(groupOf(resource.apiVersion));
  return (
    whole.metadata['resourceVersion'] === listed.metadata['resourceVersion'] &&
    !isDeepStrictEqual(whole['spec'], listed['spec'])
  );
}
