import { isDeepStrictEqual } from 'node:util';
import type { RestoreChoices } from '../../../../core/model/model';
import type { PlanLine } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { isObject } from '../../../shared/jsonValues';
import { discover } from '../../api/discovery';
import { findOwnAccess, ownAccessLines } from '../../cluster/ownAccess';
import { NAMESPACES } from '../../cluster/survey';
import type { KubernetesClient } from '../../connection/client';
import { Cluster, isBeingDeleted, Refusal, orRefusal } from '../../cluster/cluster';
import { isSame } from '../../cluster/differences';
import { isNew, isUnfinished, isEditedSince, planFinish } from '../mark';
import { inStages } from '../order';
import { adaptSecret, isEmptyAccount } from '../resources/accounts';
import { guardClaims } from '../resources/claimGuard';
import { isHistory, isMadeByCluster } from '../resources/clusterOwn';
import { adaptCronJob, adaptJob, adaptPod, checkMissedRun } from '../resources/jobs';
import { CLAIMS, CRDS, isCustom, VOLUMES } from '../../objects/known';
import { omitOwnAgent } from '../resources/ownAgent';
import { adaptQuota } from '../resources/quotas';
import { adaptServices } from '../resources/services';
import { adaptClaim, adaptVolume, isClaimOf } from '../resources/volumes';
import { isOpen, isWritten, omit, refuse, type SourceObject, type Step } from '../step';
import { dryRun } from './dryRun';
import { noteGitOps } from './gitOps';
import { planLines } from './lines';
import { findOwners, isLoneHistory } from './owners';
import { Planning } from '../planning';
import { renameLines } from './renameLines';
import { checkLaterWrites } from './rights';
import { noteMissingClasses } from './storage';
import { checkWebhooks } from './webhooks';
import {
  takeFilledIn,
  adaptSnapshot,
  belongsToPlatform,
  noteMissingPriority,
} from '../resources/platform';
import { outsideLines, skipOutside } from './outside';
import { awaitConversions, awaitDrivers, awaitInjectors } from './providers';
import { isWebhookFailure } from '../../cluster/startingWebhooks';
import type { Found } from '../../cluster/readAll';

const MADE_BY_CLUSTER =
  'The cluster or a controller makes it. If it has an owner, restore that instead.';

/** In this order. */
const ADAPTERS: Record<string, (step: Step, planning: Planning) => Promise<void> | void> = {
  secrets: adaptSecret,
  [CLAIMS]: adaptClaim,
  [VOLUMES.id]: adaptVolume,
  'jobs.batch': adaptJob,
  'cronjobs.batch': adaptCronJob,
  pods: adaptPod,
  resourcequotas: adaptQuota,
  'volumesnapshots.snapshot.storage.k8s.io': adaptSnapshot,
  'volumesnapshotcontents.snapshot.storage.k8s.io': adaptSnapshot,
};

/** Decides what happens to each object, for a restore and for an undo. Changes nothing. */
export async function planSteps(
  client: KubernetesClient,
  sources: readonly SourceObject[],
  choices: RestoreChoices,
  context: RunContext,
): Promise<{ steps: Step[]; items: PlanLine[] }> {
  const { signal, clock, progress } = context;
  progress({ phase: 'Comparing with the cluster' });
  const cluster = new Cluster(client, signal, 'dryRun');
  const planning = new Planning(cluster, await discover(client, signal), choices, clock.now());
  for (const step of sources.map((source) => planning.add(source))) {
    if (isBeingDeleted(step.object))
      omit(step, 'It was being deleted when the backup was made. Select an earlier backup.');
    else if ((isMadeByCluster(step) && !isHistory(step)) || belongsToPlatform(step))
      omit(step, MADE_BY_CLUSTER);
  }
  await omitOwnAgent(planning, client);
  await planning.readAhead(planning.open());
  for (const step of planning.open()) await readLive(step, planning);
  skipOutside(planning);
  for (const step of planning.open()) await checkParents(step, planning);
  for (const step of planning.open()) takeFilledIn(step, planning);
  for (const [resource, adapt] of Object.entries(ADAPTERS)) {
    for (const step of planning.open(resource)) await adapt(step, planning);
  }
  await adaptServices(planning.open('services'), planning);
  await findOwners(planning);
  for (const step of planning.open()) decide(step, planning);
  for (const step of planning.open('cronjobs.batch')) checkMissedRun(step, planning);

  const claims = planning.steps.filter(({ ref, live }) => ref.resource === CLAIMS && !live);
  for (const set of planning.open('statefulsets.apps')) {
    set.needs.push(...claims.filter(({ ref }) => isClaimOf(set, ref)));
  }
  omitLoneHistory(planning);
  await awaitConversions(planning);
  const webhookLines = await checkWebhooks(planning, await dryRun(planning, context));
  await checkLaterWrites(planning);
  await guardClaims(planning);
  await noteMissingClasses(planning);
  const steps = inStages(planning.steps).flat();
  for (const step of steps.filter(isWritten)) {
    const needed = step.needs.find(
      ({ action, live, isHarmless }) => action === 'cannot' && (!live || isHarmless),
    );
    if (needed !== undefined)
      refuse(step, 'needsOther', `It needs ${needed.id}, which can't be restored.`);
  }
  // An owner may have been refused since.
  omitLoneHistory(planning);
  await awaitDrivers(planning);
  await awaitInjectors(planning);
  for (const step of steps.filter(isWritten)) {
    noteGitOps(step);
    await noteMissingPriority(step, planning);
  }
  // Only these fields grant anything.
  const replaced = steps
    .filter(isWritten)
    .flatMap(({ ref, live, wanted }) =>
      live &&
      ['subjects', 'rules', 'data'].some((field) => !isDeepStrictEqual(live[field], wanted[field]))
        ? { ref, object: live }
        : [],
    );
  return {
    steps,
    items: [
      ...ownAccessLines('replaces', await findOwnAccess(cluster, replaced)),
      ...outsideLines(planning),
      ...webhookLines,
      ...planLines(planning),
      ...(await renameLines(planning)),
    ],
  };
}

