import pLimit from 'p-limit';
import type { RunContext } from '../../../../core/ports';
import { truncatedListText } from '../../../../text/figures';
import { listAt, objectAt, pickKeys } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { bodyOf } from '../body';
import { isEditedSince, isUnfinished, planFinish } from '../mark';
import { orRefusal, PARALLEL_REQUESTS, Refusal } from '../../cluster/cluster';
import { differingFields, isSame } from '../../cluster/differences';
import { giveUpRefused } from '../resources/services';
import { isWritten, note, refuse, type Step } from '../step';
import { deletionOf, onPlannedVersion } from '../../cluster/plannedVersion';
import type { Planning } from '../planning';
import { isWebhookFailure } from '../../cluster/startingWebhooks';

const IMMUTABLE = /immutable|may not change|cannot change|updates to \w+ spec/i;
/** A dry run makes up addresses and ports, and fills in a pod's priority, so differences in these fields are ignored. */
const ALLOCATED =
  /^spec\.(clusterIP|ipFamilies|healthCheckNodePort|priority$|preemptionPolicy|ports\[\d+\]\.nodePort)/;

/** Lets the server check each write, and whether a conflict is one. Returns the steps that it would accept. */
export async function dryRun(planning: Planning, { progress }: RunContext): Promise<Set<Step>> {
  const steps = planning.steps.filter(({ action }) =>
    ['create', 'replace', 'conflict'].includes(action),
  );
  const passed = new Set<Step>();
  const created = new Set(steps.flatMap(({ live, ref }) => (live ? [] : ref.name)));
  let done = 0;
  await pLimit(PARALLEL_REQUESTS).map(steps, async (step) => {
    if (await checkStep(step, planning, created)) passed.add(step);
    progress({
      phase: 'Checking with a dry run',
      done: ++done,
      total: steps.length,
      unit: 'records',
    });
  });
  return passed;
}

/** @param created the names of the objects that this plan creates */
async function checkStep(
  step: Step,
  planning: Planning,
  created: ReadonlySet<string>,
): Promise<boolean> {
  const parent = step.needs.find(
    (one) => isWritten(one) && /^(Namespace|CustomResourceDefinition)$/.test(one.resource.kind),
  );
  if (parent !== undefined) {
    // One line of the plan covers all objects in new namespaces, so this note needs no text.
    if (parent.resource.kind === 'Namespace') note(step, '', 'newNamespace');
    else if (isWritten(step))
      noteUnchecked(step, `its ${parent.resource.kind} is not restored yet`);
    return false;
  }
  const { cluster } = planning;
  const { live } = step;
  const result = await orRefusal(
    live === undefined
      ? cluster.create(step, bodyOf(step))
      : onPlannedVersion(cluster, step, live, (current) =>
          cluster.replace(step, bodyOf(step, current)),
        ),
  );
  if (!(result instanceof Refusal)) {
    compareResult(step, result);
    return true;
  }
  if (step.action === 'conflict') return false;
  const givenUp = giveUpRefused(step, result);
  if (givenUp !== undefined) {
    note(step, givenUp, 'address');
    return checkStep(step, planning, created);
  }
  const { message, status } = result;
  const match = /"([^"]+)" not found|with name (\S+) was found/.exec(message);
  const missing = match?.[1] ?? match?.[2] ?? '';
  if (message.includes('failed calling webhook')) {
    step.failedWebhook = /calling webhook "(.*?)"/.exec(message)?.[1];
    if (step.failedWebhook === undefined)
      refuse(step, 'webhook', `The server refuses it: ${message}.`);
  } else if (step.awaits !== undefined && isWebhookFailure(message)) {
    noteUnchecked(step, 'its conversion webhook is not restored yet');
  } else if (created.has(missing)) {
    noteUnchecked(step, `it needs "${missing}", which is not restored yet`);
  } else if (message.includes('does not support dry run')) {
    noteUnchecked(step, 'a webhook does not support dry runs');
  } else if (live !== undefined && status === 422 && IMMUTABLE.test(message)) {
    await checkRecreation(step, result, planning);
  } else {
    const advice = message.includes('unknown field')
      ? ' Upgrade the cluster or restore the CRD. Or export the object, and apply it without the field.'
      : '';
    refuse(step, 'refused', `The server refuses it: ${message}.${advice}`);
  }
  return step.action === 'recreate';
}

function noteUnchecked(step: Step, why: string): void {
  note(step, `Not checked by the server, because ${why}.`, 'unchecked');
}

/** A newer server adds defaults that the backup lacks, and a mutating webhook may change anything. */
function compareResult(step: Step, result: KubernetesObject): void {
  const { ref, live, wanted, meanwhile } = step;
  const held = pickKeys(objectAt(wanted, 'spec'), ...Object.keys(meanwhile ?? {}));
  const finished = {
    ...result,
    ...(meanwhile && { spec: { ...objectAt(result, 'spec'), ...held } }),
    metadata: { ...result.metadata, ownerReferences: listAt(wanted.metadata, 'ownerReferences') },
  };
  if (isUnfinished(step) && isEditedSince(step) && !isEditedSince(step, finished)) {
    planFinish(step, finished);
    return;
  }
  // An equal object is only written for a reason that no comparison shows, such as a volume's binding.
  if (live !== undefined && !isSame(ref, live, wanted) && isSame(ref, live, finished)) {
    Object.assign(step, { action: 'leave', notes: [] });
    return;
  }
  const paths = differingFields(ref, wanted, finished)
    .map(({ path }) => path)
    .filter((path) => !ALLOCATED.test(path));
  if (paths.length > 0 && isWritten(step))
    note(step, `The server or a webhook changes ${truncatedListText(paths)}.`, 'mutated');
}

async function checkRecreation(step: Step, { fields }: Refusal, planning: Planning): Promise<void> {
  const { cluster } = planning;
  const problem = `${[...new Set(fields)].join(', ') || 'A field'} can't be changed`;
  const deletion = deletionOf(step);
  // Nobody can have edited such a field, so the object has had it since the interrupted restore.
  if (deletion === undefined && isUnfinished(step)) {
    planFinish(step);
    return;
  }
  if (deletion === undefined || step.live === undefined) {
    const advice =
      step.ref.resource === 'pods'
        ? 'Leave it out if a webhook or a default causes the difference, because a new pod would differ too. Otherwise delete it, which loses its local data, and restore again.'
        : 'Leave it out. Or check what would be lost with it, delete it yourself, and restore again.';
    refuse(
      step,
      'neverDeleted',
      `${problem}, and a restore never deletes a ${step.resource.kind}. ${advice}`,
    );
    return;
  }
  if (
    !planning.isAccepted(
      step,
      'immutable',
      `${problem}. Accept this to delete the object and create it again.`,
    )
  )
    return;
  const results = [
    await orRefusal(
      onPlannedVersion(cluster, step, step.live, (current) =>
        cluster.delete(step, current, deletion),
      ),
    ),
    await orRefusal(cluster.create(step, bodyOf(step))),
  ];
  // The server checks for a taken name last, so a 409 means that all other checks have passed.
  const refusal = results
    .filter((one) => one instanceof Refusal)
    .find(({ status }) => status !== 409);
  if (refusal !== undefined) {
    step.acceptable = false;
    refuse(step, 'refused', `The server refuses it: ${refusal.message}.`);
    return;
  }
  step.action = 'recreate';
  note(step, `${problem}, so it is deleted and created again.`);
}
