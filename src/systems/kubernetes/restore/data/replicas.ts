import type { StoredVolume } from '../../archive/storedData';
import type { Cluster } from '../../cluster/cluster';
import { isBound } from '../../data/chosenClaims';
import { wantedClaims } from '../../data/site/claimUsers';
import { findWorkloads } from '../../data/site/workloads';
import type { KubernetesObject } from '../../objects/object';
import { CLAIMS } from '../../objects/known';
import { claimsOf, type ClaimUser, isHelper, podSpecOf, userOfClaim } from '../../objects/pods';
import { listAt } from '../../../shared/jsonValues';
import { isWritten, type Step } from '../step';
import type { Fill } from './fill';
import { isOnOneNode, sharersOf } from './sharers';

/** A pod that will use claims after the restore. */
export interface Replica {
  namespace: string;
  claims: string[];
  user: ClaimUser;
}

/**
 * Finds the pods of the namespaces that get new volumes, and gives each such fill the rules of its own. The workload
 * that will run knows them best. An operator's pods have none, so they come from the backup.
 *
 * @param saved in the namespaces that they go to
 */
export async function planReplicas(
  cluster: Cluster,
  fills: readonly Fill[],
  steps: readonly Step[],
  saved: readonly StoredVolume[],
): Promise<Replica[]> {
  const unbound = fills.filter(({ step }) => !isBound(step.live));
  const replicas: Replica[] = [];
  for (const namespace of new Set(unbound.map((fill) => fill.namespace))) {
    const own = steps.filter(
      ({ ref, wanted }) =>
        ref.namespace === namespace && 'containers' in podSpecOf(wanted) && !isHelper(wanted),
    );
    const workloads = own.filter((step) => step.ref.resource !== 'pods' && isWritten(step));
    const objects = [
      ...workloads.map(({ wanted }) => wanted),
      ...(await findWorkloads(cluster, namespace, () => true)).map(({ live }) => live),
      ...own.map(({ wanted }) => wanted),
    ];
    const users = new Map<string, ClaimUser>();
    for (const { claim, user } of [
      ...objects.flatMap(usersIn),
      ...saved.filter((one) => one.namespace === namespace),
    ])
      if (user !== undefined && !users.has(claim)) users.set(claim, user);
    const byPod = new Map<string, Replica>();
    for (const [claim, user] of users) {
      const { claims = [] } = byPod.get(user.pod) ?? {};
      byPod.set(user.pod, { namespace, user, claims: [...claims, claim] });
    }
    replicas.push(...byPod.values());
    const claims = new Map(
      steps
        .filter(({ ref }) => ref.resource === CLAIMS && ref.namespace === namespace)
        .map(({ ref, live, wanted }) => [ref.name, live ?? wanted]),
    );
    for (const fill of unbound.filter((one) => one.namespace === namespace)) {
      const user = users.get(fill.claim);
      if (user !== undefined) fill.user = { ...fill.user, ...NO_RULES, ...user };
      const sharers = sharersOf(fill.claim, objects, (name) => isOnOneNode(claims.get(name)));
      if (sharers.length > 1) fill.sharers = sharers;
    }
  }
  return replicas;
}

const NO_RULES = { labels: {}, podAntiAffinity: {}, topologySpreadConstraints: [] };

function usersIn(object: KubernetesObject): { claim: string; user: ClaimUser }[] {
  // A claim that all replicas of a StatefulSet share stands for none of them.
  const shared = listAt(object, 'spec', 'volumeClaimTemplates').length > 0 ? claimsOf(object) : [];
  return wantedClaims(object).map((claim) => ({
    claim,
    user: { ...userOfClaim(object, claim), ...(shared.includes(claim) && NO_RULES) },
  }));
}
