/*
 * A record is deleted with its namespace, but a half-restored volume can outlast that, and a tenant can write nowhere
 * else. So in a namespace that was created again, no record shows that the files of a volume are complete.
 */
import type { Place } from '../../../../core/ports';
import { textAt } from '../../../shared/jsonValues';
import { volumeId } from '../../archive/storedData';
import { orRefusal, Refusal } from '../../cluster/cluster';
import type { Cluster } from '../../cluster/cluster';
import { NAMESPACES } from '../../cluster/survey';
import { isBound } from '../../data/chosenClaims';
import { wantedPlaces } from '../../data/site/claimUsers';
import { CLAIMS, VOLUMES } from '../../objects/known';
import { isUnfinishedNewClaim } from '../../objects/marks';
import type { KubernetesObject } from '../../objects/object';
import type { ObjectRef } from '../../objects/paths';
import { volumeOfClaim } from '../resources/volumes';
import { isOpen, isWritten } from '../step';
import type { Step } from '../step';
import { startedPlaces } from './fill';

export const UNKNOWN_CODE = 'marksUnknown';
export const RECORDS_LOST = 'the namespace is newer than the backup, and lacks its earlier records';

const placeOf = ({ namespace = '', name }: Pick<ObjectRef, 'namespace' | 'name'>) =>
  volumeId({ namespace, claim: name });
const createdAt = (object: KubernetesObject | undefined) =>
  Date.parse(textAt(object, 'metadata', 'creationTimestamp') ?? '');

/** Undefined if it is missing or not known. The documented roles may either get or list namespaces. */
export async function readNamespace(
  cluster: Cluster,
  name: string,
): Promise<KubernetesObject | undefined> {
  const found = await orRefusal(
    cluster.get({ resource: NAMESPACES, ref: { resource: NAMESPACES.id, name } }),
  );
  if (!(found instanceof Refusal)) return found;
  const all = await orRefusal(
    cluster.list(NAMESPACES, undefined, ({ metadata }) => metadata.name === name),
  );
  return all instanceof Refusal ? undefined : all[0];
}

/** Whether the live namespace already existed when the backup's object was created. */
export function hasAllRecords(namespace: KubernetesObject | undefined, { object }: Step): boolean {
  return createdAt(namespace) <= createdAt(object);
}

/** Whether it gives a claim an existing disk, on which pods that wait for the claim start at once. */
export function bindsOldVolume(step: Step): boolean {
  const { ref, live, wanted } = step;
  return (
    ref.resource === CLAIMS && isOpen(step) && !isBound(live) && volumeOfClaim(wanted) !== undefined
  );
}

/**
 * Returns the steps that would let a pod start on files of one namespace that may have lost their record.
 *
 * @param claims its live ones
 */
export async function stepsOnOldFiles(
  cluster: Cluster,
  namespace: string,
  steps: readonly Step[],
  { claims, places }: { claims: readonly KubernetesObject[]; places: readonly Place[] },
): Promise<Step[]> {
  const own = steps.filter(({ ref }) => ref.namespace === namespace);
  const binding = own.filter(bindsOldVolume);
  const old = new Set(
    [...binding.map(({ ref }) => ref), ...claims.map(({ metadata }) => metadata)].map(placeOf),
  );
  for (const { id, paths } of places) if (paths === undefined) old.delete(id);
  // The restore that has created such a claim has passed this check, or has left a new record.
  for (const { metadata } of claims.filter(isUnfinishedNewClaim)) old.delete(placeOf(metadata));
  const found = own.filter((step) => {
    const running = step.live ? wantedPlaces(step.live) : [];
    const used = binding.includes(step) ? [placeOf(step.ref)] : startedPlaces(step);
    return used.some((id) => old.has(id) && !running.includes(id));
  });
  if (found.length === 0) return [];
  const live = await readNamespace(cluster, namespace);
  const doubtful = found.filter((step) => !hasAllRecords(live, step));
  const volumes = new Set(
    binding
      .filter((step) => doubtful.includes(step))
      .map(({ wanted }) => volumeOfClaim(wanted)?.name),
  );
  return [
    ...doubtful,
    ...steps.filter(({ ref }) => ref.resource === VOLUMES.id && volumes.has(ref.name)),
  ].filter(isWritten);
}
