import { isDeepStrictEqual } from 'node:util';
import {
  deleteKey,
  type JsonObject,
  listAt,
  objectAt,
  omitKeys,
  pickKeys,
  textAt,
  valueAt,
} from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { type ObjectRef, pathOf } from '../../objects/paths';
import { isBeingDeleted, Refusal, uidOf, orRefusal } from '../../cluster/cluster';
import { isUnfinished } from '../mark';
import type { Planning } from '../planning';
import { isOpen, note, omit, refuse, type SourceObject, type Step } from '../step';
import { CLAIMS, VOLUMES, CLAIM_RESOURCE } from '../../objects/known';
import { FILLING, FILLED_FROM } from '../../objects/marks';
import { isBound } from '../../data/chosenClaims';
import { NODES, selectsNode } from '../../objects/nodes';
import { quantityOf } from '../../objects/quantity';

/*
 * The cluster releases a volume whose `claimRef` has a UID that is gone, and then applies its reclaim policy. So a
 * volume is only written with the policy Retain, and gets another one only while it is bound.
 */

export const VOLUMES_ANSWER = 'volumes';
export const STORAGE_CLASS_ANSWER = 'storageClass';
export const POLICY = 'persistentVolumeReclaimPolicy';

const BINDING_ANNOTATIONS = [
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'volume.kubernetes.io/selected-node',
];

export function volumeOfClaim(claim: JsonObject): ObjectRef | undefined {
  const name = textAt(claim, 'spec', 'volumeName');
  return name ? { resource: VOLUMES.id, name } : undefined;
}

export function claimOfVolume(volume: JsonObject | undefined): ObjectRef | undefined {
  const [namespace, name] = ['namespace', 'name'].map((key) =>
    textAt(volume, 'spec', 'claimRef', key),
  );
  return name === undefined ? undefined : { resource: CLAIMS, namespace, name };
}

/** Whether a StatefulSet would create this claim, empty, if it were missing. */
export function isClaimOf(set: Pick<SourceObject, 'ref' | 'object'>, claim: ObjectRef): boolean {
  if (claim.resource !== CLAIMS || claim.namespace !== set.ref.namespace) return false;
  return listAt(set.object, 'spec', 'volumeClaimTemplates').some(
    (template) =>
      claim.name.replace(/-\d+$/, '') ===
      `${textAt(template, 'metadata', 'name') ?? ''}-${set.ref.name}`,
  );
}

/** Decides which volume a claim gets. It comes before `adaptVolume`. */
export async function adaptClaim(step: Step, planning: Planning): Promise<void> {
  const { wanted, live } = step;
  const spec = objectAt(wanted, 'spec');
  wanted.metadata['annotations'] = {
    ...omitKeys(
      objectAt(wanted.metadata, 'annotations'),
      FILLING,
      FILLED_FROM,
      ...BINDING_ANNOTATIONS,
    ),
    ...pickKeys(
      objectAt(live, 'metadata', 'annotations'),
      FILLING,
      FILLED_FROM,
      ...BINDING_ANNOTATIONS,
    ),
  };
  keepLargerSize(step, 'resources', 'requests');
  const ref = volumeOfClaim(wanted);
  const isRenamed = step.id !== pathOf(step.ref);
  const storageClass = step.isFilled ? planning.choices.answers?.[STORAGE_CLASS_ANSWER] : undefined;
  const liveClass = textAt(live, 'spec', 'storageClassName');
  if (storageClass !== undefined) {
    spec['storageClassName'] = liveClass ?? storageClass;
    if (live && !volumeOfClaim(live) && spec['storageClassName'] !== storageClass) {
      const command = `kubectl delete pvc -n ${step.ref.namespace ?? ''} ${step.ref.name}`;
      const text = `It waits for a volume of another class, which can't be changed. It has no data, so run "${command}", and restore again.`;
      refuse(step, 'storageClass', text);
      return;
    }
  }
  const old = ref && planning.stepAt(ref);
  const wantsNew =
    planning.choices.answers?.[VOLUMES_ANSWER] === 'new' ||
    storageClass !== undefined ||
    (step.isFilled === true && (await isReplaceable(old, planning)));
  const wasRetained = !isRenamed && textAt(old?.object, 'spec', POLICY) === 'Retain';
  if (live !== undefined) {
    // A claim on another volume has other data, so that stays a difference, unless it is filled or had to get a new one.
    const hasItsData = textAt(live.metadata, 'annotations', FILLED_FROM) === uidOf(step.object);
    const needsOld =
      ref !== undefined && !hasItsData && !isRenamed && !wantsNew && step.isFilled !== true;
    if (needsOld && !(await isGone(ref, live, planning))) return;
    if (ref !== undefined && !isRenamed && !wantsNew && step.isFilled === true)
      await awaitOldVolume(step, ref, planning);
    step.keepsRetain = wasRetained && volumeOfClaim(live)?.name !== ref?.name;
    wanted['spec'] = {
      ...omitKeys(spec, 'volumeName'),
      ...pickKeys(objectAt(live, 'spec'), 'volumeName'),
    };
    return;
  }
  if (ref === undefined) return;
  const takeNew = (why: string) => {
    deleteKey(spec, 'volumeName');
    step.keepsRetain = wasRetained;
    if (step.isFilled) {
      for (const field of ['dataSource', 'dataSourceRef']) deleteKey(spec, field);
      note(step, `It gets a new volume, because ${ref.name} ${why}.`);
    } else note(step, `It gets a new, empty volume, because ${ref.name} ${why}.`, 'newVolume');
  };
  const volume = await planning.read({ ref, resource: VOLUMES });
  if (isRenamed) {
    takeNew('belongs to the original');
  } else if (storageClass !== undefined) {
    takeNew('may have another storage class');
  } else if (volume instanceof Refusal) {
    if (wantsNew || step.isFilled) takeNew('is not reused');
    else
      note(
        step,
        `This user may not read its volume ${ref.name}, so it may stay unbound.`,
        'oldVolume',
      );
  } else if (volume === undefined) {
    if (old !== undefined && old.action !== 'omit' && !wantsNew) step.needs.push(old);
    else takeNew(step.isCopy ? 'is not in this cluster' : 'no longer exists');
  } else if (
    isBeingDeleted(volume) ||
    pathOf(claimOfVolume(volume) ?? step.ref) !== pathOf(step.ref)
  ) {
    const why = isBeingDeleted(volume) ? 'is being deleted' : 'belongs to another claim';
    const text = `Its volume ${ref.name} ${why}. Accept this to give it a new, empty volume.`;
    if (planning.isAccepted(step, 'volumeTaken', text)) takeNew(why);
  } else {
    step.needs.push(old ?? planning.addExisting({ ref, resource: VOLUMES }, volume));
  }
}

