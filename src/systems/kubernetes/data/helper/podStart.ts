import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterBackupError } from '../../../../core/errors';
import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import { isBeingDeleted, uidOf } from '../../cluster/cluster';
import { kubernetesErrors } from '../../errors';
import type { KubernetesObject } from '../../objects/object';
import { hasEnded, statusOf } from '../../objects/pods';
import type { DataRun } from '../dataRun';
import { containerNameOf, type HelperRequest, NETWORK_CUTTER } from './helperPod';
import { withField } from './lookUp';
import { EVENTS } from '../../objects/known';

const START_SECONDS = 300;
/** Most pods run before that. */
const EVENTS_AFTER_MS = 2000;
/** The kubelet tries again after 10 to 15 seconds. */
const RETRY_MS = 30_000;
/** The kubelet needs 16 seconds for these. The previous pod has released its mount by then. */
const MOUNT_ATTEMPTS = 6;
const LASTING_MOUNT_FAILURE =
  /already mounted|busy|read-?only|RO state|does not exist|no such file|denied|type check failed/i;
const LASTING_PULL_FAILURE = /not found|manifest unknown|unauthorized|denied|short.name/i;

/** Another pod may do better: on another node, or with another mount. */
export class Obstacle extends Error {
  constructor(
    readonly kind: 'node' | 'mount',
    readonly node: string | undefined,
    readonly error: ClusterBackupError,
  ) {
    super(error.message);
  }
}

/**
 * @param patienceMs how long it may lack a node, unless one is being added
 * @throws Obstacle, `kubernetes.helperFailed`, `imageMissing`
 */
export async function untilRunning(
  { cluster, settings, context }: DataRun,
  request: HelperRequest,
  readPod: () => Promise<KubernetesObject | undefined>,
  patienceMs = Infinity,
): Promise<KubernetesObject> {
  const seconds = settings.claims?.startSeconds ?? START_SECONDS;
  const started = performance.now();
  let failingSince: number | undefined;
  let shown: string | undefined;
  for (;;) {
    const pod = await readPod();
    if (pod === undefined || hasStopped(pod, request)) throw endedError(pod, request);
    const state = stateOf(pod, request);
    if ('running' in state) return pod;
    const waited = performance.now() - started;
    const isLate = waited > seconds * 1000;
    const waiting = cutterWaitingOf(pod) ?? state['waiting'];
    const code = textAt(waiting, 'reason') ?? '';
    const failure = /Image|Error/.test(code) ? (textOf(waiting) ?? code) : undefined;
    if (failure !== undefined) {
      failingSince ??= waited;
      const isOver = isLate || waited - failingSince > RETRY_MS;
      if (isOver || !mayPass(code, failure)) throw containerError(request, code, failure);
    }
    const about = `involvedObject.uid=${uidOf(pod)}`;
    const events =
      waited > EVENTS_AFTER_MS || isLate
        ? ((await withField(cluster, EVENTS, request.namespace, about)) ?? [])
        : [];
    const node = textAt(pod, 'spec', 'nodeName');
    const unscheduled = textOf(
      listAt(pod, 'status', 'conditions').find((one) => textAt(one, 'reason') === 'Unschedulable'),
    );
    const last = lastOf(events);
    const warning = textAt(last, 'type') === 'Warning' ? textOf(last) : undefined;
    const reason = failure ?? unscheduled ?? warning;
    if (/^Failed(Mount|AttachVolume)$/.test(textAt(last, 'reason') ?? '')) {
      const isLasting =
        Number(valueAt(last, 'count')) >= MOUNT_ATTEMPTS &&
        LASTING_MOUNT_FAILURE.test(warning ?? '');
      if (isLasting || isLate) throw new Obstacle('mount', node, mountError(warning));
    }
    if (unscheduled !== undefined && (isLate || (waited > patienceMs && !getsNode(pod, events))))
      throw new Obstacle('node', node, lateError(request, seconds, unscheduled, true));
    if (isLate) throw lateError(request, seconds, reason, false);
    if (reason !== undefined && reason !== shown && waited > EVENTS_AFTER_MS) {
      shown = reason;
      context.progress({ phase: `Waiting for a helper in ${request.namespace}: ${reason}` });
    }
    await sleep(Math.min(1000, Math.max(50, waited / 20)));
  }
}

