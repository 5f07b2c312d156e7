import { type JsonObject, listAt, textAt, valueAt } from '../../../shared/jsonValues';
import { mayRunOn } from '../../objects/nodes';
import type { KubernetesObject } from '../../objects/object';
import { claimsOf, type ClaimUser, controllerOf, hasEnded, userOfClaim } from '../../objects/pods';
import { HOSTNAME } from './spreading';

/**
 * Returns the pods that must run on one node with a claim: its users, and those of their other claims.
 *
 * @param objects pods and workloads. Of several versions, the first counts
 * @param isLocal tells the claims that only one node can mount
 */
export function sharersOf(
  claim: string,
  objects: readonly KubernetesObject[],
  isLocal: (claim: string) => boolean,
): ClaimUser[] {
  const users = new Map<KubernetesObject, ClaimUser>();
  const seen = new Set<string>();
  const current = objects.filter((one) => {
    const key = `${textAt(one, 'kind') ?? ''}/${one.metadata.name}`;
    return isLasting(one) && !seen.has(key) && seen.add(key);
  });
  const claims = new Set([claim]);
  for (const name of claims) {
    if (!isLocal(name)) continue;
    for (const one of current) {
      if (!claimsOf(one).includes(name)) continue;
      users.set(one, userOfClaim(one, name));
      for (const other of claimsOf(one)) claims.add(other);
    }
  }
  return [...users.values()];
}

/** What a workload has made may have the rules of an earlier version. */
function isLasting(object: KubernetesObject): boolean {
  const isMade = /^(apps|batch)\//.test(textAt(controllerOf(object), 'apiVersion') ?? '');
  return !isMade && !hasEnded(object) && valueAt(object, 'status', 'completionTime') === undefined;
}

export const isOnOneNode = (claim: JsonObject | undefined): boolean =>
  claim !== undefined &&
  !listAt(claim, 'spec', 'accessModes').some(
    (mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany',
  );

/** Returns the expressions for a node that all these pods may use. */
export function commonRules(
  users: readonly ClaimUser[],
  nodes: readonly JsonObject[] = [],
): JsonObject[] {
  const unfit = nodes
    .filter((node) => users.some((user) => !mayRunOn(user, node)))
    .flatMap((node) => textAt(node, 'metadata', 'labels', HOSTNAME) ?? []);
  return [
    ...users
      .flatMap(({ nodeSelector = {} }) => Object.entries(nodeSelector))
      .map(([key, value]) => ({ key, operator: 'In', values: [value] })),
    ...(unfit.length > 0 ? [{ key: HOSTNAME, operator: 'NotIn', values: unfit }] : []),
  ];
}