async function readLive(step: Step, planning: Planning): Promise<void> {
  let found = await planning.read(step);
  const isUnconverted = (one: Found) => one instanceof Refusal && isWebhookFailure(one.message);
  // A dead conversion webhook fails a whole list, but of single objects only those that exist.
  if (isUnconverted(found)) found = await orRefusal(planning.cluster.get(step));
  if (isUnconverted(found) && !isReplaced(step, planning)) {
    omit(step, "It exists, but can't be compared until its conversion webhook runs.", 'unchecked');
    return;
  }
  if (found instanceof Refusal) {
    const text = `It is not known whether it exists: ${found.message}.`;
    if (step.isDependency === true) omit(step, text);
    else refuse(step, 'unreadable', text);
    return;
  }
  step.live = found;
  if (isBeingDeleted(found))
    refuse(step, 'terminating', 'It is being deleted. Restore it when it is gone.');
}

/** An object needs its namespace, and its API. */
async function checkParents(step: Step, planning: Planning): Promise<void> {
  const { resource, ref } = step;
  const served = planning.discovery.allVersions.filter(({ id }) => id === resource.id);
  const crd = planning.stepAt({ resource: CRDS, name: resource.id });
  if (
    crd !== undefined &&
    isOpen(crd) &&
    (!crd.live || isUnfinished(crd) || isReplaced(crd, planning))
  ) {
    step.needs.push(crd);
  } else if (!served.some(({ apiVersion }) => apiVersion === resource.apiVersion)) {
    const advice =
      served[0] === undefined
        ? 'Install or restore what provides it, and restore again.'
        : `Export the object, convert it to ${served[0].apiVersion}, and apply it with kubectl.`;
    refuse(
      step,
      'apiNotServed',
      `This cluster does not serve ${resource.kind} in ${resource.apiVersion}. ${advice}`,
    );
    return;
  }
  if (ref.namespace === undefined) return;
  const namespace = { resource: NAMESPACES.id, name: ref.namespace };
  const found = await planning.read({ ref: namespace, resource: NAMESPACES });
  const planned = planning.stepAt(namespace);
  if (found instanceof Refusal) return;
  if (isBeingDeleted(found)) {
    refuse(step, 'namespaceTerminating', `The namespace ${ref.namespace} is being deleted.`);
  } else if (found === undefined) {
    if (planned !== undefined && isOpen(planned)) step.needs.push(planned);
    else
      refuse(
        step,
        'namespaceMissing',
        `The namespace ${ref.namespace} does not exist. Create or restore it too.`,
      );
  }
}

function isReplaced({ id, isDependency }: Step, { choices }: Planning): boolean {
  return isDependency !== true && conflictPolicyOf(choices, id) === 'replace';
}

function decide(step: Step, planning: Planning): void {
  const { ref, live, wanted } = step;
  if (isWritten(step)) return;
  if (live === undefined) {
    step.action = 'create';
  } else if (isUnfinished(step) && !(isReplaced(step, planning) && isEditedSince(step))) {
    planFinish(step);
  } else if (step.isDependency === true || isSame(ref, live, wanted)) {
    step.notes = [];
  } else {
    const namespace = planning.stepAt({ resource: NAMESPACES.id, name: ref.namespace ?? '' });
    step.isHarmless =
      namespace !== undefined && isUnfinished(namespace) && isEmptyAccount(step, live);
    step.action = step.isHarmless || isReplaced(step, planning) ? 'replace' : 'conflict';
  }
  const { status } = wanted;
  if (isNew(step) && isCustom(step.resource) && isObject(status)) step.status = status;
}

function omitLoneHistory(planning: Planning): void {
  for (const step of planning.open()) {
    if (isLoneHistory(step, planning)) omit(step, MADE_BY_CLUSTER);
  }
}
