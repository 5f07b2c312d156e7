import pLimit from 'p-limit';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import { mountWith } from '../../../databases/files/dataFiles';
import { serverSettingsOf } from '../../../databases/field';
import {
  findServers,
  type FoundServer,
  type SearchedContainer,
  type UnaskedServer,
} from '../../../databases/backup/findServers';
import { ServerBackup } from '../../../databases/backup/serverBackup';
import { type JsonObject, listAt, textAt } from '../../shared/jsonValues';
import { type DatabaseDump, dumpId, type StoredDump, volumeId } from '../archive/storedData';
import { isBeingDeleted, orRefusal, Refusal } from '../cluster/cluster';
import type { DataRun } from '../data/dataRun';
import { databaseKeysOf } from '../data/dumps';
import { shellIn } from '../data/helper/exec';
import type { ClaimName } from '../data/site/claimUsers';
import { mountsOf, serverPodOf } from '../objects/containers';
import type { KubernetesObject } from '../objects/object';
import { isHelper, isRunning, lastingNameOf, PODS, containersOf, statusOf } from '../objects/pods';
import { isStoppedClaim } from './pause/pause';

/** A server, and what each record of its dump and its log has. */
export interface PodServer {
  owner: Omit<DatabaseDump, 'contents' | 'database'>;
  backup: ServerBackup;
}

interface Candidate extends Pick<PodServer, 'owner'> {
  found: FoundServer;
}

/**
 * Looks for database servers in the running containers that can write to these claims.
 *
 * @param annotated the user's own dumps. Nothing is looked for in their pods
 */
export async function findDatabases(
  run: DataRun,
  claims: readonly ClaimName[],
  annotated: readonly StoredDump[],
  maxScanBytes?: number,
): Promise<{ servers: PodServer[]; unasked: UnaskedServer[] }> {
  const { cluster, context } = run;
  context.progress({ phase: 'Looking for databases' });
  const places = new Set(claims.map(volumeId));
  const pods: KubernetesObject[] = [];
  for (const namespace of new Set(claims.map((one) => one.namespace))) {
    const isCandidate = (pod: KubernetesObject) =>
      isRunning(pod) &&
      !isHelper(pod) &&
      !isBeingDeleted(pod) &&
      !annotated.some((one) => one.namespace === namespace && one.workload === lastingNameOf(pod));
    // Without this right the claims can't be read either, which is reported for each.
    const listed = await orRefusal(cluster.list(PODS, namespace, isCandidate));
    if (!(listed instanceof Refusal)) pods.push(...listed);
  }
  const containers = pods.flatMap((pod) => containersOf(pod).map((one) => [pod, one] as const));
  const isShared: SearchedContainer['isShared'] = ({ place, mount }) =>
    containers.some(([pod, container]) => {
      const { namespace = '', name } = pod.metadata;
      return mountsOf(pod, container, name).some(
        ({ claim = '', path }) => volumeId({ namespace, claim }) === place && path !== mount.path,
      );
    });
  const all = await pLimit(run.parallel).map(containers, ([pod, container]) =>
    lookInto(run, pod, container, places, { isShared, maxScanBytes }).catch((error: unknown) => {
      throwIfCancelled(context.signal);
      // The container may have no shell, or may have ended. The files of a database are noticed anyway.
      context.log.debug(`No database was found in ${pod.metadata.name}: ${messageOf(error)}`);
      return [];
    }),
  );
  const stopped = claims.filter((claim) => isStoppedClaim(run.settings, claim)).map(volumeId);
  const servers = withDistinctIds(all.flat().filter((result) => 'found' in result)).map(
    ({ owner, found }) => {
      const isStopped = found.places.some((place) => stopped.includes(place));
      return {
        owner,
        backup: new ServerBackup(
          dumpId(owner),
          found,
          { isPausedAnyway: isStopped, mayPause: run.settings.pause },
          context,
        ),
      };
    },
  );
  return { servers, unasked: all.flat().filter((result) => 'problem' in result) };
}

/** One pod of a Deployment stands for all. A further container with the same type of server gives its name. */
function withDistinctIds(all: readonly Candidate[]): Candidate[] {
  const byId = new Map<string, Candidate>();
  for (const candidate of all) {
    const { owner } = candidate;
    const first = byId.get(dumpId(owner))?.owner ?? owner;
    if (first.container !== owner.container) owner.name += `.${owner.container}`;
    if (!byId.has(dumpId(owner))) byId.set(dumpId(owner), candidate);
  }
  return [...byId.values()];
}

async function lookInto(
  { cluster, settings: { databases } }: DataRun,
  pod: KubernetesObject,
  spec: JsonObject,
  backedUp: ReadonlySet<string>,
  common: Pick<SearchedContainer, 'isShared' | 'maxScanBytes'>,
): Promise<(Candidate | UnaskedServer)[]> {
  const { namespace = '', name: podName } = pod.metadata;
  const owner = { namespace, workload: lastingNameOf(pod), container: textAt(spec, 'name') ?? '' };
  const keys = databaseKeysOf(owner);
  const name = keys.at(-1) ?? '';
  const settings = serverSettingsOf(databases, keys);
  const mounts = mountsOf(pod, spec, podName).map(({ claim = '', ...mount }) => {
    const id = volumeId({ namespace, claim });
    return { ...mount, place: backedUp.has(id) ? id : undefined };
  });
  const places = mounts.flatMap(({ place, target }) =>
    place === undefined ? [] : { place, target },
  );
  if (settings === undefined || places.length === 0) return [];
  const container = { ...owner, pod: podName };
  const searched: SearchedContainer = {
    name,
    shell: shellIn(cluster.client, container, 'confirmed'),
    dialogue: shellIn(cluster.client, container, 'dialogue'),
    settings,
    image: imageOf(pod, spec),
    command: [...listAt(spec, 'command'), ...listAt(spec, 'args')].filter(
      (word) => typeof word === 'string',
    ),
    mounts: places,
    ...common,
    locate(folder, mountPoint = '') {
      const { place, path, target = '' } = mountWith(mounts, folder) ?? {};
      if (place === undefined) return undefined;
      if (path === undefined)
        return { place, problem: 'Its claim is mounted with subPathExpr. Use subPath.' };
      if (mountPoint.length <= target.length) return { place, mount: { path, target } };
      const problem = `Its data is in a volume that its image declares, and is deleted with the pod. Save the data, and mount the claim at ${mountPoint}.`;
      return { place, problem };
    },
  };
  return (await findServers(searched, cluster.signal)).map((found) =>
    'problem' in found
      ? found
      : { found, owner: { ...owner, name: found.access.type.id, pod: serverPodOf(pod, spec) } },
  );
}

/** An image that was imported into a node has a digest under a made-up name, which no registry knows. */
function imageOf(pod: KubernetesObject, container: JsonObject) {
  const name = textAt(container, 'image') ?? '';
  const status = statusOf(pod, container);
  const [, pulled = '', digest] = /^(.*)@(sha256:\w+)$/.exec(textAt(status, 'imageID') ?? '') ?? [];
  const repository = name.replace(/(:[\w.-]+)?(@.*)?$/, '');
  const isKnown = digest !== undefined && `/${pulled}`.endsWith(`/${repository}`);
  return { name, digests: isKnown ? [`${repository}@${digest}`] : [] };
}
