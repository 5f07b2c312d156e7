import { checkOutput } from '../../shared/checkOutput';
import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../shared/jsonValues';
import { isBeingDeleted, uidOf } from './cluster';
import type { KubernetesObject } from '../objects/object';
import { claimsOf, controllerOf, hasEnded, isReady, PODS } from '../objects/pods';
import { readinessOf } from '../objects/readiness';

/** Why a workload or a claim is not ready. */
export interface Cause {
  text: string;
  /** How long it is worth waiting. */
  seconds: number;
  /** The object is as its owner wants it. */
  isIntended?: boolean;
  /** Nothing has failed: its startup probe still gives it time. */
  isStarting?: boolean;
  createsNoPods?: boolean;
  /** It has enough ready pods. */
  isTolerated?: boolean;
}

/** What a namespace has now. */
export interface Surroundings {
  pods: readonly KubernetesObject[];
  /** They are read only if a cause needs them. */
  events(): Promise<readonly KubernetesObject[]>;
}

/** Long enough for a container's second start, and for the controller that binds volumes. */
export const RETRY_SECONDS = 20;
/** How long a pod must stay ready. */
export const STEADY_MS = 10_000;
/** An operator may first have to become the leader. */
const OPERATOR_SECONDS = 60;
const FAILING = /BackOff|Err|Invalid/;
/** A node or a volume is being made. */
const ON_ITS_WAY = ['TriggeredScaleUp', 'Nominated', 'Provisioning', 'ExternalProvisioning'];

const starting = (text: string): Cause => ({ text, seconds: Infinity });
const failing = (text: string): Cause => ({ text, seconds: RETRY_SECONDS });

export function claimCause(claim: KubernetesObject): Cause {
  const volume = textAt(claim, 'spec', 'volumeName');
  if (volume) return failing(`it is not bound to the volume ${volume}`);
  const text = 'it has no volume yet; some classes make one only for a pod';
  return { text, seconds: 0, isIntended: true };
}

/**
 * @param around undefined if no node could run a pod
 * @param hadPods it ran in the backup, so a paused rollout is no excuse
 */
export async function workloadCause(
  workload: KubernetesObject,
  around: Surroundings | undefined,
  hadPods = false,
): Promise<Cause> {
  const paused = valueAt(workload, 'spec', 'paused') === true && failing('its rollout is paused');
  if (paused && !hadPods) return { ...paused, seconds: 0, isIntended: true };
  const refusal = conditionMessage(workload, 'ReplicaFailure', 'True');
  if (refusal !== undefined) return { ...failing(refusal), createsNoPods: true };
  if (around === undefined) return { text: 'the cluster has no node', seconds: 0 };
  const ended = conditionMessage(workload, 'Failed', 'True');
  if (ended !== undefined) return { text: ended, seconds: 0 };
  if (textAt(workload, 'kind') === PODS.kind) return podCause(workload, around);
  const ofPods = await podsCause(podsOf(workload, around), around);
  if (ofPods !== undefined) return ofPods;
  // Only ReplicaSets have a condition for this, and Deployments unless they are paused.
  const event = await lastEvent(around, ['FailedCreate'], (about) =>
    paused
      ? textAt(about, 'name')?.replace(/-\w+$/, '') === workload.metadata.name
      : about['uid'] === uidOf(workload),
  );
  if (event !== undefined) return { ...failing(event), createsNoPods: true };
  return paused || starting('its pods have not started');
}

function podsOf(workload: KubernetesObject, { pods }: Surroundings): KubernetesObject[] {
  if (textAt(workload, 'kind') === PODS.kind) return [workload];
  const labels = Object.entries(objectAt(workload, 'spec', 'template', 'metadata', 'labels'));
  return pods.filter(({ metadata }) =>
    labels.every(([key, value]) => valueAt(metadata, 'labels', key) === value),
  );
}

/** Of a workload that is ready: a program that keeps exiting is ready for a moment after each restart. */
export function restartCause(
  workload: KubernetesObject,
  around: Surroundings,
  now: Date,
): Cause | undefined {
  for (const pod of podsOf(workload, around)) {
    for (const container of listAt(pod, 'status', 'containerStatuses')) {
      const code = valueAt(container, 'lastState', 'terminated', 'exitCode');
      const ms =
        now.getTime() - Date.parse(textAt(container, 'state', 'running', 'startedAt') ?? '');
      if (typeof code === 'number' && Math.abs(ms) < STEADY_MS)
        return starting(
          `pod ${pod.metadata.name}: ${textAt(container, 'name') ?? ''} exited with ${code}`,
        );
    }
  }
  return undefined;
}

