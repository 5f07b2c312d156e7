import { listAt, textAt } from '../../../shared/jsonValues';
import { groupOf } from '../../objects/resource';
import { nameSchema } from '../../objects/object';
import { isBeingDeleted, Refusal } from '../../cluster/cluster';
import { isNew, isUnfinished } from '../mark';
import { isHistory } from '../resources/clusterOwn';
import { isOpen, note, type Step } from '../step';
import type { Planning } from '../planning';

/** Finds each object's owners by kind and name, and drops those that neither exist nor are restored. */
export async function findOwners(planning: Planning): Promise<void> {
  const keyOf = (apiVersion = '', kind = '') => `${groupOf(apiVersion)}/${kind}`;
  const known = [
    ...planning.steps.map(({ resource }) => resource),
    ...planning.discovery.resources,
  ];
  const resources = new Map(known.map((one) => [keyOf(one.apiVersion, one.kind), one]));

  const locate = async (step: Step, owner: unknown) => {
    const resource = resources.get(keyOf(textAt(owner, 'apiVersion'), textAt(owner, 'kind')));
    const name = nameSchema.safeParse(textAt(owner, 'name')).data;
    if (resource === undefined || name === undefined) return undefined;
    const ref = {
      resource: resource.id,
      name,
      namespace: resource.namespaced ? step.ref.namespace : undefined,
    };
    const planned = planning.stepAt(ref);
    if (planned !== undefined && isOpen(planned) && !isLoneHistory(planned, planning))
      return planned;
    const found = await planning.read({ ref, resource });
    // An existing object keeps an owner that this user can't read.
    const exists =
      found instanceof Refusal
        ? step.live !== undefined
        : found !== undefined && !isBeingDeleted(found);
    return exists ? { ref, resource } : undefined;
  };

  // History comes first, because its owners decide whether it is restored, and it may be an owner itself.
  for (const step of new Set([...planning.open().filter(isHistory), ...planning.open()])) {
    const kept = [];
    for (const owner of listAt(step.wanted.metadata, 'ownerReferences')) {
      const located = await locate(step, owner);
      if (located === undefined) {
        note(
          step,
          `Its owner, ${textAt(owner, 'kind') ?? ''} ${textAt(owner, 'name') ?? ''}, was not found, so it is restored without it.`,
        );
      } else {
        step.owners.set(textAt(owner, 'uid') ?? '', located);
        kept.push(owner);
      }
    }
    step.wanted.metadata['ownerReferences'] = kept;
  }
}

/** A controller whose object exists has its own history, and a ReplicaSet without an owner would run pods for good. */
export function isLoneHistory(step: Step, planning: Planning): boolean {
  if (!isHistory(step) || isUnfinished(step)) return false;
  const owners = [...step.owners.values()].flatMap(({ ref }) => planning.stepAt(ref) ?? []);
  return step.live !== undefined || !owners.some((owner) => isOpen(owner) && isNew(owner));
}
