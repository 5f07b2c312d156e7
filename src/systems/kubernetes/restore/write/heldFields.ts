import { type JsonObject, listAt, objectAt, pickKeys, textAt } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { type Cluster, isBeingDeleted, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import { endOf } from '../resources/jobs';
import { VOLUMES, CLAIM_RESOURCE } from '../../objects/known';
import { claimOfVolume } from '../resources/volumes';
import type { Step } from '../step';
import { StepError, waitFor } from '../../cluster/waitFor';
import { awaitEnforcement, readAgain, writeStatus } from './writeObject';

/** Writes a reclaim policy or a quota, or resumes a Job or CronJob, on the very version for which that was found to be safe. */
export async function writeHeldFields(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
  spec: JsonObject,
): Promise<void> {
  const { resource } = step.ref;
  if (step.skipsMissedRuns === true) await skipMissedRuns(cluster, step, written);
  const isVolume = resource === VOLUMES.id;
  const failure = isVolume
    ? 'it keeps the policy Retain, because it was not bound'
    : 'it could not be updated';
  await waitFor(failure, async () => {
    const current = await readAgain(cluster, step, written);
    const isSafe = isVolume
      ? await isSafeFromReclaim(cluster, current)
      : step.status === undefined || endOf(current) !== undefined;
    if (!isSafe) return false;
    const metadata = pickKeys(current.metadata, 'uid', 'resourceVersion');
    const result = await orRefusal(cluster.patch(step, { metadata, spec }));
    if (result instanceof Refusal && result.status !== 409) throw result;
    return !(result instanceof Refusal);
  });
  await awaitEnforcement(cluster, step, written);
}

async function isSafeFromReclaim(cluster: Cluster, volume: KubernetesObject): Promise<boolean> {
  const phase = textAt(volume, 'status', 'phase');
  const ref = claimOfVolume(volume);
  if (ref === undefined) return phase !== 'Released' && phase !== 'Failed';
  // The phase stays Bound until a moment after the claim is deleted, so the claim itself is checked.
  const claim = await cluster.get({ ref, resource: CLAIM_RESOURCE });
  if (claim === undefined || isBeingDeleted(claim))
    throw new StepError(
      'it keeps the policy Retain, because its claim is missing or being deleted',
    );
  return phase === 'Bound' && textAt(volume, 'spec', 'claimRef', 'uid') === uidOf(claim);
}

async function skipMissedRuns(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
): Promise<void> {
  const countFrom = (lastScheduleTime: string, cronJob: KubernetesObject) =>
    writeStatus(cluster, step, cronJob, (current) => ({
      ...objectAt(current, 'status'),
      lastScheduleTime,
    }));
  const stamped = await countFrom(new Date().toISOString(), written);
  // This machine's clock may be wrong. The server has noted the time of that write by its own.
  const serverTime = listAt(stamped.metadata, 'managedFields')
    .flatMap((one) => textAt(one, 'time') ?? [])
    .sort()
    .at(-1);
  if (serverTime !== undefined) await countFrom(serverTime, stamped);
}