/** Of a custom resource whose operator creates its pods itself. */
export function podsOwnedBy(owner: KubernetesObject, { pods }: Surroundings): KubernetesObject[] {
  return pods.filter((pod) => controllerOf(pod)['uid'] === uidOf(owner));
}

export async function operatorCause(owner: KubernetesObject, around: Surroundings): Promise<Cause> {
  const text = 'its operator has not created all of its pods';
  return (
    (await podsCause(podsOwnedBy(owner, around), around)) ?? { text, seconds: OPERATOR_SECONDS }
  );
}

/** Names a failing pod first, and waits as long as any is worth it. */
async function podsCause(pods: readonly KubernetesObject[], around: Surroundings) {
  const causes: Cause[] = [];
  for (const pod of pods)
    if (!isReady(pod) && !isBeingDeleted(pod) && !hasEnded(pod))
      causes.push(await podCause(pod, around));
  causes.sort((a, b) => Number(a.seconds > b.seconds) - Number(a.seconds < b.seconds));
  const first = causes.find(({ isStarting }) => !isStarting) ?? causes[0];
  return first && { ...first, seconds: causes.at(-1)?.seconds ?? 0 };
}

async function podCause(pod: KubernetesObject, around: Surroundings): Promise<Cause> {
  const about = (state: string) => `pod ${pod.metadata.name}: ${state}`;
  const unscheduled = conditionMessage(pod, 'PodScheduled', 'False');
  if (unscheduled !== undefined) {
    const names = [pod.metadata.name, ...claimsOf(pod)];
    const isComing = (await around.events()).some(
      (one) =>
        ON_ITS_WAY.includes(textAt(one, 'reason') ?? '') &&
        names.includes(textAt(one, 'involvedObject', 'name') ?? ''),
    );
    return (isComing ? starting : failing)(about(unscheduled));
  }
  for (const container of ['initContainerStatuses', 'containerStatuses'].flatMap((field) =>
    listAt(pod, 'status', field),
  )) {
    const { reason, message } = objectAt(container, 'state', 'waiting');
    const code = valueAt(container, 'state', 'terminated', 'exitCode');
    if (typeof reason === 'string' && FAILING.test(reason)) {
      const isTelling = typeof message === 'string' && reason !== 'CrashLoopBackOff';
      return failing(about(isTelling ? `${reason}: ${message}` : reason));
    }
    if (typeof code === 'number' && code !== 0)
      return failing(about(`${textAt(container, 'name') ?? ''} exited with ${code}`));
  }
  const state = readinessOf({ resource: PODS.id }, pod)?.text ?? '';
  if (textAt(pod, 'status', 'phase') !== 'Pending') {
    const probe = await lastEvent(around, ['Unhealthy'], ({ uid }) => uid === uidOf(pod));
    const output = checkOutput(probe ?? '', variablesOf(pod));
    const isStarting = listAt(pod, 'status', 'containerStatuses').some(isInFirstStart);
    return { ...starting(about(output ? `${output}. See its log` : state)), isStarting };
  }
  const reasons = ['FailedMount', 'FailedAttachVolume', 'FailedCreatePodSandBox'];
  const event = await lastEvent(around, reasons, ({ uid }) => uid === uidOf(pod));
  const isMissing = /(configmap|secret) "[^"]+" not found|does not exist/.test(event ?? '');
  return (isMissing ? failing : starting)(about(event ?? state));
}

function variablesOf(pod: KubernetesObject): string[] {
  return listAt(pod, 'spec', 'containers')
    .flatMap((container) => listAt(container, 'env'))
    .map((variable) => [textAt(variable, 'name'), textAt(variable, 'value')].join('='));
}

function isInFirstStart(container: unknown): boolean {
  const isRunning = valueAt(container, 'state', 'running') !== undefined;
  return (
    isRunning && valueAt(container, 'started') === false && !valueAt(container, 'restartCount')
  );
}

async function lastEvent(
  around: Surroundings,
  reasons: string[],
  isAbout: (object: JsonObject) => boolean,
) {
  const event = (await around.events()).findLast(
    (one) =>
      isAbout(objectAt(one, 'involvedObject')) && reasons.includes(textAt(one, 'reason') ?? ''),
  );
  return textAt(event, 'message');
}

function conditionMessage(object: KubernetesObject, type: string, status: string) {
  const condition = listAt(object, 'status', 'conditions').find(
    (one) => textAt(one, 'type') === type && textAt(one, 'status') === status,
  );
  return textAt(condition, 'message');
}
