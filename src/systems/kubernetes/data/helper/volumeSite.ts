import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import { volumeId } from '../../archive/storedData';
import type { Cluster } from '../../cluster/cluster';
import { kubernetesErrors } from '../../errors';
import { CLAIM_RESOURCE, VOLUMES } from '../../objects/known';
import { mayRunOn } from '../../objects/nodes';
import { claimsOf, hasEnded, isHelper, PODS } from '../../objects/pods';
import type { DataRun } from '../dataRun';
import type { ClaimName } from '../site/claimUsers';
import type { HelperRequest } from './helperPod';
import { listNodes, lookUp } from './lookUp';

/** On a claim with a `hostPath` volume: the node that has its files. */
const NODE_ANNOTATION = 'cluster-backup.node';

/** Where a helper can reach the files of a claim. */
export interface VolumeSite {
  isBound: boolean;
  /** Set if only this node has them, although the scheduler does not know that. */
  node?: string;
  /** Each node has the same files, also while they are in use. */
  isShared?: boolean;
  warning?: string;
}

/** `volume` is also undefined if this user may not read it. */
export async function claimWithVolume(cluster: Cluster, { namespace, claim: name }: ClaimName) {
  const claim = await lookUp(cluster, CLAIM_RESOURCE, name, namespace);
  const volumeName = textAt(claim, 'spec', 'volumeName');
  const volume = volumeName ? await lookUp(cluster, VOLUMES, volumeName) : undefined;
  return { claim, volume, isBound: Boolean(volumeName) };
}

/** @throws `kubernetes.nodeUnknown` */
export async function volumeSiteOf(run: DataRun, request: HelperRequest): Promise<VolumeSite> {
  const { claim, volume, isBound } = await claimWithVolume(run.cluster, request);
  run.helpers.hostPaths.delete(volumeId(request));
  if (isBound && volume === undefined) {
    // It may be a hostPath, so a writer stays where the stopped pods were.
    const node = request.node ?? run.helpers.folderNodes.get(volumeId(request));
    if (node === undefined) return { isBound, ...(await unknownSite(run, request, claim)) };
    run.helpers.folderNodes.set(volumeId(request), node);
    return { isBound, node };
  }
  if (valueAt(volume, 'spec', 'hostPath') === undefined) {
    const modes = listAt(volume, 'spec', 'accessModes');
    return { isBound, isShared: modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany') };
  }
  if (valueAt(volume, 'spec', 'nodeAffinity', 'required') !== undefined) return { isBound };
  run.helpers.hostPaths.add(volumeId(request));
  return { isBound, ...(await folderSite(run, request, claim)) };
}

/** A provisioner gives a node's folder an affinity. Any other volume that this user may not read can be a hostPath. */
async function unknownSite(run: DataRun, request: HelperRequest, claim: JsonObject | undefined) {
  const annotations = Object.keys(objectAt(claim, 'metadata', 'annotations'));
  if (annotations.some((key) => key.endsWith('/storage-provisioner'))) return {};
  const subject = 'Its volume may be a hostPath, because this user may not read it';
  return { node: (await folderSite(run, request, claim, subject)).node };
}

/** Each node has its own folder of that name, and the kubelet creates a missing one. */
async function folderSite(
  run: DataRun,
  request: HelperRequest,
  claim: JsonObject | undefined,
  subject = 'Its volume is a hostPath without node affinity',
) {
  const { cluster, helpers } = run;
  const place = volumeId(request);
  const [all, used] = await Promise.all([listNodes(cluster), nodesOfPods(cluster, request)]);
  const names = all?.map(({ metadata }) => metadata.name);
  const possible = all?.filter((one) => mayRunOn(request.user, one));
  const only = possible?.length === 1 ? possible[0]?.metadata.name : undefined;
  const annotated = textAt(claim, 'metadata', 'annotations', NODE_ANNOTATION);
  const node =
    used.length > 1
      ? used.find((name) => name === annotated)
      : [used[0], helpers.folderNodes.get(place), annotated, only, request.user?.node].find(
          (name) => name !== undefined && names?.includes(name) !== false,
        );
  if (node === undefined)
    throw kubernetesErrors.nodeUnknown({
      message: `${subject}, and ${used.length > 1 ? 'pods use it on several nodes' : 'no pod shows which node has its files'}.`,
      next: `Name the node, and try again: kubectl annotate pvc -n ${request.namespace} ${request.claim} ${NODE_ANNOTATION}=NODE`,
    });
  // A restore needs it again when the pods are stopped.
  helpers.folderNodes.set(place, node);
  if (only === node) return { node };
  const warning = `Its files are in a hostPath on ${node}, but its pods may run on other nodes. Give them a nodeSelector for ${node}.`;
  return { node, warning };
}

/** Pods that have ended count only if there is no other. */
async function nodesOfPods(cluster: Cluster, { namespace, claim }: ClaimName): Promise<string[]> {
  const pods = await cluster.list(
    PODS,
    namespace,
    (pod) => !isHelper(pod) && claimsOf(pod).includes(claim),
  );
  const nodesOf = (some: JsonObject[]) => [
    ...new Set(some.flatMap((pod) => textAt(pod, 'spec', 'nodeName') ?? [])),
  ];
  const active = nodesOf(pods.filter((pod) => !hasEnded(pod)));
  return active.length > 0 ? active : nodesOf(pods);
}