/** A claim or a volume can grow, but never shrink. @param path of the amounts in its spec */
function keepLargerSize(step: Step, ...path: string[]): void {
  const amounts = objectAt(step.wanted, 'spec', ...path);
  const saved = textAt(amounts, 'storage');
  const present = textAt(step.live, 'spec', ...path, 'storage');
  if (saved === undefined || present === undefined) return;
  if (quantityOf(present) <= quantityOf(saved)) return;
  amounts['storage'] = present;
  note(step, `It keeps its size of ${present}, and had ${saved} in the backup.`);
}

/** A missing volume whose disk is gone or belongs to another cluster: a provisioner has made it, or its node is gone. */
async function isReplaceable(volume: Step | undefined, planning: Planning): Promise<boolean> {
  if (volume === undefined || volume.live) return false;
  return isProvisioned(volume.object) || lacksNode(volume, planning);
}

async function lacksNode(volume: Step, planning: Planning): Promise<boolean> {
  const selector = valueAt(volume.wanted, 'spec', 'nodeAffinity', 'required');
  const nodes = selector === undefined ? [] : ((await planning.list(NODES.id)) ?? []);
  return nodes.length > 0 && !nodes.some((node) => selectsNode(selector, node));
}

function isProvisioned(volume: KubernetesObject | undefined): boolean {
  return textAt(volume, 'metadata', 'annotations', 'pv.kubernetes.io/provisioned-by') !== undefined;
}

/** A claim that was made again stays pending while it can only get its old volume, and that is released. */
async function awaitOldVolume(step: Step, old: ObjectRef, planning: Planning): Promise<void> {
  const { live } = step;
  if (live === undefined || isBound(live)) return;
  const named = volumeOfClaim(live);
  const located = { ref: named ?? old, resource: VOLUMES };
  const volume = await planning.read(located);
  if (volume === undefined || volume instanceof Refusal || isBeingDeleted(volume)) return;
  const owner = claimOfVolume(volume);
  if (!owner || pathOf(owner) !== pathOf(step.ref) || !isReleasedFrom(volume, live)) return;
  if (named === undefined && (await mayGetOther(live, volume, planning))) return;
  step.needs.push(planning.stepAt(located.ref) ?? planning.addExisting(located, volume));
}

async function mayGetOther(claim: KubernetesObject, old: KubernetesObject, { cluster }: Planning) {
  const classOf = (object: KubernetesObject) => textAt(object, 'spec', 'storageClassName') ?? '';
  if (isProvisioned(old) || classOf(old) !== classOf(claim)) return true;
  const isFree = (one: KubernetesObject) =>
    classOf(one) === classOf(claim) && textAt(one, 'status', 'phase') === 'Available';
  const free = await orRefusal(cluster.list(VOLUMES, undefined, isFree));
  return free instanceof Refusal || free.length > 0;
}

