import { messageOf } from '../../../../core/errors';
import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { againAfterBreak } from '../../../shared/http/link';
import {
  type JsonObject,
  listAt,
  objectAt,
  pickKeys,
  textAt,
  valueAt,
} from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { kubernetesErrors } from '../../errors';
import {
  type Cluster,
  isBeingDeleted,
  type Located,
  orRefusal,
  Refusal,
  uidOf,
} from '../../cluster/cluster';
import { isSame } from '../../cluster/differences';
import { StepError, waitFor } from '../../cluster/waitFor';
import { podsUsing, wantedClaims } from './claimUsers';
import { leaseLabel, leaseOf } from './stopLease';
import { awaitedClaims, workloadOfUser } from './workloads';
import {
  asHeld,
  asStarted,
  isHalfFilled,
  isHeld,
  replicasOf,
  STOP_LEASE,
  STOPPED,
} from '../../objects/marks';
import { CLAIM_RESOURCE } from '../../objects/known';

const STOP_SECONDS = 600;
/** Each pause adds to the time for which a workload is stopped. */
const STOP_PAUSE_MS = 200;

/**
 * Changes the labels and the replicas in one write, so the label always has the number to return to.
 *
 * @param stopId of a backup's stop. Without it, the workload has no deadline afterwards.
 */
async function scale(
  cluster: Cluster,
  workload: Located,
  change: (live: KubernetesObject) => Promise<JsonObject | false> | JsonObject | false,
  stopId?: string,
): Promise<void> {
  const attempt = async () => {
    const live = await cluster.get(workload);
    const wanted = live && (await change(live));
    if (!live || !wanted) return true;
    const labels = {
      [STOPPED]: textAt(wanted, 'metadata', 'labels', STOPPED) ?? null,
      [STOP_LEASE]: stopId === undefined ? null : leaseLabel(stopId),
    };
    const result = await orRefusal(
      cluster.patch(workload, {
        metadata: { ...pickKeys(live.metadata, 'resourceVersion'), labels },
        spec: pickKeys(objectAt(wanted, 'spec'), 'replicas', 'suspend'),
      }),
    );
    if (result instanceof Refusal && ![404, 409].includes(result.status)) throw result;
    return !(result instanceof Refusal);
  };
  await waitFor('it could not be scaled', () => againAfterBreak(attempt));
}

/** Scales a workload to zero. Autoscalers ignore a workload without replicas, so they don't start it again. */
export async function stop(cluster: Cluster, user: PlaceUser, stopId?: string): Promise<void> {
  const workload = workloadOfUser(user);
  // A restore takes over the stop of a backup, whose deadline must not end the restore's hold.
  const needsChange = (live: KubernetesObject) =>
    replicasOf(live) > 0 || (stopId === undefined && leaseOf(live) !== undefined);
  if (workload) await scale(cluster, workload, (live) => needsChange(live) && asHeld(live), stopId);
}

/** Gives a backup's stop a new deadline, unless the stop has ended. */
export function renewStop(cluster: Cluster, workload: Located, stopId: string): Promise<void> {
  return scale(cluster, workload, (live) => leaseOf(live)?.stopId === stopId && live, stopId);
}

/**
 * Whoever has scaled it meanwhile keeps that number.
 *
 * @param lacksData finds the claims that an earlier version has left unfinished, without a record
 * @param stopId of a backup's stop. A later stop or a restore's hold is then kept.
 * @returns false in that case
 * @throws StepError if it has such a claim
 */
export async function start(
  cluster: Cluster,
  workload: Located,
  lacksData = isHalfFilled,
  stopId?: string,
): Promise<boolean> {
  let isOurs = true;
  await scale(cluster, workload, async (live) => {
    isOurs = stopId === undefined || !isHeld(live) || leaseOf(live)?.stopId === stopId;
    if (!isOurs) return false;
    const claims = isHeld(live)
      ? await cluster.list(CLAIM_RESOURCE, workload.ref.namespace, lacksData)
      : [];
    const name = wantedClaims(live).find((one) =>
      claims.some(({ metadata }) => metadata.name === one),
    );
    if (name !== undefined)
      throw new StepError(
        `its claim ${name} is half restored. Restore that volume again, and replace it`,
      );
    return asStarted(live) !== live && asStarted(live);
  });
  return isOurs;
}

export async function hold(
  cluster: Cluster,
  users: readonly PlaceUser[],
  stopId?: string,
): Promise<void> {
  try {
    for (const user of users) await stop(cluster, user, stopId);
    for (const name of users.flatMap(awaitedClaims)) {
      const isUnused = async () => {
        const pods = await podsUsing(cluster, name);
        // A pod that is not ending may have been started again.
        if (!pods.every(isBeingDeleted)) await assertStillStopped(cluster, users);
        return pods.length === 0;
      };
      await waitFor(
        `the pods that use ${name.claim} did not end`,
        isUnused,
        STOP_SECONDS,
        STOP_PAUSE_MS,
      );
    }
  } catch (error) {
    if (!(error instanceof StepError || error instanceof Refusal)) throw error;
    throw kubernetesErrors.notStopped({
      message: `The workloads could not be stopped: ${error.message}.`,
    });
  }
}

/** @throws `kubernetes.notStopped` if somebody has undone a stop */
async function assertStillStopped(cluster: Cluster, users: readonly PlaceUser[]): Promise<void> {
  for (const user of users) {
    const workload = workloadOfUser(user);
    const live = workload && (await cluster.get(workload));
    if (!live || replicasOf(live) === 0) continue;
    const manager = lastScalerOf(live);
    throw kubernetesErrors.notStopped({
      message: `${user.name} was stopped, but ${manager ?? 'another program'} has started it again.`,
      next: 'Suspend that program for this workload, such as the automatic sync of Argo CD or Flux. Then try again.',
    });
  }
}

/** The server records which client has set each field. */
function lastScalerOf({ metadata }: KubernetesObject): string | undefined {
  const scaling = listAt(metadata, 'managedFields').findLast((entry) =>
    ['f:replicas', 'f:suspend'].some((field) => valueAt(entry, 'fieldsV1', 'f:spec', field)),
  );
  return textAt(scaling, 'manager');
}

export async function release(
  cluster: Cluster,
  users: readonly PlaceUser[],
): Promise<Map<string, string>> {
  const problems = new Map<string, string>();
  for (const user of users) {
    const workload = workloadOfUser(user);
    if (workload === undefined) continue;
    await start(cluster, workload).catch((error: unknown) => {
      problems.set(
        user.id,
        `${user.name} was not started: ${messageOf(error).replace(/\.$/, '')}.`,
      );
    });
  }
  return problems;
}

/** Holding a workload gives it a new version. Returns that one, unless somebody has changed more. */
export async function heldVersion(
  cluster: Cluster,
  located: Located,
  planned: KubernetesObject,
): Promise<KubernetesObject> {
  const now = await cluster.get(located);
  return now && uidOf(now) === uidOf(planned) && isSame(located.ref, now, planned) ? now : planned;
}
