import type { PlannedData } from '../../../core/ports';
import type { PlaceUser } from '../../../core/model/restoreRecord';
import { textAt } from '../../shared/jsonValues';
import { parsePath } from '../objects/paths';
import { isBound } from '../data/chosenClaims';
import { controllerOf } from '../objects/pods';
import { stop } from '../data/site/holding';
import { assertMayRecord } from '../data/site/recordMaps';
import { distinctUsers, usersOf } from '../data/site/workloads';
import { volumeId } from '../archive/storedData';
import { type Cluster, isBeingDeleted, Refusal } from '../cluster/cluster';
import { CLAIMS, CLAIM_RESOURCE } from '../objects/known';
import { volumeOfClaim } from '../restore/resources/volumes';
import { StepError } from '../cluster/waitFor';

/** The files that an undo saves before it deletes their claims. */
export interface DeletedData extends Omit<PlannedData, 'records'> {
  /** The names of their volumes. */
  volumes: string[];
  /** Why the pods of a claim can't be stopped, by its ID. It is read while they run. */
  running: Map<string, string>;
}

/** @param deleted the paths of all objects that are deleted, also with another one */
export async function planDeletedData(
  cluster: Cluster,
  deleted: Iterable<string>,
): Promise<DeletedData> {
  const data: DeletedData = { places: [], users: [], volumes: [], running: new Map() };
  for (const path of deleted) {
    const { resource, namespace = '', name = '' } = parsePath(path) ?? {};
    if (resource !== CLAIMS) continue;
    const live = await cluster.get({
      resource: CLAIM_RESOURCE,
      ref: { resource, namespace, name },
    });
    if (!live || !isBound(live) || isBeingDeleted(live)) continue;
    // A block device has no files, and an ephemeral volume ends with its pod.
    if (textAt(live, 'spec', 'volumeMode') === 'Block' || controllerOf(live)['kind'] === 'Pod')
      continue;
    const id = volumeId({ namespace, claim: name });
    data.volumes.push(volumeOfClaim(live)?.name ?? '');
    try {
      data.users.push(...(await stoppableUsers(cluster, namespace, name)));
      data.places.push({ id, isReplaced: true, savedAs: id });
    } catch (error) {
      if (!(error instanceof StepError || error instanceof Refusal)) throw error;
      data.running.set(id, error.message);
    }
  }
  return { ...data, users: distinctUsers(data.users) };
}

async function stoppableUsers(
  cluster: Cluster,
  namespace: string,
  claim: string,
): Promise<PlaceUser[]> {
  const users = await usersOf(cluster, { namespace, claim });
  if (users.length > 0) await assertMayRecord(cluster, namespace);
  for (const user of users) await stop(cluster, user);
  return users;
}
