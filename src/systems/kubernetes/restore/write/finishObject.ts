import { isDeepStrictEqual } from 'node:util';
import { parseExact, stringifyExact } from '../../../shared/exactJson';
import { type Json, listAt, objectAt, pickKeys, textAt, valueAt } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { type Cluster, isBeingDeleted, orRefusal, Refusal, uidOf } from '../../cluster/cluster';
import { markField } from '../mark';
import type { Step } from '../step';
import { writeHeldFields } from './heldFields';
import { StepError, waitFor } from '../../cluster/waitFor';
import { MARK } from '../../objects/marks';
import { CLAIMS } from '../../objects/known';

/** Gives a written object its owners, the rest of its spec and its field managers, and then removes its mark. */
export async function finishObject(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
): Promise<void> {
  if (step.isSingleWrite === true) return;
  const uid = uidOf(written);
  const uids = await linkOwners(cluster, step, written);
  const withNewUids = (field: string) => {
    const text = stringifyExact(listAt(step.wanted.metadata, field));
    return parseExact(text.replace(/[\da-f-]{36}/g, (old) => uids.get(old) ?? old)) as Json[];
  };
  const spec = pickKeys(objectAt(step.wanted, 'spec'), ...Object.keys(step.meanwhile ?? {}));
  if (Object.entries(spec).some(([field, value]) => valueAt(written, 'spec', field) !== value)) {
    await writeHeldFields(cluster, step, written, spec);
  }
  // A patch of its own, because we would become the manager of whatever it changes. `[{}]` stands for no managers.
  const managers = withNewUids('managedFields');
  const managedFields = managers.length > 0 ? managers : [{}];
  await cluster.patch(step, {
    metadata: { uid, managedFields, [markField(step)]: { [MARK]: null } },
  });
}

/** Gives a written object its owners. Returns their new UIDs by those in the backup. */
export async function linkOwners(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
): Promise<Map<string, string>> {
  const uids = await readOwnerUids(cluster, step, written);
  const ownerReferences = listAt(step.wanted.metadata, 'ownerReferences').map((owner) => ({
    ...objectAt(owner),
    uid: uids.get(textAt(owner, 'uid') ?? '') ?? '',
  }));
  if (uids.size > 0 && !isDeepStrictEqual(ownerReferences, written.metadata['ownerReferences'])) {
    await cluster.patch(step, { metadata: { uid: uidOf(written), ownerReferences } });
    written.metadata['ownerReferences'] = ownerReferences;
  }
  return uids;
}

/** Reads them at the last moment, because an object is deleted with an owner that is gone. */
async function readOwnerUids(
  cluster: Cluster,
  { owners }: Step,
  written: KubernetesObject,
): Promise<Map<string, string>> {
  const uids = new Map<string, string>();
  for (const [old, located] of owners) {
    const { ref, resource } = located;
    const linked = listAt(written.metadata, 'ownerReferences').find(
      (one) => textAt(one, 'kind') === resource.kind && textAt(one, 'name') === ref.name,
    );
    const found = await orRefusal(cluster.get(located));
    const uid =
      found instanceof Refusal
        ? textAt(linked, 'uid')
        : found && !isBeingDeleted(found) && uidOf(found);
    if (!uid) throw new StepError(`its owner, ${resource.kind} ${ref.name}, is missing`);
    uids.set(old, uid);
  }
  return uids;
}

const REMAKE_SECONDS = 15;

/** An operator that finds an object without its owner may delete it, and make its own. A claim would lose its data. */
export async function wasRemade(
  cluster: Cluster,
  step: Step,
  written: KubernetesObject,
): Promise<boolean> {
  if (step.owners.size === 0 || step.ref.resource === CLAIMS) return false;
  const replacement = await waitFor(
    'it was not made again',
    () => cluster.get(step),
    REMAKE_SECONDS,
  ).catch(() => undefined);
  return (
    replacement !== undefined &&
    uidOf(replacement) !== uidOf(written) &&
    listAt(replacement.metadata, 'ownerReferences').length > 0
  );
}
