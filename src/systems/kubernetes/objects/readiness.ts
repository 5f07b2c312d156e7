import { type JsonObject, listAt, textAt, valueAt } from '../../shared/jsonValues';
import type { Collection } from './paths';

export interface Readiness {
  isReady: boolean;
  /** A few words: "2 of 3 ready". */
  text: string;
}

const RULES = new Map<string, (object: JsonObject) => Readiness>([
  ['deployments.apps', ofDeployment],
  ['statefulsets.apps', ofStatefulSet],
  ['daemonsets.apps', ofDaemonSet],
  ['replicasets.apps', ofReplicaSet],
  ['replicationcontrollers', ofReplicaSet],
  ['jobs.batch', ofJob],
  ['pods', ofPod],
  ['persistentvolumeclaims', ofClaim],
  ['nodes', ofNode],
]);

export function hasReadiness({ resource }: Collection): boolean {
  return RULES.has(resource);
}

/** Whether a workload, a claim or a node does what its spec says. Undefined for other resources. */
export function readinessOf({ resource }: Collection, object: JsonObject): Readiness | undefined {
  const rule = RULES.get(resource);
  const isDeleted = textAt(object, 'metadata', 'deletionTimestamp') !== undefined;
  return rule && isDeleted ? { isReady: false, text: 'being deleted' } : rule?.(object);
}

function numberAt(object: JsonObject, ...path: string[]): number | undefined {
  const value = valueAt(object, ...path);
  return typeof value === 'number' ? value : undefined;
}

const statusCount = (object: JsonObject, field: string) => numberAt(object, 'status', field) ?? 0;
const wantedReplicas = (object: JsonObject) => numberAt(object, 'spec', 'replicas') ?? 1;
const rollsOut = (object: JsonObject) =>
  textAt(object, 'spec', 'updateStrategy', 'type') !== 'OnDelete';

export function hasCondition(object: JsonObject | undefined, type: string): boolean {
  return listAt(object, 'status', 'conditions').some(
    (one) => textAt(one, 'type') === type && textAt(one, 'status') === 'True',
  );
}

/** Ready pods of a previous spec don't make a workload ready. */
function ofCounts(object: JsonObject, ready: number, wanted: number, isUpdated: boolean) {
  const text = `${ready} of ${wanted} ready`;
  if (ready < wanted) return { isReady: false, text };
  const generation = numberAt(object, 'metadata', 'generation') ?? 0;
  const isReady = isUpdated && statusCount(object, 'observedGeneration') >= generation;
  return { isReady, text: isReady ? text : `${text}, updating` };
}

function ofReplicaSet(object: JsonObject, isUpdated = true): Readiness {
  return ofCounts(object, statusCount(object, 'readyReplicas'), wantedReplicas(object), isUpdated);
}

function ofDeployment(object: JsonObject): Readiness {
  const isUpdated = statusCount(object, 'updatedReplicas') >= statusCount(object, 'replicas');
  return ofReplicaSet(object, isUpdated);
}

function ofStatefulSet(object: JsonObject): Readiness {
  const kept = numberAt(object, 'spec', 'updateStrategy', 'rollingUpdate', 'partition') ?? 0;
  const isUpdated = statusCount(object, 'updatedReplicas') >= wantedReplicas(object) - kept;
  return ofReplicaSet(object, isUpdated || !rollsOut(object));
}

function ofDaemonSet(object: JsonObject): Readiness {
  const wanted = statusCount(object, 'desiredNumberScheduled');
  const isUpdated = statusCount(object, 'updatedNumberScheduled') >= wanted || !rollsOut(object);
  return ofCounts(object, statusCount(object, 'numberReady'), wanted, isUpdated);
}

/** Whether a workload still has pods of an earlier template. */
export function isRollingOut(workload: JsonObject): boolean {
  return (
    statusCount(workload, 'updatedReplicas') < statusCount(workload, 'replicas') ||
    statusCount(workload, 'updatedNumberScheduled') <
      statusCount(workload, 'currentNumberScheduled')
  );
}

function ofJob(object: JsonObject): Readiness {
  if (hasCondition(object, 'Failed')) return { isReady: false, text: 'failed' };
  if (hasCondition(object, 'Complete')) return { isReady: true, text: 'completed' };
  if (valueAt(object, 'spec', 'suspend') === true) return { isReady: true, text: 'suspended' };
  const isReady = statusCount(object, 'ready') > 0;
  return { isReady, text: isReady ? 'running' : 'pending' };
}

function ofPod(object: JsonObject): Readiness {
  const phase = phaseOf(object);
  if (phase === 'succeeded') return { isReady: true, text: 'completed' };
  if (hasCondition(object, 'Ready')) return { isReady: true, text: 'ready' };
  const [reason] = ['initContainerStatuses', 'containerStatuses']
    .flatMap((field) => listAt(object, 'status', field))
    .flatMap((container) => textAt(container, 'state', 'waiting', 'reason') ?? []);
  return { isReady: false, text: reason ?? (phase === 'running' ? 'not ready' : phase) };
}

function ofClaim(object: JsonObject): Readiness {
  const text = phaseOf(object);
  return { isReady: text === 'bound', text };
}

function ofNode(object: JsonObject): Readiness {
  const isReady = hasCondition(object, 'Ready');
  return { isReady, text: isReady ? 'ready' : 'not ready' };
}

function phaseOf(object: JsonObject): string {
  return textAt(object, 'status', 'phase')?.toLowerCase() ?? 'pending';
}