/** A missing volume is not restored for a claim that waits for any volume. */
async function isGone(
  ref: ObjectRef,
  claim: KubernetesObject,
  planning: Planning,
): Promise<boolean> {
  const volume = await planning.read({ ref, resource: VOLUMES });
  if (volumeOfClaim(claim) === undefined) return volume === undefined || volume instanceof Refusal;
  return !planning.stepAt(ref) && volume === undefined;
}

export async function adaptVolume(step: Step, planning: Planning): Promise<void> {
  const { live } = step;
  const ref = claimOfVolume(live) ?? claimOfVolume(step.wanted);
  const planned = ref && planning.stepAt(ref);
  const found = ref && (await planning.read({ ref, resource: CLAIM_RESOURCE }));
  const existing = found instanceof Refusal || isBeingDeleted(found) ? undefined : found;
  const claim = existing ?? (planned && isOpen(planned) ? planned.wanted : undefined);
  const isAwaited = existing !== undefined && planned?.needs.includes(step) === true;
  const isClaimed =
    claim !== undefined && (volumeOfClaim(claim)?.name === step.ref.name || isAwaited);
  step.meanwhile = { [POLICY]: 'Retain' };
  keepLargerSize(step, 'capacity');

  if (live === undefined) {
    const wantsNew = planning.choices.answers?.[VOLUMES_ANSWER] === 'new' && planned !== undefined;
    if (!isClaimed && (step.isDependency === true || wantsNew || planned?.isFilled)) {
      omit(step, 'No claim would use it.');
      return;
    }
    const isOfLostClaim = ref !== undefined && !planned && found === undefined;
    const isStranded = await lacksNode(step, planning);
    const isUseless = isStranded ? !isClaimed : isOfLostClaim && wasDeletedWithClaim(step.object);
    if (isUseless && !planning.choices.only) {
      omit(step, 'No claim would use it, and its disk is gone.');
      return;
    }
    if (isStranded) note(step, 'No node of this cluster can reach it.', 'lostNode');
    // A released volume stays released.
    if (isClaimed) reserve(step.wanted, existing);
    else if (textAt(step.wanted, 'status', 'phase') === 'Bound') reserve(step.wanted);
    const mayBeGone = textAt(step.wanted, 'spec', POLICY) === 'Delete';
    if (mayBeGone)
      note(step, 'Its policy was Delete, so its disk may no longer exist.', 'oldVolume');
  } else if (isClaimed && isReleasedFrom(live, existing)) {
    bindAgain(step, live, existing);
  } else {
    // The backup's policy was not meant for the data of another claim.
    const isTaken = !isDeepStrictEqual(ref, claimOfVolume(step.wanted));
    const kept = pickKeys(objectAt(live, 'spec'), 'claimRef', ...(isTaken ? [POLICY] : []));
    step.wanted['spec'] = { ...omitKeys(objectAt(step.wanted, 'spec'), 'claimRef'), ...kept };
    if (isTaken) step.meanwhile = undefined;
  }

  if (isClaimed || ref === undefined || textAt(step.wanted, 'spec', POLICY) === 'Retain') return;
  // Nothing is written if it is equal, so a volume that the cluster is about to reclaim is no difference.
  if (!isUnfinished(step) && textAt(live, 'spec', POLICY) === textAt(step.wanted, 'spec', POLICY)) {
    step.meanwhile = undefined;
    return;
  }
  objectAt(step.wanted, 'spec')[POLICY] = 'Retain';
  note(step, 'It keeps the policy Retain, because no claim uses it.');
}

function wasDeletedWithClaim(volume: KubernetesObject): boolean {
  return isProvisioned(volume) && textAt(volume, 'spec', POLICY) === 'Delete';
}

function isReleasedFrom(volume: KubernetesObject, claim: KubernetesObject | undefined): boolean {
  const uid = textAt(volume, 'spec', 'claimRef', 'uid');
  return uid !== undefined && (claim === undefined || uid !== uidOf(claim));
}

/** Whoever has saved the volume with the policy Retain keeps that. */
function bindAgain(step: Step, live: KubernetesObject, claim: KubernetesObject | undefined): void {
  step.wanted = reserve(structuredClone(live), claim);
  objectAt(step.wanted, 'spec')[POLICY] = 'Retain';
  Object.assign(step, { action: 'replace', isHarmless: true, isSingleWrite: true });
  note(
    step,
    textAt(live, 'spec', POLICY) === 'Retain'
      ? 'It is released, and is bound to its claim again, with its data.'
      : 'It is released, and the cluster may have deleted its data. It is bound to its claim again, with the policy Retain.',
  );
}

/** Only a claim of that name can then take the volume. A claim that has lost its volume also demands its own UID. */
function reserve(volume: KubernetesObject, claim?: KubernetesObject): KubernetesObject {
  const claimRef = objectAt(volume, 'spec', 'claimRef');
  for (const field of ['uid', 'resourceVersion']) deleteKey(claimRef, field);
  if (claim !== undefined) claimRef['uid'] = uidOf(claim);
  return volume;
}
