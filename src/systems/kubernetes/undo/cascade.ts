import pLimit from 'p-limit';
import { listAt, textAt } from '../../shared/jsonValues';
import { discover, isStored } from '../api/discovery';
import { listObjects } from '../api/list';
import type { Resource } from '../objects/resource';
import { NAMESPACES, PARALLEL_LISTS } from '../cluster/survey';
import type { KubernetesObject } from '../objects/object';
import { type ObjectRef, pathOf } from '../objects/paths';
import { type Cluster, orRefusal, Refusal, uidOf } from '../cluster/cluster';
import { isMadeByCluster } from '../restore/resources/clusterOwn';
import { CLAIMS, CRDS, VOLUMES } from '../objects/known';
import { POLICY, volumeOfClaim } from '../restore/resources/volumes';
import type { SourceObject, Step } from '../restore/step';

/** What the cluster deletes together with an object. */
export interface Cascade {
  /** Paths, without what the cluster makes by itself. */
  objects: string[];
  /** The paths of the volumes whose data is deleted, or may be. */
  data: string[];
  /** The paths, its own too, for which a controller cleans up. What that deletes is not known. */
  finalized: string[];
}

/** These only delay a deletion, or do what the plan shows anyway. */
const KNOWN_FINALIZER =
  /^(orphan|foregroundDeletion)$|^(batch\.)?kubernetes\.io\/|^external-(provisioner|attacher)|^customresourcecleanup\./;

export interface Cascades {
  byPath: Map<string, Cascade>;
  /** The resources and APIs that could not be listed. */
  unread: string[];
}

interface Member {
  ref: ObjectRef;
  uid: string;
  isGenerated: boolean;
  isFinalized: boolean;
  /** For a claim, its volume. For a volume, the volume itself. */
  volume: ObjectRef | undefined;
}

function memberOf(ref: ObjectRef, object: KubernetesObject): Member {
  const isClaim = ref.resource === CLAIMS;
  return {
    ref,
    uid: uidOf(object),
    isFinalized: listAt(object.metadata, 'finalizers').some(
      (name) => typeof name === 'string' && !KNOWN_FINALIZER.test(name),
    ),
    isGenerated: !isClaim && isMadeByCluster({ ref, object }),
    volume: isClaim ? volumeOfClaim(object) : ref.resource === VOLUMES.id ? ref : undefined,
  };
}

/**
 * Reads from the cluster what goes with each object, whatever the configuration excludes. An object with several owners
 * counts for each.
 *
 * @param steps are written first, and may change owners and reclaim policies
 */
export async function readCascades(
  cluster: Cluster,
  deleted: readonly SourceObject[],
  steps: readonly Step[] = [],
): Promise<Cascades> {
  const byPath = new Map<string, Cascade>();
  if (deleted.length === 0) return { byPath, unread: [] };
  const wanted = new Map(steps.map((step) => [step.id, step.wanted]));
  const { below, unread } = await readMembers(cluster, deleted, wanted);
  for (const { id, ref, object } of deleted) {
    const members = new Map([[id, memberOf(ref, object)]]);
    const data = new Set<string>();
    const volumes: string[] = [];
    // The loop also visits what it adds.
    for (const [path, { uid, volume }] of members) {
      for (const one of [uid, path].flatMap((key) => below.get(key) ?? [])) {
        members.set(pathOf(one.ref), one);
      }
      if (volume === undefined) continue;
      const found = await orRefusal(cluster.get({ ref: volume, resource: VOLUMES }));
      const policies = [found, wanted.get(pathOf(volume))].flatMap((one) =>
        one instanceof Refusal ? 'Delete' : (textAt(one, 'spec', POLICY) ?? []),
      );
      if (policies.every((policy) => policy === 'Retain')) continue;
      data.add(pathOf(volume));
      if (found !== undefined && !(found instanceof Refusal)) volumes.push(pathOf(volume));
    }
    const listed = [...members].flatMap(([path, { isGenerated }]) => (isGenerated ? [] : path));
    const objects = [...new Set([...listed, ...volumes])].filter((path) => path !== id);
    const finalized = [...members].flatMap(([path, { isFinalized }]) => (isFinalized ? path : []));
    byPath.set(id, { objects: objects.sort(), data: [...data].sort(), finalized });
  }
  return { byPath, unread };
}

/** Returns the objects by the UIDs of their owners, and by the paths of their namespace and CRD. */
async function readMembers(
  { client, signal }: Cluster,
  deleted: readonly SourceObject[],
  wanted: ReadonlyMap<string, KubernetesObject>,
) {
  const { resources, unavailable } = await discover(client, signal);
  const below = new Map<string, Member[]>();
  const unread = new Set(unavailable);
  // A CRD that serves no version still has objects. They can't be listed, so it counts as unread.
  for (const { ref } of deleted) {
    if (ref.resource === CRDS && !resources.some(({ id }) => id === ref.name)) unread.add(ref.name);
  }
  const add = (resource: Resource, object: KubernetesObject) => {
    const { name, namespace } = object.metadata;
    const ref = { resource: resource.id, namespace, name };
    const member = memberOf(ref, object);
    for (const key of [
      ...ownerUids(object, wanted.get(pathOf(ref))),
      pathOf({ resource: CRDS, name: resource.id }),
      ...(namespace === undefined ? [] : [pathOf({ resource: NAMESPACES.id, name: namespace })]),
    ]) {
      const members = below.get(key) ?? [];
      members.push(member);
      below.set(key, members);
    }
  };
  // An owner in a namespace can only own objects of that namespace.
  const homes = new Set(deleted.map(({ ref }) => ref.namespace));
  const lists = (homes.has(undefined) ? [undefined] : [...homes]).flatMap((namespace) =>
    resources
      .filter((one) => isStored(one) && !/^events(\.events\.k8s\.io)?$/.test(one.id))
      .filter(({ namespaced }) => namespaced || namespace === undefined)
      .map((resource) => ({ resource, namespace, signal, metadataOnly: resource.id !== CLAIMS })),
  );
  await pLimit(PARALLEL_LISTS).map(lists, async (list) => {
    const refusal = await listObjects(client, list, (object) => add(list.resource, object));
    if (refusal !== undefined && refusal.status !== 404) unread.add(list.resource.id);
  });
  return { below, unread: [...unread].sort() };
}

/** Returns the UIDs of the owners that the object still has after the undo has written it. */
function ownerUids(live: KubernetesObject, wanted = live): string[] {
  const keyOf = (owner: unknown) => [textAt(owner, 'kind'), textAt(owner, 'name')].join('/');
  const kept = listAt(wanted.metadata, 'ownerReferences').map(keyOf);
  return listAt(live.metadata, 'ownerReferences')
    .filter((owner) => kept.includes(keyOf(owner)))
    .flatMap((owner) => textAt(owner, 'uid') ?? []);
}

/** What is lost with an object, besides the objects that the undo deletes anyway. */
export function lossesOf({ objects, data }: Cascade, deleted: ReadonlySet<string>): string[] {
  return [
    ...data.map((path) => `the data of ${path}`),
    ...objects.filter((path) => !deleted.has(path)),
  ];
}
