import { setTimeout as sleep } from 'node:timers/promises';
import type { RunContext } from '../../../core/ports';
import { pollPauseMs } from '../../../core/util/poll';
import { valueAt } from '../../shared/jsonValues';
import { type Cluster, type Located, orRefusal, Refusal } from './cluster';
import { CLAIMS, EVENTS } from '../objects/known';
import type { KubernetesObject } from '../objects/object';
import { pathOf } from '../objects/paths';
import { containersOf, isReady, PODS } from '../objects/pods';
import { readinessOf } from '../objects/readiness';
import { readAll } from './readAll';
import {
  type Cause,
  claimCause,
  operatorCause,
  podsOwnedBy,
  restartCause,
  RETRY_SECONDS,
  STEADY_MS,
  type Surroundings,
  workloadCause,
} from './causes';
import { NODES } from '../objects/nodes';

export const START_SECONDS = 300;
const MAX_PAUSE_MS = 1000;
/** A store can read its files for some seconds before it gives up. */
const AFTER_START_MS = 3000;

export interface Watched extends Located {
  /** The longest wait for it. */
  seconds: number;
  /** Of a custom resource: how many pods of its own must be ready. */
  pods?: number;
  /** With this many ready pods, the rest is hardly waited for, and their cause is tolerated. */
  enoughPods?: number | undefined;
  /** It had ready pods in the backup. */
  hadPods?: boolean;
  /** It may still crash, so it is watched also if it is ready at once. */
  hasJustStarted?: boolean;
}

export function readyPodsOf(workload: KubernetesObject): number {
  const count =
    valueAt(workload, 'status', 'readyReplicas') ?? valueAt(workload, 'status', 'numberReady');
  return typeof count === 'number' ? count : Number(isReady(workload));
}

/**
 * Waits for workloads and claims as long as that can help, and returns those that are not ready.
 *
 * @param provesSteady a workload that becomes ready must also stay so for a while: only briefly if its probes have passed
 *   and it has not failed before
 */
export async function findNotReady<T extends Watched>(
  cluster: Cluster,
  all: readonly T[],
  { clock, progress, signal }: RunContext,
  provesSteady = false,
): Promise<Map<T, Cause>> {
  if (all.length === 0) return new Map();
  const hasNodes = await mayRunPods(cluster);
  const start = performance.now();
  const steadyAt = new Map<T, number>();
  const recovered = new Set<T>();
  const failed = new Set<T>();
  const unreadyAt = new Map<T, number>();
  let recoveredMs = 0;
  for (;;) {
    const { causes, probed } = await causesOf(cluster, all, hasNodes, provesSteady && clock.now());
    const ms = performance.now() - start;
    for (const one of steadyAt.keys()) {
      if (causes.has(one) || recovered.has(one)) continue;
      recovered.add(one);
      recoveredMs = ms;
    }
    for (const one of causes.keys())
      steadyAt.set(one, ms + (provesSteady && one.ref.resource !== CLAIMS ? STEADY_MS : 0));
    for (const [watched, { seconds }] of causes) {
      unreadyAt.set(watched, ms);
      if (seconds < Infinity) failed.add(watched);
    }
    const isWorthWaiting = (one: T) => {
      const seconds = causes.get(one)?.seconds;
      const delayMs = failed.has(one) ? undefined : probed.get(one);
      if (seconds === undefined && delayMs !== undefined) {
        // A probe can pass before the program has read its files.
        const unreadyMs = unreadyAt.get(one) ?? (one.hasJustStarted ? 0 : -Infinity);
        return ms - unreadyMs + delayMs < AFTER_START_MS;
      }
      if (seconds === undefined)
        return ms < (steadyAt.get(one) ?? (one.hasJustStarted ? AFTER_START_MS : 0));
      // Kubernetes doubles its pauses, so what has failed for want of another workload needs that long again.
      return seconds > 0 && ms < 2 * recoveredMs + seconds * 1000;
    };
    if (!hasNodes || !all.some((one) => ms < one.seconds * 1000 && isWorthWaiting(one)))
      return causes;
    const done = all.length - causes.size;
    progress({ phase: 'Waiting for workloads', done, total: all.length, unit: 'records' });
    await sleep(causes.size > 0 ? pollPauseMs(ms, MAX_PAUSE_MS) : MAX_PAUSE_MS, undefined, {
      signal,
    });
  }
}

