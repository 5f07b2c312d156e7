import { type JsonObject, listAt } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { bodyOf } from '../body';
import { type Cluster, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import { isSame } from '../../cluster/differences';
import { ACCOUNTS, isEmptyAccount, keepAdditions } from '../resources/accounts';
import { endOf } from '../resources/jobs';
import { CRDS } from '../../objects/known';
import { isEnforced } from '../resources/quotas';
import { giveUpRefused } from '../resources/services';
import type { Step } from '../step';
import { changedRefusal, deletionOf, onPlannedVersion } from '../../cluster/plannedVersion';
import { waitFor } from '../../cluster/waitFor';
import { hasCondition } from '../../objects/readiness';
import { interceptsWrites } from '../order';

/**
 * Writes an object with its mark. Returns undefined if a controller has made it in the meantime.
 *
 * @param remarks gets what differs from the plan
 */
export async function writeObject(
  cluster: Cluster,
  step: Step,
  remarks: string[],
): Promise<KubernetesObject | undefined> {
  const { action, live } = step;
  if (action === 'recreate' && live !== undefined) {
    await onPlannedVersion(cluster, step, live, (current) =>
      cluster.delete(step, current, deletionOf(step) ?? 'Orphan'),
    );
    await waitFor(
      'it was not deleted',
      async () => (await cluster.get(step))?.metadata['uid'] !== uidOf(live),
    );
  }
  if (action === 'replace' && live !== undefined) return replace(cluster, step, live);
  return action === 'finish' ? live : create(cluster, step, remarks);
}

/** Waits until later objects can rely on a written one, and gives it its status. */
export async function settleObject(
  cluster: Cluster,
  step: Step,
  object: KubernetesObject,
): Promise<KubernetesObject> {
  const { status } = step;
  await awaitEnforcement(cluster, step, object);
  if (step.ref.resource === CRDS)
    await waitFor('it was not established', async () =>
      hasCondition(await cluster.get(step), 'Established'),
    );
  const isSettled = step.ref.resource === 'jobs.batch' && endOf(object) !== undefined;
  return status === undefined || isSettled
    ? object
    : writeStatus(cluster, step, object, () => status);
}

/** Waits until the latest limits of a quota apply. */
export async function awaitEnforcement(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
): Promise<void> {
  if (step.awaitsEnforcement !== true) return;
  await waitFor('no controller put it in force', async () =>
    isEnforced(await readAgain(cluster, step, written)),
  );
}

function replace(cluster: Cluster, step: Step, live: KubernetesObject): Promise<KubernetesObject> {
  return onPlannedVersion(cluster, step, live, (current) =>
    cluster.replace(step, bodyOf(step, current)),
  );
}

async function create(
  cluster: Cluster,
  step: Step,
  remarks: string[],
): Promise<KubernetesObject | undefined> {
  const hasNewApi = step.needs.some(({ ref }) => ref.resource === CRDS);
  const result = await waitFor('its API was not served', async () => {
    const created = await orRefusal(cluster.create(step, bodyOf(step)));
    // Each API server learns of a new CRD on its own, so a 404 for its resource is retried.
    return !(hasNewApi && created instanceof Refusal && created.status === 404) && created;
  });
  if (!(result instanceof Refusal)) return result;
  const givenUp = giveUpRefused(step, result);
  if (givenUp !== undefined) {
    remarks.push(givenUp);
    return create(cluster, step, remarks);
  }
  const found = result.status === 409 ? await cluster.get(step) : undefined;
  if (found === undefined) throw result;
  const { resource } = step.ref;
  const isInNewNamespace = step.needs.some(({ ref }) => ref.resource === 'namespaces');
  const isOwned = listAt(found.metadata, 'ownerReferences').length > 0;
  if (isEmptyAccount(step, found) || (isInNewNamespace && !isOwned && DEFAULTS.test(resource)))
    return replaceDefault(cluster, step);
  // The platform's certificates and passwords are newer than the backup's.
  const isPublished = isInNewNamespace && (resource === 'configmaps' || resource === 'secrets');
  // An operator that has started meanwhile registers its own webhooks.
  if (isOwned || isPublished || interceptsWrites(step) || isSame(step.ref, found, step.wanted))
    return undefined;
  throw changedRefusal();
}

/** What platforms and policy engines add to each new namespace, and people change afterwards. */
const DEFAULTS =
  /^(serviceaccounts|limitranges|resourcequotas|(roles|rolebindings)\.rbac\..*|networkpolicies\.networking\..*)$/;

/** The platform may still be adding to it, so each attempt reads it again. */
function replaceDefault(cluster: Cluster, step: Step): Promise<KubernetesObject> {
  return waitFor('it could not be written', async () => {
    const live = await cluster.get(step);
    if (live && step.ref.resource === ACCOUNTS.id) keepAdditions(step, live);
    const body = bodyOf(step, live);
    const result = await orRefusal(live ? cluster.replace(step, body) : cluster.create(step, body));
    if (!(result instanceof Refusal)) return result;
    if (result.status !== 409) throw result;
    return undefined;
  });
}

/** A controller may write the status at the same time, so a conflict is retried on the latest version. */
export function writeStatus(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
  statusOf: (current: KubernetesObject) => JsonObject,
): Promise<KubernetesObject> {
  let current = written;
  return waitFor('its status could not be written', async () => {
    const result = await orRefusal(
      cluster.replace(step, { ...current, status: statusOf(current) }, '/status'),
    );
    if (!(result instanceof Refusal)) return result;
    // Without a status subresource, the status was written with the object.
    if (result.status === 404) return current;
    if (result.status !== 409) throw result;
    current = await readAgain(cluster, step, written);
    return undefined;
  });
}

/** @throws if another object has taken its place */
export async function readAgain(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
): Promise<KubernetesObject> {
  const found = await cluster.get(step);
  if (found === undefined || uidOf(found) !== uidOf(written)) throw changedRefusal();
  return found;
}
