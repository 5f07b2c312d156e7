import { listAt, textAt, valueAt } from '../../../shared/jsonValues';
import { PODS } from '../../objects/pods';
import { type Cluster, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import type { Planning } from '../planning';
import { isWritten, refuse, type Step } from '../step';
import { deletionOf } from '../../cluster/plannedVersion';
import { CLAIM_RESOURCE } from '../../objects/known';

/** Refuses the writes after which a controller would delete a claim. */
export async function guardClaims({ steps, cluster }: Planning): Promise<void> {
  for (const step of steps.filter((one) => isWritten(one) && one.action !== 'finish')) {
    const check = step.ref.resource === 'statefulsets.apps' ? scalingProblem : deletionProblem;
    const problem = await orRefusal(check(step, cluster));
    if (problem === undefined) continue;
    step.acceptable = false;
    refuse(
      step,
      'deletesClaims',
      problem instanceof Refusal
        ? `It is not known whether that deletes a claim: ${problem.message}.`
        : problem,
    );
  }
}

async function scalingProblem(
  { ref, live, wanted }: Step,
  cluster: Cluster,
): Promise<string | undefined> {
  if (textAt(wanted, 'spec', 'persistentVolumeClaimRetentionPolicy', 'whenScaled') !== 'Delete')
    return undefined;
  const now = ordinalsOf(live ?? wanted);
  const then = ordinalsOf(wanted);
  if (now.end > then.end || now.start < then.start)
    return 'It has fewer replicas in the backup, and deletes the claims of the others. Scale it down yourself first.';
  // A StatefulSet adopts the pods that an earlier one has left, so pods outside its range are at risk too.
  const [surplus] = await cluster.list(PODS, ref.namespace, ({ metadata }) => {
    const [, set, ordinal] = /^(.*)-(\d+)$/.exec(metadata.name) ?? [];
    return set === ref.name && (Number(ordinal) < then.start || Number(ordinal) >= then.end);
  });
  return (
    surplus &&
    `It would delete the pod ${surplus.metadata.name} with its claims. Delete only the pod yourself first.`
  );
}

function ordinalsOf(set: unknown): { start: number; end: number } {
  const start = Number(valueAt(set, 'spec', 'ordinals', 'start') ?? 0);
  return { start, end: start + Number(valueAt(set, 'spec', 'replicas')) };
}

async function deletionProblem(step: Step, cluster: Cluster): Promise<string | undefined> {
  const { action, live, ref } = step;
  if (action !== 'recreate' || live === undefined || deletionOf(step) === 'Orphan')
    return undefined;
  const [owned] = await cluster.list(CLAIM_RESOURCE, ref.namespace, ({ metadata }) =>
    listAt(metadata, 'ownerReferences').some((owner) => textAt(owner, 'uid') === uidOf(live)),
  );
  return (
    owned &&
    `Deleting it would delete the claim ${owned.metadata.name}. Remove that claim's ownerReferences first.`
  );
}
