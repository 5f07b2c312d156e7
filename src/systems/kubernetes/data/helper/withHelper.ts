import { setTimeout as sleep } from 'node:timers/promises';
import { hasCode, messageOf, throwIfCancelled } from '../../../../core/errors';
import { textAt } from '../../../shared/jsonValues';
import { type Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import type { DataRun } from '../dataRun';
import {
  claimsOf,
  controllerOf,
  hasEnded,
  HELPER_LABEL,
  isHelper,
  isRunning,
  PODS,
  userOfClaim,
} from '../../objects/pods';
import { type ClaimName, mayUse, wantedClaims } from '../site/claimUsers';
import { findWorkloads } from '../site/workloads';
import { volumeId } from '../../archive/storedData';
import { admittedPod } from './admission';
import type { HelperRequest } from './helperPod';
import type { Helper } from './helperPool';
import { OtherOwner } from './owner';
import { SquashedRoot } from './squashedRoot';
import { startHelper } from './startHelper';

/** A deleted helper counts for a quota until its pod has ended. */
const QUOTA_RELEASE_MS = 60_000;
/** The cluster counts again a moment after that. */
const QUOTA_COUNT_MS = 3000;

export const exceedsQuota = (error: unknown) =>
  hasCode(error, 'kubernetes.helperRefused') && messageOf(error).includes('exceeded quota');

/** A helper that reads next to the claim's pod. It has a `node` if the claim is in use. */
export async function readerOf(
  cluster: Cluster,
  { namespace, claim }: ClaimName,
): Promise<HelperRequest> {
  const pods = await cluster.list(
    PODS,
    namespace,
    (pod) => !isHelper(pod) && claimsOf(pod).includes(claim),
  );
  const active =
    pods.find(isRunning) ?? pods.find((pod) => !hasEnded(pod) && textAt(pod, 'spec', 'nodeName'));
  const model = active ?? pods[0] ?? (await workloadOf(cluster, { namespace, claim }));
  const user = model && userOfClaim(model, claim);
  return { namespace, claim, access: 'read', user, node: textAt(active, 'spec', 'nodeName') };
}

/** One without replicas counts if there is no other. */
async function workloadOf(cluster: Cluster, { namespace, claim }: ClaimName) {
  const found = await orRefusal(
    findWorkloads(
      cluster,
      namespace,
      (one) => mayUse(one, claim) && controllerOf(one)['kind'] !== 'Deployment',
    ),
  );
  if (found instanceof Refusal) return undefined;
  return (found.find(({ live }) => wantedClaims(live).includes(claim)) ?? found[0])?.live;
}

/** Runs work with a pod that has restic and the claim. @throws as `startHelper` */
export async function withHelper<T>(
  run: DataRun,
  request: HelperRequest,
  work: (helper: Helper) => Promise<T>,
): Promise<T> {
  const helper = await helperFor(run, request);
  let result;
  try {
    result = await workWith(run, helper, work);
  } catch (error) {
    if (error instanceof SquashedRoot) run.helpers.squashed.add(volumeId(request));
    else if (error instanceof OtherOwner) run.helpers.owners.set(volumeId(request), error.owner);
    else throw error;
    return afterOtherHelpers(run, request.namespace, () => withHelper(run, request, work));
  }
  await run.helpers.giveBack(volumeId(request), helper);
  return result;
}

/** If the work fails, it stops the helper. The end of its pod is then the better reason. */
export function workWith<T>(
  run: DataRun,
  helper: Helper,
  work: (helper: Helper) => Promise<T>,
): Promise<T> {
  return work(helper).catch(async (error: unknown) => {
    try {
      throwIfCancelled(run.context.signal);
      throw (await helper.whyEnded()) ?? error;
    } finally {
      await helper.stop();
    }
  });
}

async function helperFor(run: DataRun, request: HelperRequest): Promise<Helper> {
  const place = volumeId(request);
  const kept = run.helpers.take(place);
  const isAble = kept?.access === 'write' || kept?.access === request.access;
  if (isAble && !(await kept.whyEnded().catch(() => true))) return kept;
  await kept?.stop();
  run.context.progress({ phase: `Starting a helper for ${place}` });
  if (!run.helpers.keeps(place) || request.access === 'write') return startHelper(run, request);
  return startForRestore(run, request);
}

/** A helper that can write later shortens the stop. Whether it is harmless depends on its node, which a reader tells. */
async function startForRestore(run: DataRun, request: HelperRequest): Promise<Helper> {
  const writerOn = (node?: string) =>
    ({ ...request, node, access: 'write', isBeforeStop: true }) as const;
  const mayWriteOn = (node?: string) =>
    admittedPod(run, writerOn(node)).then(
      () => true,
      (error: unknown) => {
        if (hasCode(error, /^kubernetes\.helper(Unsafe|Refused)$/)) return false;
        throw error;
      },
    );
  let { node } = request;
  if (!(await mayWriteOn(node))) {
    const reader = await startHelper(run, request);
    node = reader.node;
    if (!(await workWith(run, reader, () => mayWriteOn(node)))) return reader;
    await reader.stop(true);
  }
  return startHelper(run, writerOn(node)).catch((error: unknown) => {
    if (!hasCode(error, 'kubernetes.helperUnsafe')) throw error;
    return startHelper(run, request);
  });
}

/** Tries again for a while if a quota is used up by the helpers of earlier steps. */
export async function afterOtherHelpers<T>(
  { cluster, helpers }: DataRun,
  namespace: string,
  work: () => Promise<T>,
): Promise<T> {
  const hadHelpers = (await cluster.list(PODS, namespace, undefined, HELPER_LABEL)).length > 0;
  const end = performance.now() + (hadHelpers ? QUOTA_RELEASE_MS : QUOTA_COUNT_MS);
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!exceedsQuota(error) || performance.now() > end) throw error;
    }
    await helpers.close();
    await sleep(500);
  }
}
