import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { textAt } from '../../../shared/jsonValues';
import { type KubernetesObject, nameSchema } from '../../objects/object';
import { parsePath, pathOf } from '../../objects/paths';
import { type Cluster, isBeingDeleted, type Located } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';
import { controllerOf, PODS } from '../../objects/pods';
import { volumeId } from '../../archive/storedData';
import { type ClaimName, podsUsing, wantedClaims, wantedPlaces } from './claimUsers';

const SCALABLE = ['Deployment', 'StatefulSet', 'ReplicaSet'];
const STOPPABLE = [...SCALABLE, 'CronJob'];

interface FoundWorkload {
  workload: Located;
  live: KubernetesObject;
}

function workloadAt(kind: string, namespace: string, name: string): Located {
  const resource = resourceOf(kind);
  return { resource, ref: { resource: resource.id, namespace, name } };
}

export const stoppableResources = () => STOPPABLE.map(resourceOf);

function resourceOf(kind: string) {
  const group = kind === 'CronJob' ? 'batch' : 'apps';
  return {
    id: `${kind.toLowerCase()}s.${group}`,
    apiVersion: `${group}/v1`,
    kind,
    namespaced: true,
  };
}

/** Undefined for a pod that ends by itself. */
export function workloadOfUser({ id }: PlaceUser): Located | undefined {
  const { resource, namespace, name } = parsePath(id) ?? {};
  const kind = STOPPABLE.find((one) => resourceOf(one).id === resource);
  const isValid = [namespace, name].every((part) => nameSchema.safeParse(part).success);
  return kind && isValid ? workloadAt(kind, namespace ?? '', name ?? '') : undefined;
}

/** The claims that it is stopped for. Other pods may go on using its other claims. */
export function awaitedClaims({ id, state }: PlaceUser): ClaimName[] {
  return Object.keys(state).map((claim) => ({ namespace: parsePath(id)?.namespace ?? '', claim }));
}

function userOf({ workload: { resource, ref }, live }: FoundWorkload, name: ClaimName): PlaceUser {
  return {
    id: pathOf(ref),
    name: `${resource.kind} ${name.namespace}/${ref.name}`,
    places: [volumeId(name), ...wantedPlaces(live)],
    state: { [name.claim]: true },
  };
}

export function distinctUsers(users: readonly PlaceUser[]): PlaceUser[] {
  const byId = new Map<string, PlaceUser>();
  for (const user of users) {
    const { places = [], state } = byId.get(user.id) ?? {};
    byId.set(user.id, {
      ...user,
      places: [...new Set([...places, ...user.places])],
      state: { ...state, ...user.state },
    });
  }
  return [...byId.values()];
}

/** Also finds those that have no pod at the moment. */
function workloadsWanting(
  cluster: Cluster,
  { namespace, claim }: ClaimName,
): Promise<FoundWorkload[]> {
  return findWorkloads(
    cluster,
    namespace,
    (one) => wantedClaims(one).includes(claim) && controllerOf(one)['kind'] !== 'Deployment',
  );
}

export async function findWorkloads(
  cluster: Cluster,
  namespace: string,
  keep: (workload: KubernetesObject) => boolean,
): Promise<FoundWorkload[]> {
  const found = [];
  for (const kind of STOPPABLE) {
    for (const live of await cluster.list(resourceOf(kind), namespace, keep))
      found.push({ workload: workloadAt(kind, namespace, live.metadata.name), live });
  }
  return found;
}

/** @throws StepError if a pod can't be stopped and started again */
export async function usersOf(cluster: Cluster, claim: ClaimName): Promise<PlaceUser[]> {
  const found = await workloadsWanting(cluster, claim);
  const ending: PlaceUser[] = [];
  for (const pod of await podsUsing(cluster, claim)) {
    if (isBeingDeleted(pod)) {
      const ref = { resource: PODS.id, namespace: claim.namespace, name: pod.metadata.name };
      ending.push(userOf({ workload: { resource: PODS, ref }, live: pod }, claim));
      continue;
    }
    const first = await scalableOwner(cluster, pod);
    const top = first && ((await scalableOwner(cluster, first.live)) ?? first);
    if (top === undefined) throw new StepError(unscalableText(pod));
    found.push(top);
  }
  const workloads = found.map((top) => {
    const user = userOf(top, claim);
    const { name } = user;
    const operator = textAt(controllerOf(top.live), 'kind');
    if (operator !== undefined)
      throw new StepError(
        `${name} uses it, and its ${operator} would start it again. Stop it there first.`,
      );
    if (textAt(top.live, 'spec', 'persistentVolumeClaimRetentionPolicy', 'whenScaled') === 'Delete')
      throw new StepError(
        `Stopping ${name} would delete its claims. Set whenScaled to Retain first.`,
      );
    return user;
  });
  // Holding any user waits for all pods of the claim.
  return distinctUsers(workloads.length > 0 ? workloads : ending);
}

function unscalableText(pod: KubernetesObject): string {
  const [kind, name = ''] = ['kind', 'name'].map((key) => textAt(controllerOf(pod), key));
  if (kind === undefined)
    return `The pod ${pod.metadata.name} uses it, and can't be scaled. Delete that pod first.`;
  const how =
    kind === 'DaemonSet'
      ? 'Give it a nodeSelector that no node matches until the restore has ended'
      : 'Stop it first';
  return `The ${kind} ${name} uses it, and can't be scaled. ${how}.`;
}

async function scalableOwner(cluster: Cluster, object: KubernetesObject) {
  const { apiVersion, kind, name } = controllerOf(object);
  if (
    apiVersion !== 'apps/v1' ||
    typeof kind !== 'string' ||
    typeof name !== 'string' ||
    !SCALABLE.includes(kind)
  )
    return undefined;
  const workload = workloadAt(kind, object.metadata.namespace ?? '', name);
  const live = await cluster.get(workload);
  return live && { workload, live };
}
