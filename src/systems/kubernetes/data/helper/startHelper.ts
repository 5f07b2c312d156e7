import { hasCode, messageOf } from '../../../../core/errors';
import { defined } from '../../../../core/util/defined';
import { kubernetesErrors } from '../../errors';
import type { DataRun } from '../dataRun';
import { startJob } from './helperJob';
import type { HelperRequest } from './helperPod';
import type { Helper } from './helperPool';
import { Obstacle } from './podStart';
import { type VolumeSite, volumeSiteOf } from './volumeSite';

/** Another helper's pod may be ending on the full node. */
const FULL_NODE_MS = 5000;
/** An autoscaler announces a new node by then. */
const SPREAD_MS = 30_000;

/**
 * Starts a helper where it reaches the files of its claim.
 *
 * @throws `kubernetes.helperRefused`, `helperUnsafe`, `helperFailed`, `nodeUnknown`
 */
export async function startHelper(run: DataRun, request: HelperRequest): Promise<Helper> {
  const start = request.isUnmounted ? startJob : startWithClaim;
  return start(run, request).catch((error: unknown) => {
    throw error instanceof Obstacle ? error.error : error;
  });
}

async function startWithClaim(run: DataRun, request: HelperRequest): Promise<Helper> {
  const site = await volumeSiteOf(run, request);
  const helper = await startAt(run, request, site);
  if (site.isBound) return helper;
  // The scheduler has only now chosen the volume, and does not know which node has the files of a hostPath.
  const bound = await volumeSiteOf(run, request).catch(async (error: unknown) => {
    await helper.stop();
    throw error;
  });
  if ((bound.node ?? helper.node) === helper.node)
    return { ...helper, ...defined({ warning: bound.warning }) };
  await helper.stop();
  return startAt(run, request, bound);
}

async function startAt(run: DataRun, wanted: HelperRequest, site: VolumeSite): Promise<Helper> {
  const node = site.node ?? wanted.node;
  const spread = site.isBound || node !== undefined ? undefined : wanted.spread;
  const request = { ...wanted, node, spread };
  const mayMove = site.isShared === true && node !== undefined;
  const patienceMs = spread?.required.length ? SPREAD_MS : mayMove ? FULL_NODE_MS : undefined;
  try {
    return { ...(await startJob(run, request, patienceMs)), ...defined({ warning: site.warning }) };
  } catch (error) {
    if (!(error instanceof Obstacle)) throw error;
    if (error.kind === 'mount' && request.access === 'read')
      return startOnWritable(run, request, error);
    if (error.kind === 'mount' || patienceMs === undefined) throw error;
    if (spread === undefined) return startJob(run, { ...request, node: undefined });
    // The data comes back also in a cluster with fewer nodes.
    const helper = await startJob(run, { ...request, spread: { ...spread, required: [] } });
    const warning = `No node was free under the spreading rules of its pod, so its volume was made on ${helper.node ?? 'any node'}, where the pod may not start.`;
    return { ...helper, warning };
  }
}

/** Some drivers can't mount a disk read-only while it is in use. The container's own mount stays read-only. */
async function startOnWritable(
  run: DataRun,
  request: HelperRequest,
  { node, message }: Obstacle,
): Promise<Helper> {
  if (!run.helpers.nodesWithoutSELinux.has(node ?? '')) {
    // Each helper reports whether its node has SELinux.
    await (await startJob(run, { ...request, node, isUnmounted: true })).stop(true);
  }
  return startJob(run, { ...request, node, isBeforeStop: true }).catch((error: unknown) => {
    if (!hasCode(error, 'kubernetes.helperUnsafe')) throw error;
    throw kubernetesErrors.helperUnsafe({ message: `${message} ${messageOf(error)}` });
  });
}