const textOf = (holder: unknown) =>
  textAt(holder, 'message')?.replace(/\s+/g, ' ').slice(0, 1000).replace(/\.+$/, '');

/** Admission may add other containers. */
const stateOf = (pod: KubernetesObject, request: HelperRequest) =>
  objectAt(statusOf(pod, { name: containerNameOf(request) }), 'state');

function cutterWaitingOf(pod: KubernetesObject) {
  return valueAt(statusOf(pod, { name: NETWORK_CUTTER }), 'state', 'waiting');
}

/** The scheduler's events have no such time, and come first. */
function lastOf(events: readonly JsonObject[]): JsonObject | undefined {
  const timeOf = (event: JsonObject) => Date.parse(textAt(event, 'lastTimestamp') ?? '') || 0;
  return [...events].sort((a, b) => timeOf(a) - timeOf(b)).at(-1);
}

/** The events are those of the Cluster Autoscaler and of Karpenter. A claim without a volume fits no node yet. */
function getsNode(pod: JsonObject, events: readonly JsonObject[]): boolean {
  return (
    textAt(pod, 'status', 'nominatedNodeName') !== undefined ||
    listAt(pod, 'status', 'conditions').some((one) => textOf(one)?.includes('unbound immediate')) ||
    events.some((one) => ['TriggeredScaleUp', 'Nominated'].includes(textAt(one, 'reason') ?? ''))
  );
}

function mayPass(code: string, failure: string): boolean {
  if (code === 'CreateContainerConfigError') return failure.includes('timed out');
  if (code === 'CreateContainerError') return true;
  return /^(ErrImagePull|ImagePullBackOff)$/.test(code) && !LASTING_PULL_FAILURE.test(failure);
}

export function imageError(problem: string) {
  return kubernetesErrors.helperFailed({
    message: `${problem}.`,
    next: 'Set "incremental.image" to an image that the nodes can pull, with restic 0.18 or later and a shell. Name its pull secret in "claims.pod".',
  });
}

function containerError({ database }: HelperRequest, code: string, reason: string) {
  if (!code.includes('Image'))
    return kubernetesErrors.helperFailed({
      message: `The helper's container can't start: ${reason}.`,
      next: 'Give the helper what it needs in "claims.pod": see docs/kubernetes-volumes.md.',
    });
  if (database === undefined) return imageError(`The helper's image can't be pulled: ${reason}`);
  return kubernetesErrors.imageMissing({
    message: `The image ${database.image} can't be pulled: ${reason}.`,
  });
}

function mountError(reason = '') {
  return kubernetesErrors.helperFailed({
    message: `The helper pod can't mount the claim: ${reason}.`,
    next: 'If its driver allows only one pod, allow more, as with "shared" in OpenEBS, or use a dump. If the disk needs longer, raise "claims.startSeconds".',
  });
}

function lateError(
  { node }: HelperRequest,
  seconds: number,
  reason: string | undefined,
  lacksNode: boolean,
) {
  return kubernetesErrors.helperFailed({
    message: `The helper pod did not start within ${seconds} seconds${reason === undefined ? '' : `: ${reason}`}.`,
    next:
      lacksNode && node !== undefined
        ? `It must run on ${node}. Make room there, lower "claims.resources", or set a priorityClassName in "claims.pod".`
        : lacksNode && reason?.includes('taint')
          ? 'If the node of its volume has a taint, add a toleration in "claims.pod".'
          : 'See "kubectl get events" in the namespace. If the disk or the image needs longer, raise "claims.startSeconds".',
  });
}

export const hasStopped = (pod: KubernetesObject, request: HelperRequest): boolean =>
  isBeingDeleted(pod) || hasEnded(pod) || 'terminated' in stateOf(pod, request);

export function endedError(pod: KubernetesObject | undefined, request: HelperRequest): Error {
  const state = pod && stateOf(pod, request)['terminated'];
  const reason =
    textAt(pod, 'status', 'message') ?? textAt(state, 'message') ?? textAt(state, 'reason');
  return kubernetesErrors.helperFailed({
    message: `The helper pod was evicted, deleted or killed${reason === undefined ? '' : ` (${reason})`}.`,
  });
}