/** @param now false if a pod counts as ready also just after a restart */
async function causesOf<T extends Watched>(
  cluster: Cluster,
  all: readonly T[],
  hasNodes: boolean,
  now: Date | false,
) {
  const found = await readAll(cluster, all);
  const namespaces = new Map<string | undefined, Surroundings>();
  const around = async ({ ref: { namespace } }: T) => {
    const known = namespaces.get(namespace) ?? (await surroundingsOf(cluster, namespace));
    namespaces.set(namespace, known);
    return known;
  };
  const causes = new Map<T, Cause>();
  const probed = new Map<T, number | undefined>();
  for (const one of all) {
    const { ref, pods, enoughPods = Infinity, hadPods = false } = one;
    const object = found.get(pathOf(ref));
    if (object === undefined || object instanceof Refusal) continue;
    const add = (state: string, cause: Cause, steadyPods = readyPodsOf(object)) => {
      const text = `Not ready${state === 'not ready' ? '' : ` (${state})`}: ${cause.text.replace(/\.$/, '')}.`;
      const isTolerated = steadyPods >= enoughPods && !cause.createsNoPods;
      const seconds = Math.min(cause.seconds, isTolerated ? RETRY_SECONDS : Infinity);
      causes.set(one, { ...cause, text, seconds, isTolerated });
    };
    if (pods !== undefined) {
      const { length } = podsOwnedBy(object, await around(one)).filter(isReady);
      if (length < pods)
        add(`${length} of ${pods} ready`, await operatorCause(object, await around(one)));
      continue;
    }
    const readiness = readinessOf(ref, object);
    if (hadPods && readiness?.isReady && valueAt(object, 'status', 'desiredNumberScheduled') === 0)
      add('0 pods', {
        text: 'no node has its labels, or all have other taints',
        seconds: RETRY_SECONDS,
      });
    if (now && readiness?.isReady && readyPodsOf(object) > 0) {
      const cause = restartCause(object, await around(one), now);
      // Kubernetes counts a pod as ready between two crashes.
      if (cause) add('just restarted', cause, readyPodsOf(object) - 1);
      else probed.set(one, probeDelayMs(object));
    }
    if (readiness?.isReady !== false || valueAt(object, 'spec', 'replicas') === 0) continue;
    const surroundings = hasNodes ? await around(one) : undefined;
    const isClaim = ref.resource === CLAIMS;
    add(
      readiness.text,
      isClaim ? claimCause(object) : await workloadCause(object, surroundings, hadPods),
    );
  }
  return { causes, probed };
}

/** How long a ready workload has run at least. Undefined if a container has no probe. */
function probeDelayMs(workload: KubernetesObject): number | undefined {
  const probes = containersOf(workload).map(
    (container) => valueAt(container, 'readinessProbe') ?? valueAt(container, 'startupProbe'),
  );
  if (probes.length === 0 || probes.includes(undefined)) return undefined;
  return (
    1000 * Math.min(...probes.map((probe) => Number(valueAt(probe, 'initialDelaySeconds') ?? 0)))
  );
}

/** What the user may not list is empty. */
async function surroundingsOf(cluster: Cluster, namespace?: string): Promise<Surroundings> {
  const list = async (resource: typeof PODS) => {
    const found = await orRefusal(cluster.list(resource, namespace));
    return found instanceof Refusal ? [] : found;
  };
  let events: Promise<KubernetesObject[]> | undefined;
  return { pods: await list(PODS), events: () => (events ??= list(EVENTS)) };
}

/** Whether the cluster has a node. One that is not ready may only wait for the network driver that is being restored. */
async function mayRunPods(cluster: Cluster): Promise<boolean> {
  let count = 0;
  const nodes = await orRefusal(cluster.list(NODES, undefined, () => ++count === 1));
  return nodes instanceof Refusal || nodes.length > 0;
}
