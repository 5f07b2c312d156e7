import { setTimeout as sleep } from 'node:timers/promises';
import type { RunContext } from '../../../core/ports';
import { listAt, objectAt, textAt, valueAt } from '../../shared/jsonValues';
import type { KubernetesObject } from '../objects/object';
import { pathOf } from '../objects/paths';
import { hasReadiness, readinessOf } from '../objects/readiness';
import { orRefusal, Refusal } from '../cluster/cluster';
import type { Cluster } from '../cluster/cluster';
import { readAll } from './planning';
import { CLAIMS } from '../objects/known';
import { isWritten } from './step';
import type { Step } from './step';

const WAIT_MS = 20_000;
const PAUSE_MS = 1000;
const NODES = { id: 'nodes', apiVersion: 'v1', kind: 'Node', namespaced: false };
const PODS = { id: 'pods', apiVersion: 'v1', kind: 'Pod', namespaced: true };

/** The states of a container that a short wait does not end. */
const STUCK = /BackOff|Err|Invalid/;

interface Cause {
  text: string;
  mayPass: boolean;
}

/** Waits briefly for the written workloads. Returns a sentence for each workload or claim that is not ready, by ID. */
export async function findNotReady(
  cluster: Cluster,
  steps: readonly Step[],
  { progress, signal }: RunContext,
): Promise<Map<string, string>> {
  // A Job that had failed is restored as failed, so Jobs are not waited for.
  let open = steps.filter(({ ref }) => hasReadiness(ref) && ref.resource !== 'jobs.batch');
  const total = open.length;
  const hasNodes = total > 0 && (await mayRunPods(cluster));
  const end = performance.now() + WAIT_MS;
  for (;;) {
    const found = await readAll(cluster, open);
    const pods = new Map<string | undefined, KubernetesObject[]>();
    const texts = new Map<string, string>();
    let isWorthWaiting = false;
    for (const step of open) {
      const { id, ref } = step;
      const object = found.get(pathOf(ref));
      if (object === undefined || object instanceof Refusal) continue;
      const readiness = readinessOf(ref, object);
      if (readiness?.isReady !== false) continue;
      if (hasNodes && !pods.has(ref.namespace))
        pods.set(ref.namespace, await unreadyPods(cluster, ref.namespace));
      const cause =
        ref.resource === CLAIMS
          ? claimCause(object)
          : workloadCause(object, pods.get(ref.namespace));
      texts.set(id, `Not ready (${readiness.text}): ${cause.text.replace(/\.$/, '')}.`);
      isWorthWaiting ||= cause.mayPass && isWritten(step);
    }
    if (!hasNodes || !isWorthWaiting || performance.now() > end) return texts;
    open = open.filter(({ id }) => texts.has(id));
    progress({ phase: 'Waiting for workloads', done: total - open.length, total, unit: 'records' });
    await sleep(PAUSE_MS, undefined, { signal });
  }
}

/** Whether a node is ready. If the nodes can't be listed, one is assumed to be. */
async function mayRunPods(cluster: Cluster): Promise<boolean> {
  let ready = 0;
  const isFirstReady = (node: KubernetesObject) =>
    readinessOf({ resource: NODES.id }, node)?.isReady === true && ++ready === 1;
  const nodes = await orRefusal(cluster.list(NODES, undefined, isFirstReady));
  return nodes instanceof Refusal || nodes.length > 0;
}

const podReadiness = (pod: KubernetesObject) => readinessOf({ resource: PODS.id }, pod);

async function unreadyPods(cluster: Cluster, namespace?: string): Promise<KubernetesObject[]> {
  const pods = await orRefusal(
    cluster.list(PODS, namespace, (pod) => podReadiness(pod)?.isReady === false),
  );
  return pods instanceof Refusal ? [] : pods;
}

function claimCause(claim: KubernetesObject): Cause {
  const volume = textAt(claim, 'spec', 'volumeName');
  return volume === undefined
    ? { text: 'it has no volume yet; some classes make one only for a pod', mayPass: false }
    : { text: `it is not bound to the volume ${volume}`, mayPass: true };
}

/** @param pods those of its namespace that are not ready; undefined if no node could run any */
export function workloadCause(
  workload: KubernetesObject,
  pods: readonly KubernetesObject[] | undefined,
): Cause {
  if (pods === undefined) return { text: 'the cluster has no ready node', mayPass: false };
  if (valueAt(workload, 'spec', 'paused') === true)
    return { text: 'its rollout is paused', mayPass: false };
  const failure = conditionMessage(workload, 'ReplicaFailure', 'True');
  if (failure !== undefined) return { text: failure, mayPass: false };
  const labels = Object.entries(objectAt(workload, 'spec', 'template', 'metadata', 'labels'));
  const isOwn = ({ metadata }: KubernetesObject) =>
    labels.every(([key, value]) => valueAt(metadata, 'labels', key) === value);
  const pod = textAt(workload, 'kind') === PODS.kind ? workload : pods.find(isOwn);
  if (pod === undefined) return { text: 'its pods have not started', mayPass: true };
  const state = conditionMessage(pod, 'PodScheduled', 'False') ?? podReadiness(pod)?.text ?? '';
  return { text: `pod ${pod.metadata.name}: ${state}`, mayPass: !STUCK.test(state) };
}

function conditionMessage(object: KubernetesObject, type: string, status: string) {
  const condition = listAt(object, 'status', 'conditions').find(
    (one) => textAt(one, 'type') === type && textAt(one, 'status') === status,
  );
  return textAt(condition, 'message');
}
